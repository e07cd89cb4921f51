using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Feeds;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Feeds;

/// <summary>The base of the specs that script a bucket with a change feed and its consumer, in virtual time.</summary>
public abstract class FeedScript
{
    protected const string Bucket = "followed";

    private protected World World { get; private set; } = null!;

    private protected RedisCluster Redis { get; private set; } = null!;

    private protected SimulatedCluster Nodes => Redis.Nodes;

    private protected Application Application { get; private set; } = null!;

    private protected FeedConsumer Consumer { get; private set; } = null!;

    private protected TimeSpan Retention { get; set; } = FeedSettings.MinRetention;

    private protected void Run(string policy, Func<Task> script, int nodes = 3, ulong seed = 1)
    {
        using var world = World = new World(new SimulationOptions { Seed = seed, MaxSteps = 4_000_000 });
        var cluster = new SimulatedCluster(world, nodes)
        {
            LogOptions = new LogOptions { MaxRetainedBytes = 2000 },
            OnProcessStarted = process => SimulatedSockets.Install(world, process),
        };
        Redis = new RedisCluster(world, cluster);
        world.Run(async () =>
        {
            await Nodes.StartAll();
            await Nodes.Connected();
            var quorum = Quorum.OfMajorities(3, sloppy: policy != "strong");
            await Redis.Create(new BucketChange.Create(BucketName.Create(Bucket), PolicyNames.Find(policy)!.Value, quorum)
            {
                Feed = new FeedEdit(Retention, MaxBytes: null),
            });
            Application = new Application(world, Nodes, world.AddMachine("consumer"));
            Consumer = new FeedConsumer(Redis, Bucket);
            Consumer.MoveTo(Application);
            await script();
        });
    }

    private protected Task<RedisReply> Ask(string command) => Redis.Ask(Bucket, command);

    private protected Task Wait(double seconds) => World.Delay(TimeSpan.FromSeconds(seconds));

    /// <summary>Writes keys in many partitions.</summary>
    private protected async Task Write(string prefix, int keys, int valueBytes = 8)
    {
        for (var key = 0; key < keys; key++) await Ask($"SET {prefix}{key} {new string('v', valueBytes)}");
    }

    /// <summary>Crashes a node, and waits until the others suspect it.</summary>
    private protected Task Crash(int node)
    {
        Nodes.Crash(node, CrashKind.Reset);
        return Wait(10);
    }

    private protected async Task Restart(int node)
    {
        await Nodes.Start(node);
        await Nodes.Connected();
    }

    /// <summary>Removes a node that has crashed.</summary>
    private protected async Task Remove(int node)
    {
        var id = Nodes.Id(node);
        await Nodes.Node(0)!.RingOwner.Ask(new RingCommands.Stage(new RingChange.Remove(id)), Timeout.InfiniteTimeSpan);
        await Nodes.CommitStaged(0, ring => ring.IsChanging || !ring.Contains(id));
        await Nodes.Settled();
    }

    private protected async Task AssertEqual(int snapshots = 1)
    {
        Assert.Empty(await Consumer.Check(() => World.Epoch + World.Options.Start + World.Now));
        Assert.Equal(snapshots, Consumer.Resets);
    }
}
