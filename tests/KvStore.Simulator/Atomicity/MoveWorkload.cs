using KvStore.Core.Calls;
using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Atomicity;

/// <summary>
/// Moves unique elements between lists, and between sets, in different partitions and with a common tag. Pushes within one
/// partition compete with the moves. The collections are short, so that they are often deleted and created again.
/// </summary>
internal sealed class MoveWorkload(BucketClient client) : IAtomicWorkload
{
    private static readonly string Script = BucketClient.Word(
        "local element = redis.call('RPOP', KEYS[1]) if element then redis.call('LPUSH', ARGV[1], element) end return element");

    private readonly string[] _lists = WithColocated(client.KeysApart("l", 3)), _sets = WithColocated(client.KeysApart("s", 2));
    private readonly List<string> _initial = [], _violations = [];
    private readonly MoveChecker _checker = new();
    private int _pushes;

    public BucketClient Client => client;

    public IEnumerable<string> Keys => _lists.Concat(_sets);

    public int Commits { get; private set; }

    public async Task Fill()
    {
        var connection = await client.Connect();
        foreach (var key in Keys)
        {
            string[] elements = [$"{key}a", $"{key}b"];
            var reply = await client.Ask(connection, $"{(IsSet(key) ? "SADD" : "RPUSH")} {key} {elements[0]} {elements[1]}");
            foreach (var element in elements) _checker.OnAdded(key, element, reply.Result);
            if (reply.Result == RequestResult.Done) _initial.AddRange(elements);
        }
        connection.Close();
    }

    public Task Step(RedisConnection connection)
    {
        var kind = client.World.Random.Next(10);
        var keys = client.Draw(kind < 2 ? _sets : _lists, 2);
        var from = keys[0];
        var to = keys[1];
        return kind switch
        {
            0 or 1 => Move($"SMOVE {from} {to} {keys[kind]}a", member: $"{keys[kind]}a"),
            2 => Push(connection, to),
            3 => ReadAll(connection),
            // A script on colocated keys is an ordinary change, which can appear after its outcome was unknown.
            4 or 5 when !AreColocated(from, to) => Move($"EVAL {Script} 1 {from} {to}"),
            6 or 7 => Move($"BLMOVE {from} {to} RIGHT LEFT 0.3"),
            _ => Move($"LMOVE {from} {to} LEFT RIGHT"),
        };

        async Task Move(string command, string? member = null)
        {
            var reply = await client.Ask(connection, command);
            if (reply.Result == RequestResult.Unknown) _checker.OnUnknownMove(from, to);
            if (reply.Result != RequestResult.Done || reply.IsNull || reply.Text == "0") return;
            _checker.OnMoved(from, to, member ?? reply.Text);
            Commits++;
        }
    }

    public async Task<IReadOnlyList<string>> Check(RedisConnection connection)
    {
        var collections = Keys.Zip((await ReadAll(connection)).Items!);
        return [.. _violations, .. _checker.Check(collections.ToDictionary(pair => pair.First, pair => pair.Second.Texts))];
    }

    private static string[] WithColocated(string[] keys) => [.. keys, ColocatedWith(keys[0])];

    private static string ColocatedWith(string key) => $"{{{key}}}t";

    private static bool AreColocated(string one, string other) => one == ColocatedWith(other) || other == ColocatedWith(one);

    private bool IsSet(string key) => _sets.Contains(key);

    private async Task Push(RedisConnection connection, string list)
    {
        var element = $"e{++_pushes}";
        _checker.OnAdded(list, element, (await client.Ask(connection, $"LPUSH {list} {element}")).Result);
    }

    private async Task<RedisReply> ReadAll(RedisConnection connection)
    {
        var reply = await client.Exec(connection, Keys.Select(key => IsSet(key) ? $"SMEMBERS {key}" : $"LRANGE {key} 0 -1"));
        if (reply.Result != RequestResult.Done) return reply;
        var doubled = reply.Texts.CountBy(element => element).Where(count => count.Value > 1).Select(count => count.Key);
        foreach (var element in _initial.Except(reply.Texts).Concat(doubled))
            _violations.Add($"torn: at {client.World.Now.TotalSeconds:0.000}, {element} is not exactly once in {reply}");
        return reply;
    }
}
