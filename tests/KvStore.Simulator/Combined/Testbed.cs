using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Atomicity;
using KvStore.Simulator.Expectations;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Sites;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Combined;

/// <summary>
/// The cluster of a <see cref="Mix"/>, which its features and faults share. It has a bucket of each policy, named after it. Only
/// sizes differ from the default settings, and the time after which automatic membership removes a node.
/// </summary>
internal sealed class Testbed
{
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    public Testbed(World world, Mix mix)
        : this(world, mix, NewCluster(world, mix))
    {
    }

    private Testbed(World world, Mix mix, SimulatedCluster nodes)
    {
        World = world;
        Mix = mix;
        Faults = new FaultLog(mix.Nodes);
        Timeline = new Timeline(world);
        Redis = new RedisCluster(world, nodes) { Slowdown = world.Fork("load").Chance(0.2) ? 1 : 2 };
        if (mix.HasSites) SetDistances();
    }

    public World World { get; }

    public Mix Mix { get; }

    public RedisCluster Redis { get; }

    public SimulatedCluster Nodes => Redis.Nodes;

    public Timeline Timeline { get; }

    /// <summary>The faults as the checker of a user's expectations knows them.</summary>
    public FaultLog Faults { get; }

    /// <summary>The indexes of the nodes that serve a ring.</summary>
    public int[] Serving => [.. Enumerable.Range(0, Nodes.Count).Where(node => Nodes.Ring(node) is not null)];

    /// <summary>The true time.</summary>
    public DateTimeOffset Now => World.Epoch + World.Options.Start + World.Now;

    /// <summary>Whether the faults have begun, and the cluster has not yet recovered from them.</summary>
    public bool IsDisturbed { get; set; }

    /// <summary>The most that a clock has been ahead. What its node has dated then becomes obsolete that much later.</summary>
    public TimeSpan ClockLead { get; set; }

    /// <summary>The nodes in whose tables a fault has flipped a bit.</summary>
    public HashSet<NodeId> DamagedNodes { get; } = [];

    /// <summary>The worlds of the clusters that were started from this one's backup.</summary>
    public List<World> Restored { get; } = [];

    /// <summary>Returns nodes with the same settings and empty disks in another world, one for each of some members.</summary>
    public Testbed ForRestore(World world, IReadOnlyList<RingMember> members)
    {
        Restored.Add(world);
        var nodes = new SimulatedCluster(world, members, SettingsOf(Mix))
        {
            ReplicaOptions = Nodes.ReplicaOptions,
            LogOptions = Nodes.LogOptions,
            OnProcessStarted = process => SimulatedSockets.Install(world, process),
        };
        return new Testbed(world, Mix with { Nodes = members.Count }, nodes);
    }

    public async Task Start()
    {
        await Nodes.StartAll();
        await Nodes.Connected();
        if (Mix.IsAutomatic) await new Unattended(World, Nodes).UntilSafe(Mix.Nodes);
        foreach (var policy in Enum.GetValues<BucketPolicy>()) await CreateBucket(PolicyNames.Of(policy), policy);
    }

    public Task CreateBucket(string name, BucketPolicy policy, bool isSloppy = true) => Redis.Create(new BucketChange.Create(
        BucketName.Create(name), policy, Quorum.OfMajorities(3, isSloppy && policy != BucketPolicy.Strong)));

    /// <summary>Returns the site of the node or application with a number; empty if there are no sites.</summary>
    public string SiteOf(int number) => SiteOf(Mix, number);

    public Application StartApplication() =>
        new(World, Nodes, World.AddMachine($"app{World.Machines.Count}", SiteOf(World.Machines.Count)));

    /// <summary>Kills the applications and the backup.</summary>
    public void StopClients()
    {
        foreach (var machine in World.Machines.Except(Enumerable.Range(0, Nodes.Count).Select(Nodes.Machine)))
            machine.Crash(CrashKind.Reset);
    }

    /// <summary>Waits for a random time.</summary>
    public Task Wait(double minSeconds, double maxSeconds) =>
        World.Delay(World.Random.Between(TimeSpan.FromSeconds(minSeconds), TimeSpan.FromSeconds(maxSeconds)));

    public async Task Until(Func<bool> isDone)
    {
        while (!isDone()) await World.Delay(100 * Millisecond);
    }

    public T Any<T>(IReadOnlyList<T> among) => among[World.Random.Next(among.Count)];

    private static string SiteOf(Mix mix, int number) => mix.HasSites ? SiteCluster.Names[number % SiteCluster.Names.Count] : "";

    /// <summary>A restored cluster has the same secret, so that alone does not make it refuse the original's contexts.</summary>
    private static string SettingsOf(Mix mix) => $"""
        kv-store.storage.reserve-bytes = {mix.ReserveBytes} b
        kv-store.cluster.secret = the-secret-of-a-simulated-cluster
        kv-store.cluster.sites = [{(mix.HasSites ? string.Join(", ", SiteCluster.Names) : "")}]
        {(mix.IsAutomatic ? MembershipScenarios.Settings : "")}
        """;

    private static SimulatedCluster NewCluster(World world, Mix mix)
    {
        // Every partition with a key moves as an image. With the low limits, small objects have pages, restores ingest tables,
        // and a member of a log that was away needs a copy.
        var random = world.Fork("limits");
        return new SimulatedCluster(world, Enumerable.Range(0, mix.Nodes).Select(node => SiteOf(mix, node)), SettingsOf(mix))
        {
            ReplicaOptions = random.Chance(0.5)
                ? new ReplicaOptions { ImageFromBytes = 1 }
                : new ReplicaOptions
                {
                    SmallObjectBytes = 128, FetchStepBytes = 1024, IndexedFromKeys = 3, IngestedFromKeys = 4,
                    ExchangeStepBytes = 512, RandomReadBytes = 0, MinChangesPerCheckpoint = 1, ImageFromBytes = 1,
                    PatchedFromBytes = 1,
                },
            LogOptions = DrawLogOptions(random),
            OnProcessStarted = process => SimulatedSockets.Install(world, process),
        };
    }

    /// <summary>In most seeds, every copy of a log is an image.</summary>
    private static LogOptions DrawLogOptions(SimulationRandom random)
    {
        var options = random.Chance(0.5)
            ? new LogOptions()
            : new LogOptions { SmallObjectBytes = 128, LargeStringBytes = 2, MaxRetainedBytes = 2000, PageBytes = 1000 };
        return random.Chance(0.8) ? options with { MinImageBytes = 0 } : options;
    }

    private void SetDistances()
    {
        var far = World.Random.Between(10 * Millisecond, 80 * Millisecond);
        World.Network.SetDistance(SiteCluster.A, SiteCluster.B, far / 4);
        World.Network.SetDistance(SiteCluster.A, SiteCluster.C, far);
        World.Network.SetDistance(SiteCluster.B, SiteCluster.C, far);
    }
}
