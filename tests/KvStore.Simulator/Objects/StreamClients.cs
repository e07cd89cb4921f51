using System.Text;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Streams;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Objects;

/// <summary>
/// Producers and a consumer group on a stream, and producers on a capped stream, in one bucket. Each entry has a unique token.
/// <para>Checks: (1) no two acknowledged entries have the same ID, even if trimming has emptied the stream; (2) every
/// acknowledged entry is in the stream, and no token is there twice; (3) the group delivers every acknowledged entry; (4) it
/// delivers none twice.</para>
/// </summary>
internal sealed class StreamClients(World world, SimulatedCluster cluster, BucketName bucket)
{
    private const string Log = "{s}log", Capped = "{s}capped", Group = "workers";
    private const int Fewest = 15, Most = 60;

    private readonly SimulationRandom _random = world.Fork($"streams of {bucket}");
    private readonly List<(string Key, string Id, string Token, TimeSpan Sent)> _added = [];
    private readonly List<string> _delivered = [], _claimed = [];
    private int _tokens;

    /// <summary>Runs the clients until the faults end.</summary>
    public Task Run(Task faults, Func<CommandSession> newSession) => Task.WhenAll(
        new Func<CommandSession, Task>[] { Produce, Produce, session => Consume(session, "a"), session => Consume(session, "b") }
            .Select(step => Repeat(faults, newSession(), step)));

    /// <summary>Reads the stream and drains the group after all faults are healed.</summary>
    public async Task<IReadOnlyList<string>> Check(CommandSession session)
    {
        await CreateGroup(session);
        while (await Deliver(session, "last", count: 1000) is [_, ..])
        {
        }
        // A delivery whose reply was lost is still pending.
        var pending = await Send(session, "XAUTOCLAIM", Log, Group, "last", "0", "-", "COUNT", "100000");
        var all = await Send(session, "XRANGE", Log, "-", "+");
        if (all is null || pending is not Reply.List { Items: [_, var claimed, _] })
            return [$"the stream of {bucket} can't be read in the end"];
        _claimed.AddRange(EntriesOf(claimed).Select(entry => entry.Token));
        return [.. Violations(EntriesOf(all)).Take(3)];
    }

    private static (string Id, string Token)[] EntriesOf(Reply entries, int skipped = 0) =>
        [.. CommandSession.TextsOf(entries).Skip(skipped).Chunk(3).Select(entry => (entry[0], entry[2]))];

    private IEnumerable<string> Violations((string Id, string Token)[] entries)
    {
        var kept = _added.Where(entry => cluster.Flushes.All(flush => flush.Ended < entry.Sent)).ToList();
        var inStream = entries.ToHashSet();
        var received = _delivered.Concat(_claimed).ToHashSet();
        if (_added.Count == 0) yield return $"no stream of {bucket} was changed";
        foreach (var same in kept.GroupBy(entry => (entry.Key, entry.Id)).Where(same => same.Count() > 1))
            yield return $"doubled ID: {same.Key} of {bucket} was generated at {string.Join(", ", same.Select(one => one.Sent))}";
        if (!entries.Zip(entries.Skip(1)).All(pair => IdOf(pair.First.Id) < IdOf(pair.Second.Id)))
            yield return $"the IDs of the stream of {bucket} do not ascend";
        foreach (var same in entries.CountBy(entry => entry.Token).Where(same => same.Value > 1))
            yield return $"doubled entry: {same.Key.TrimEnd('.')} of {bucket}";
        foreach (var (_, id, token, sent) in kept.Where(entry => entry.Key == Log))
        {
            if (!inStream.Contains((id, token))) yield return $"lost entry: {id} of {bucket}, sent at {sent}";
            else if (!received.Contains(token)) yield return $"undelivered entry: {id} of {bucket}, sent at {sent}";
        }
        foreach (var same in _delivered.CountBy(token => token).Where(same => same.Value > 1))
            yield return $"entry delivered twice: {same.Key.TrimEnd('.')} of {bucket}";

        static StreamId IdOf(string text) => StreamId.Parse(Encoding.ASCII.GetBytes(text))!.Value;
    }

    private async Task Repeat(Task faults, CommandSession session, Func<CommandSession, Task> step)
    {
        for (var i = 0; i < (faults.IsCompleted ? Fewest : Most); i++)
        {
            await step(session);
            await world.Delay(_random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(_random.Chance(0.5) ? 10 : 2000)));
        }
    }

    private async Task Produce(CommandSession session)
    {
        var sent = world.Now;
        var token = $"{++_tokens}".PadRight(_random.Next(100), '.');
        // With a fixed time, only the sequence number keeps IDs apart.
        string[] words = _random.Chance(0.3)
            ? ["XADD", Capped, "MAXLEN", $"{_random.Next(3)}", _random.Chance(0.5) ? "*" : "9999999999999-*", "token", token]
            : ["XADD", Log, "*", "token", token];
        if (await Send(session, words) is { } id) _added.Add((words[1], CommandSession.TextsOf(id)[0], token, sent));
    }

    private async Task Consume(CommandSession session, string consumer)
    {
        var entries = await Deliver(session, consumer, count: 1 + _random.Next(4));
        if (entries is null) await CreateGroup(session);
        else if (entries.Length > 0 && _random.Chance(0.8))
            await Send(session, ["XACK", Log, Group, .. entries.Select(entry => entry.Id)]);
        else if (_random.Chance(0.2)) await Send(session, "XAUTOCLAIM", Log, Group, consumer, "1000", "-", "COUNT", "3");
    }

    private Task<Reply?> CreateGroup(CommandSession session) => Send(session, "XGROUP", "CREATE", Log, Group, "0", "MKSTREAM");

    private async Task<(string Id, string Token)[]?> Deliver(CommandSession session, string consumer, int count)
    {
        var reply = await Send(session, "XREADGROUP", "GROUP", Group, consumer, "COUNT", $"{count}", "STREAMS", Log, ">");
        if (reply is null) return null;
        var entries = EntriesOf(reply, skipped: 1);
        _delivered.AddRange(entries.Select(entry => entry.Token));
        return entries;
    }

    /// <summary>Returns the reply, or null if the command failed or its outcome is unknown.</summary>
    private async Task<Reply?> Send(CommandSession session, params string[] words) =>
        await session.Send(new BucketKey(bucket, Key.Of(words[1] == Capped ? Capped : Log)), [words])
            is (RequestResult.Done, [var reply])
            ? reply
            : null;
}
