using KvStore.Core.Calls;
using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Atomicity;

/// <summary>
/// Renames sets that have pages among three colocated keys and one elsewhere, while members are added to all four. No rename
/// replaces a set, so each member must stay in exactly one of them.
/// </summary>
internal sealed class RenameWorkload(BucketClient client) : IAtomicWorkload
{
    private const int FirstMembers = 12, MemberBytes = 90;

    private readonly string[] _keys = WithColocated(client.KeysApart("r", 2));
    private readonly HashSet<string> _added = [], _removed = [], _mayBeRemoved = [];
    private readonly List<string> _initial = [], _violations = [];
    private int _members;

    public BucketClient Client => client;

    public IEnumerable<string> Keys => _keys;

    public int Commits { get; private set; }

    public async Task Fill()
    {
        var connection = await client.Connect();
        foreach (var key in _keys[..2]) _initial.AddRange(await Add(connection, key, FirstMembers));
        connection.Close();
    }

    public async Task Step(RedisConnection connection)
    {
        var keys = client.Draw(_keys[..3], 3);
        var any = client.Draw(_keys, 2);
        var step = client.World.Random.Next(10) switch
        {
            0 => Add(connection, any[0], count: 1),
            1 => ReadAll(connection),
            2 => Rename(client.Exec(connection, [$"RENAMENX {any[0]} {any[1]}"])),
            3 or 4 => Rename(client.Exec(connection, [$"RENAMENX {keys[1]} {keys[2]}", $"RENAMENX {keys[0]} {keys[1]}"])),
            5 => RenameAndChange(connection, keys[0], keys[1]),
            6 => MoveMembers(connection, keys[0], keys[1]),
            _ => Rename(client.Exec(connection, [$"RENAMENX {keys[0]} {keys[1]}"])),
        };
        await step;
    }

    public async Task<IReadOnlyList<string>> Check(RedisConnection connection)
    {
        var found = (await ReadAll(connection)).Texts;
        var lost = _added.Except(_mayBeRemoved).Except(found).Select(member => $"lost member: {Short(member)}");
        var revived = _removed.Intersect(found).Select(member => $"removed member is back: {Short(member)}");
        return [.. _violations, .. lost, .. revived];
    }

    private static string[] WithColocated(string[] keys) => [keys[0], $"{{{keys[0]}}}a", $"{{{keys[0]}}}b", keys[1]];

    private static string Short(string member) => member.TrimEnd('.');

    private string NewMember() => $"m{++_members}".PadRight(MemberBytes, '.');

    private async Task<string[]> Add(RedisConnection connection, string key, int count)
    {
        string[] members = [.. Enumerable.Range(0, count).Select(_ => NewMember())];
        var reply = await client.Ask(connection, $"SADD {key} {string.Join(' ', members)}");
        if (reply.Result != RequestResult.Done) return [];
        _added.UnionWith(members);
        return members;
    }

    /// <summary>In one transaction, changes a set before and after its rename, and writes its former key again.</summary>
    private async Task RenameAndChange(RedisConnection connection, string from, string to)
    {
        var victim = client.Draw(_added.Except(_initial).Except(_mayBeRemoved), 1).FirstOrDefault(NewMember());
        _mayBeRemoved.Add(victim);
        string[] members = [NewMember(), NewMember()];
        var reply = await client.Exec(
            connection,
            [$"SADD {from} {members[0]}", $"RENAMENX {from} {to}", $"SREM {to} {victim}", $"SADD {from} {members[1]}"]);
        if (reply.Result != RequestResult.Done) return;
        Commits++;
        _added.UnionWith(members);
        if (reply.Items![2].Text == "1") _removed.Add(victim);
    }

    /// <summary>Empties a key, so that renames keep finding a free one.</summary>
    private Task MoveMembers(RedisConnection connection, string from, string to) =>
        Rename(client.Exec(connection, [$"SUNIONSTORE {to} {to} {from}", $"DEL {from}", $"RENAMENX {to} {from}"]));

    private async Task Rename(Task<RedisReply> replying)
    {
        if ((await replying).Result == RequestResult.Done) Commits++;
    }

    private async Task<RedisReply> ReadAll(RedisConnection connection)
    {
        var reply = await client.Exec(connection, _keys.Select(key => $"SMEMBERS {key}"));
        if (reply.Result != RequestResult.Done) return reply;
        var doubled = reply.Texts.CountBy(member => member).Where(count => count.Value > 1).Select(count => count.Key);
        foreach (var member in _initial.Except(reply.Texts).Concat(doubled))
            _violations.Add($"torn: at {client.World.Now.TotalSeconds:0.000}, {Short(member)} is not in exactly one set");
        return reply;
    }
}
