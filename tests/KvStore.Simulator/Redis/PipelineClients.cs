using System.Globalization;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Simulator.Histories;

namespace KvStore.Simulator.Redis;

/// <summary>
/// Clients that pipeline appends, increments, plain writes and transactions. An acknowledged write is applied once and in its
/// connection's order, and a refused one never. A read sees the writes before it in the pipeline.
/// </summary>
internal sealed class PipelineClients(RedisCluster cluster, string bucket) : IRedisWorkload
{
    private const int Clients = 3, MaxDepth = 5;
    private const string Left = "{pair}left", Right = "{pair}right", Counter = "counter";

    private static readonly string[] Lists = ["list0", "list1", Left, Right];

    private readonly Dictionary<string, Ledger> _lists = Lists.ToDictionary(key => key, key => new Ledger($"{bucket}/{key}"));
    private readonly BucketKey _counter = new(BucketName.Create(bucket), Key.Of(Counter));
    private readonly List<CommandCall> _increments = [];
    private readonly List<string> _violations = [];

    public int Operations { get; private set; }

    public Task Run(Task until) =>
        Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => cluster.Repeat(until, bucket, SendPipeline)));

    public async Task<IReadOnlyList<string>> Check()
    {
        var found = new Dictionary<string, string[]>();
        foreach (var (key, ledger) in _lists)
        {
            found[key] = (await cluster.Ask(bucket, $"LRANGE {key} 0 -1")).Texts;
            _violations.AddRange([.. ledger.Check(found[key]), .. ledger.CheckOrder(found[key])]);
        }
        // In other buckets, a transaction with an unknown outcome is repaired key by key.
        if (bucket == RedisCluster.Strong && !found[Left].SequenceEqual(found[Right]))
            _violations.Add($"not atomic: {string.Join(' ', found[Left])} and {string.Join(' ', found[Right])}");
        var total = NumberOf(await cluster.Ask(bucket, $"INCRBY {Counter} 0"));
        return [.. _violations, .. CommandChecker.Check(_increments, new Dictionary<BucketKey, long?> { [_counter] = total })];
    }

    private static long? NumberOf(RedisReply reply) =>
        reply.Kind == ':' ? long.Parse(reply.Text, CultureInfo.InvariantCulture) : null;

    private async Task SendPipeline(RedisConnection connection)
    {
        var pipeline = Enumerable.Range(0, 1 + cluster.World.Random.Next(MaxDepth)).Select(_ => Draw(connection)).ToList();
        connection.Send(pipeline.SelectMany(operation => operation.Commands));
        foreach (var (commands, record) in pipeline) record(await connection.Receive(commands.Length));
        await cluster.Think(600);
    }

    private (string[] Commands, Action<RedisReply[]> Record) Draw(RedisConnection connection)
    {
        var element = $"e{++Operations}";
        var sent = cluster.World.Now;
        var list = Lists[cluster.World.Random.Next(2)];
        string[] transaction = ["MULTI", $"RPUSH {Left} {element}", $"RPUSH {Right} {element}"];
        return cluster.World.Random.Next(10) switch
        {
            < 3 => ([$"RPUSH {list} {element}"], replies => Record(ResultOf(replies[0]), list)),
            < 5 => ([.. transaction, "EXEC"], replies => Record(ResultOf(replies[^1]), Left, Right)),
            < 6 => ([.. transaction, "RPUSH", "EXEC"], _ => Record(RequestResult.NotDone, Left, Right)),
            < 9 => ([$"INCR {Counter}"], replies => _increments.Add(
                new CommandCall(_counter, sent, cluster.World.Now, ResultOf(replies[0]), NumberOf(replies[0])))),
            _ => ([$"SET {element} old", $"SET {element} new", $"GET {element}"], CheckRead),
        };

        RequestResult ResultOf(RedisReply reply) => cluster.ResultOf(reply, sent);

        void Record(RequestResult result, params string[] keys) =>
            Array.ForEach(keys, key => _lists[key].Add(element, result, connection));

        void CheckRead(RedisReply[] replies)
        {
            var results = Array.ConvertAll(replies, ResultOf);
            if (results.Contains(RequestResult.Unknown) || results[2] != RequestResult.Done) return;
            var expected = results[1] == RequestResult.Done ? "$new" : results[0] == RequestResult.Done ? "$old" : "_";
            if ($"{replies[2]}" != expected)
                _violations.Add($"wrong read: SET, SET and GET of {bucket}/{element} at {sent} returned "
                    + string.Join(", ", replies.AsEnumerable()));
        }
    }
}
