using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Atomicity;

/// <summary>Sends a workload's commands to its bucket, and notes them and their replies in the timeline.</summary>
internal sealed class BucketClient(RedisCluster cluster, string bucket, Timeline timeline)
{
    private const int Partitions = 5;

    public string Bucket => bucket;

    public bool IsStrong => bucket == RedisCluster.Strong;

    public World World => cluster.World;

    /// <summary>Returns a script as one word of a command.</summary>
    public static string Word(string script) => script.Replace(' ', '\t').Replace('\n', '\t');

    /// <summary>Returns the few partitions that all workloads of a seed share, so that their dots interleave.</summary>
    public static IEnumerable<PartitionId> PartitionsOf(World world) => Enumerable
        .Range(world.Fork("partitions").Next(Ring.MinPartitions - Partitions), Partitions).Select(i => new PartitionId(i));

    public BucketKey KeyOf(string key) => new(BucketName.Create(bucket), Key.Of(key));

    /// <summary>Returns keys in different partitions.</summary>
    public string[] KeysApart(string prefix, int count) =>
    [
        .. Draw(PartitionsOf(World), count).Select(partition => Enumerable.Range(0, int.MaxValue).Select(i => $"{prefix}{i}")
            .First(key => cluster.Nodes.Ring(0)!.PartitionOf(KeyOf(key)) == partition)),
    ];

    public T[] Draw<T>(IEnumerable<T> items, int count) => [.. items.OrderBy(_ => World.Random.NextUInt64()).Take(count)];

    public Task<RedisConnection> Connect() => cluster.Connect(bucket: bucket);

    /// <summary>Sends a pipeline, and returns its last reply. Once the cluster has recovered, an error fails the run.</summary>
    public async Task<RedisReply> Ask(RedisConnection connection, params string[] commands)
    {
        var sent = World.Now;
        var node = Enumerable.Range(0, cluster.Nodes.Count)
            .FirstOrDefault(index => cluster.Nodes.Listener(index) == connection.Listener, -1);
        var words = string.Join("; ", commands).Split(' ').Where(word => !word.Contains('\t', StringComparison.Ordinal));
        var request = $"n{node + 1} {bucket}: {string.Join(' ', words)}";
        timeline.Note(request, this);
        connection.Send(commands);
        var reply = (await connection.Receive(commands.Length))[^1];
        timeline.Note($"{request} => {reply}", this);
        if (cluster.ResultOf(reply, sent) != RequestResult.Done) await cluster.Think(500);
        return reply;
    }

    public Task<RedisReply> Exec(RedisConnection connection, IEnumerable<string> commands) =>
        Ask(connection, ["MULTI", .. commands, "EXEC"]);
}
