using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Node.RingOwner;
using KvStore.Node.Settings;
using KvStore.Redis.Server.Slots;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Redis;

/// <summary>A cluster as Redis clients see it. Unless one is given, it has default settings and a strong bucket.</summary>
internal sealed class RedisCluster(World world, SimulatedCluster cluster)
{
    public const string Default = "default", Strong = "strong";

    public RedisCluster(World world, int nodes)
        : this(world, new SimulatedCluster(
            world, nodes, $"kv-store.cluster.partitions = {ConfigurationFiles.Reference.GetInt("kv-store.cluster.partitions")}")
        {
            OnProcessStarted = process => SimulatedSockets.Install(world, process),
        })
    {
    }

    public World World => world;

    public SimulatedCluster Nodes => cluster;

    /// <summary>The time since which the cluster has recovered from all faults, so that no command may fail.</summary>
    public TimeSpan HealthySince { get; set; } = TimeSpan.MaxValue;

    /// <summary>The factor by which the clients' pauses are longer.</summary>
    public int Slowdown { get; init; } = 1;

    public async Task Start()
    {
        await Nodes.StartAll();
        await Nodes.Connected();
        await Create(
            new BucketChange.Create(BucketName.Create(Strong), BucketPolicy.Strong, Quorum.OfMajorities(3, sloppy: false))
            {
                Placement = KeyPlacement.Tag,
            });
    }

    public async Task Create(BucketChange.Create bucket)
    {
        var create = new RingCommands.ChangeBucket(bucket);
        for (; Nodes.Ring(0)!.Buckets.Find(bucket.Name) is null; await Think(200))
            await Nodes.Node(0)!.RingOwner.Ask(create, Timeout.InfiniteTimeSpan);
        await Nodes.Settled();
    }

    /// <summary>Connects to a node, by default a random one. It waits until one accepts the connection.</summary>
    public async Task<RedisConnection> Connect(int? node = null, string bucket = Default)
    {
        for (; ; await Think(200))
        {
            if (Nodes.Listener(node ?? world.Random.Next(Nodes.Count))?.Connect() is not { } connection) continue;
            if ((await connection.Ask($"KV.USE {bucket}")).Result == RequestResult.Done) return connection;
            connection.Close();
        }
    }

    /// <summary>Connects to a node's cluster port. That port knows no address of another node, so it redirects nothing.</summary>
    public RedisConnection ConnectToClusterPort(int index)
    {
        var node = Nodes.Node(index)!;
        var listener = Nodes.Listener(index)!;
        var self = node.Settings.Id;
        return listener.Connect(new SlotDirectory(
            self, BucketName.Default, () => node.Ring, id => id == self ? "127.0.0.1:1" : null, _ => false,
            listener.Spaces.Gateway.Time));
    }

    /// <summary>Sends a command, which must succeed, on a connection of its own.</summary>
    public async Task<RedisReply> Ask(string bucket, string command)
    {
        var connection = await Connect(bucket: bucket);
        var reply = await connection.Ask(command);
        connection.Close();
        return reply.Result == RequestResult.Done ? reply : throw world.Failed($"{command} in {bucket} has failed: {reply}");
    }

    /// <summary>Runs a client that repeats a step until the end, and reconnects when it has to.</summary>
    public async Task Repeat(Task end, string bucket, Func<RedisConnection, Task> step, int? node = null)
    {
        RedisConnection? connection = null;
        do
        {
            if (connection is not { IsClosed: false }) connection = await Connect(node, bucket);
            await step(connection);
        }
        while (!end.IsCompleted);
        connection.Close();
    }

    /// <summary>Returns a command's outcome, and fails the run if a healthy cluster has not done it.</summary>
    public RequestResult ResultOf(RedisReply reply, TimeSpan sent) => reply.Result == RequestResult.Done || sent < HealthySince
        ? reply.Result
        : throw world.Failed($"a command that was sent at {sent}, after the faults, has failed: {reply}");

    public Task Think(int maxMilliseconds) =>
        world.Delay(world.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(Slowdown * maxMilliseconds)));
}
