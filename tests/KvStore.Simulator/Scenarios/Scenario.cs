using KvStore.Core;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Atomicity;
using KvStore.Simulator.Combined;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Objects;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Restoring;
using KvStore.Simulator.Sites;
using KvStore.Simulator.Users;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Scenarios;

/// <summary>
/// The faults that a cluster suffers while clients use it. They end before the run does, and the cluster must then recover.
/// </summary>
/// <param name="Name">The name that <c>--scenario</c> accepts.</param>
/// <param name="Nodes">The number of nodes.</param>
/// <param name="Faults">Injects faults while the clients run, and then heals them.</param>
internal sealed record Scenario(string Name, string Description, int Nodes, Func<World, SimulatedCluster, Task> Faults)
{
    /// <summary>
    /// Whether fallbacks take part in quorums, as they do by default with more than three nodes. If so, only reads after all
    /// faults are healed are checked, because earlier ones guarantee little.
    /// </summary>
    public bool IsSloppy { get; init; }

    /// <summary>Whether sloppy quorums are turned off, so that no read counts a fallback or an incomplete replica.</summary>
    public bool HasStrictQuorums { get; init; }

    /// <summary>
    /// Whether the cluster recovers fully. A node that lost its identity does not recover until it is replaced.
    /// </summary>
    public bool Heals { get; init; } = true;

    /// <summary>Whether files are damaged. Healing takes longer than other faults, and compares the replicas itself.</summary>
    public bool HasDiskFaults { get; init; }

    /// <summary>Whether membership is automatic. Its changes take minutes, so the clients run for longer.</summary>
    public bool IsAutomatic { get; init; }

    /// <summary>Whether there are no clients, and the faults make their own checks.</summary>
    public bool IsIdle { get; init; }

    /// <summary>Whether clients also delete what they have read.</summary>
    public bool HasDeletes { get; init; }

    /// <summary>Whether clients also use strong keys.</summary>
    public bool HasStrongKeys { get; init; }

    /// <summary>Whether the default bucket has fewer copies than the ring, so that it runs without elected leaders.</summary>
    public bool HasNoTerms { get; init; }

    /// <summary>Whether clients also run transactions across the partitions of the default bucket.</summary>
    public bool SpansPartitions { get; init; }

    /// <summary>Whether the only clients are .NET applications on machines of their own.</summary>
    public bool HasApplications { get; init; }

    /// <summary>Whether the only clients are those of <see cref="AtomicSimulation"/>, which adds faults of its own.</summary>
    public bool HasAimedFaults { get; init; }

    /// <summary>Whether <see cref="SiteSimulation"/> chooses the nodes, the clients and the faults.</summary>
    public bool HasSites { get; init; }

    /// <summary>The number of moments that <see cref="RecoverySimulation"/> restores; 0 if there is no backup.</summary>
    public int Cuts { get; init; }

    /// <summary>Whether <see cref="UserSimulation"/> chooses the clients and the faults.</summary>
    public bool HasUsers { get; init; }

    /// <summary>Whether clients also increment counters.</summary>
    public bool HasCommands { get; init; }

    /// <summary>Whether clients also use objects of every type.</summary>
    public bool HasObjects { get; init; }

    /// <summary>Whether clients also use DynamoDB tables.</summary>
    public bool HasTables { get; init; }

    /// <summary>Whether the only clients are those of the Redis listeners.</summary>
    public bool HasRedisClients { get; init; }

    /// <summary>The highest cluster version of the release that the nodes start with.</summary>
    public int Level { get; init; } = ClusterVersion.Highest;

    /// <summary>The initial buckets; null for the default bucket only.</summary>
    public BucketCatalogue? Buckets =>
        HasObjects ? WithObjects() : HasStrongKeys ? WithStrong() : HasNoTerms ? BucketCatalogue.New(Quorum.Default) : null;

    /// <summary>The settings that this scenario adds to those of all simulated nodes.</summary>
    public string Settings =>
        (HasStrictQuorums ? "kv-store.quorum.sloppy = off\n" : "")
        + (IsAutomatic ? MembershipScenarios.Settings : "")
        + (HasNoTerms ? "kv-store.quorum { n = 5, r = 3, w = 3 }\n" : "")
        + (HasDeletes && !HasDiskFaults ? "kv-store.anti-entropy { interval = 8s, reap-interval = 6s }\n" : "");

    public static IReadOnlyList<Scenario> All { get; } =
    [
        new("calm", "nothing fails", 3, (_, _) => Task.CompletedTask),
        new("partition", "network partitions isolate one node at a time", 3, Partitions),
        new("lines", "connections between nodes break repeatedly, with messages in flight", 3, Breaks),
        new("crash", "random nodes are killed or lose power, and restart with their data", 3, Crashes),
        new("outage", "all nodes are killed or lose power at once, and restart", 3, Outages),
        new(
            "loss",
            "one node loses its disk and repeatedly starts as if the cluster were new; the other nodes reject it", 3,
            Losses)
        {
            HasStrongKeys = true,
            Heals = false,
        },
        new("emptied", "one node is repeatedly killed and restarts without its replicas", 3, Emptyings)
            { HasStrictQuorums = true },
        new("restart", "nodes stop gracefully and restart, one at a time", 3, Restarts),
        new("change", "a node joins, then an original node leaves", 3, (_, cluster) => Changes(cluster))
            { HasStrictQuorums = true, Heals = false },
        new("crashing-change", "a node joins while others crash and restart", 3, CrashingChanges)
            { HasStrictQuorums = true, Heals = false },
        new("grow", "the cluster grows from one node to three while nodes crash, then shrinks to one", 1, Grows)
        {
            HasStrongKeys = true,
            Heals = false,
        },
        new("strong", "strong keys are changed during crashes and network partitions", 3, CrashesAndPartitions)
        {
            HasStrongKeys = true,
        },
        new("strong-change", "strong keys are changed while a node joins, others crash, and one leaves", 3, StrongChanges)
            { HasStrictQuorums = true, HasStrongKeys = true, Heals = false },
        new("strong-split", "strong keys are changed while network partitions repeatedly divide five nodes", 5, Splits)
        {
            HasStrictQuorums = true,
            HasStrongKeys = true,
        },
        new("strong-pause", "strong keys are changed while nodes pause and resume", 3, Pauses) { HasStrongKeys = true },
        new("strong-outage", "strong keys are changed while all nodes lose power at once", 3, Outages) { HasStrongKeys = true },
        new("pause", "nodes pause and resume", 3, Pauses),
        new("split", "network partitions repeatedly divide five nodes; sloppy quorums keep both sides available", 5, Splits)
        {
            IsSloppy = true,
            HasDeletes = true,
        },
        new("split-strict", "network partitions repeatedly divide five nodes; only primaries count towards quorums", 5, Splits)
        {
            HasStrictQuorums = true,
            HasDeletes = true,
        },
        new("away", "one or two of five nodes are unreachable for a while; fallbacks accept their writes", 5, Absences)
        {
            IsSloppy = true,
        },
        new("commands", "counters are incremented during crashes and network partitions", 3, CrashesAndPartitions)
        {
            HasCommands = true,
        },
        new("commands-restart", "counters are incremented while nodes stop gracefully and restart", 3, Restarts)
        {
            HasCommands = true,
        },
        new("commands-pause", "counters are incremented while nodes pause and resume", 3, Pauses)
        {
            HasCommands = true,
        },
        new(
            "commands-away",
            "counters are incremented while one of five nodes at a time is down and fallbacks accept its writes", 5,
            OneAfterTheOther)
        {
            IsSloppy = true,
            HasCommands = true,
        },
        new("commands-split", "counters are incremented while network partitions repeatedly divide five nodes", 5, Splits)
        {
            IsSloppy = true,
            HasCommands = true,
        },
        new("commands-sick", "counters and strong keys are changed while nodes stall and leaders fail over", 3, Sickness.Many)
        {
            HasCommands = true,
            HasStrongKeys = true,
        },
        new(
            "commands-sick-change", "counters are incremented while a node joins, one leaves, and leaders fail over", 3,
            (world, cluster) => Task.WhenAll(Changes(cluster), Sickness.Many(world, cluster)))
        {
            HasStrictQuorums = true,
            HasCommands = true,
            Heals = false,
        },
        new("transactions", "transactions span partitions during crashes and network partitions", 3, CrashesAndPartitions)
        {
            SpansPartitions = true,
        },
        new("transactions-sick", "transactions span partitions while nodes stall and leaders fail over", 3, Sickness.Many)
        {
            SpansPartitions = true,
        },
        new("transactions-change", "transactions span partitions while a node joins and others crash", 3, CrashingChanges)
        {
            HasStrictQuorums = true,
            SpansPartitions = true,
            Heals = false,
        },
        new("deletes-sick", "keys are deleted and reaped while nodes stall and leaders fail over", 5, Sickness.Many)
        {
            HasStrictQuorums = true,
            HasDeletes = true,
        },
        new("deletes", "keys are deleted and reaped during crashes and network partitions", 3, CrashesAndPartitions)
        {
            HasDeletes = true,
        },
    ];

    /// <summary>The scenarios of <see cref="All"/>, and those that run only when they are named.</summary>
    public static IEnumerable<Scenario> Known =>
    [
        .. All, .. ObjectScenarios.All, .. TableScenarios.All, .. ApplicationScenarios.All, .. RedisScenarios.All,
        .. UserSimulation.Scenarios,
        .. DiskScenarios.All, .. MembershipScenarios.All, .. AtomicScenarios.All, .. RecoveryScenarios.All,
        SiteSimulation.Scenario, CombinedSimulation.Scenario,
    ];

    public static Scenario? Named(string name) => Known.FirstOrDefault(scenario => scenario.Name == name);

    private static async Task Partitions(World world, SimulatedCluster cluster)
    {
        for (var round = 0; round < 4; round++)
        {
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2)));
            cluster.Isolate(world.Random.Next(cluster.Count));
            await world.Delay(world.Random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(8)));
            cluster.HealAll();
        }
    }

    private static async Task Breaks(World world, SimulatedCluster cluster)
    {
        for (var round = 0; round < 20; round++)
        {
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(1)));
            cluster.BreakConnections();
        }
    }

    /// <summary>Crashes random nodes repeatedly. Data on disk survives.</summary>
    private static async Task Crashes(World world, SimulatedCluster cluster)
    {
        for (var round = 0; round < 4; round++)
        {
            var victim = world.Random.Next(cluster.Count);
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2)));
            cluster.Crash(victim, DrawKind(world));
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(5)));
            await cluster.Start(victim);
        }
    }

    private static async Task Outages(World world, SimulatedCluster cluster)
    {
        for (var round = 0; round < 2; round++)
        {
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(3)));
            for (var node = 0; node < cluster.Count; node++) cluster.Crash(node, DrawKind(world));
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2)));
            for (var node = 0; node < cluster.Count; node++) await cluster.Start(node);
        }
    }

    /// <summary>
    /// Always wipes the same node, because acknowledged writes survive the loss of only N - W disks. The node refuses to start by
    /// itself, and its operator then forces it to, repeatedly. A second node has missed the last writes that this node and the
    /// third acknowledged.
    /// </summary>
    private static async Task Losses(World world, SimulatedCluster cluster)
    {
        var victim = world.Random.Next(cluster.Count);
        await world.Delay(world.Random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(3)));
        cluster.Isolate((victim + 1) % cluster.Count);
        await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(3)));
        cluster.Crash(victim, DrawKind(world));
        cluster.Wipe(victim);
        cluster.HealAll();
        for (var start = 0; start < 5; start++)
        {
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(1)));
            await cluster.TryStart(victim, init: start > 0);
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(3)));
            cluster.Crash(victim, DrawKind(world));
        }
        cluster.Wipe(victim);
        await cluster.TryStart(victim, init: true);
    }

    /// <summary>
    /// Always empties the same node, for the same reason. In the first round another node has missed writes, and for a while the
    /// two reach only each other.
    /// </summary>
    private static async Task Emptyings(World world, SimulatedCluster cluster)
    {
        var victim = world.Random.Next(cluster.Count);
        var stale = (victim + 1) % cluster.Count;
        var current = (victim + 2) % cluster.Count;
        cluster.Isolate(stale);
        for (var round = 0; round < 3; round++)
        {
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2)));
            cluster.Crash(victim, DrawKind(world));
            cluster.Empty(victim);
            cluster.HealAll();
            if (round == 0) cluster.Isolate(current);
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(5)));
            await cluster.Start(victim);
        }
    }

    private static async Task Restarts(World world, SimulatedCluster cluster)
    {
        for (var round = 0; round < 4; round++)
        {
            var node = world.Random.Next(cluster.Count);
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2)));
            await cluster.Stop(node);
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(3)));
            await cluster.Start(node);
        }
    }

    private static async Task Changes(SimulatedCluster cluster)
    {
        cluster.Add();
        await cluster.CommitStaged(0, ring => ring.Members.Length == 4);
        await cluster.Settled();
        await cluster.StageLeave(via: 0, leaver: 2);
        await cluster.CommitStaged(0, ring => ring.IsChanging || ring.Members.Length == 3);
        await cluster.Settled();
    }

    private static async Task CrashingChanges(World world, SimulatedCluster cluster)
    {
        cluster.Add();
        await cluster.CommitStaged(0, ring => ring.Members.Length == 4);
        for (var round = 0; round < 3; round++)
        {
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2)));
            var victim = world.Random.Next(cluster.Count);
            if (cluster.Ring(victim) is null) continue;
            cluster.Crash(victim, DrawKind(world));
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(4)));
            await cluster.Start(victim);
        }
        await cluster.Settled();
    }

    private static async Task Grows(World world, SimulatedCluster cluster)
    {
        for (var nodes = 2; nodes <= 3; nodes++)
        {
            var members = nodes;
            cluster.Add();
            await cluster.CommitStaged(0, ring => ring.Members.Length == members);
            for (var round = 0; round < 2; round++)
            {
                await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2)));
                var victim = world.Random.Next(cluster.Count);
                if (cluster.Ring(victim) is null) continue;
                cluster.Crash(victim, DrawKind(world));
                await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2)));
                await cluster.Start(victim);
            }
            await cluster.Settled();
        }
        for (var leaver = 2; leaver >= 1; leaver--)
        {
            var members = leaver;
            await cluster.StageLeave(via: 0, leaver);
            await cluster.CommitStaged(0, ring => ring.IsChanging || ring.Members.Length == members);
            await cluster.Settled();
        }
    }

    private static async Task StrongChanges(World world, SimulatedCluster cluster)
    {
        await CrashingChanges(world, cluster);
        await cluster.StageLeave(via: 0, leaver: 2);
        await cluster.CommitStaged(0, ring => ring.IsChanging || ring.Members.Length == 3);
        await cluster.Settled();
    }

    private BucketCatalogue WithStrong()
    {
        var create = new BucketChange.Create(RegisterClients.Bucket, BucketPolicy.Strong, Quorum.OfMajorities(3, sloppy: false));
        Invariant.Check(
            BucketCatalogue.New(Quorum.Create(3, 2, 2, sloppy: !HasStrictQuorums))
                .Apply(create, RingEpoch.First, replicas: 3, out var buckets) is null);
        var banks = create with { Name = TransferClients.Bucket, Placement = KeyPlacement.Tag };
        Invariant.Check(!HasStrongKeys || buckets!.Apply(banks, RingEpoch.First, replicas: 3, out buckets) is null);
        return buckets!;
    }

    private BucketCatalogue WithObjects()
    {
        var quorum = Quorum.OfMajorities(3, sloppy: !HasStrictQuorums);
        var create =
            new BucketChange.Create(ObjectClients.Bucket, BucketPolicy.Siblings, quorum) { Placement = KeyPlacement.Tag };
        Invariant.Check(WithStrong().Apply(create, RingEpoch.First, replicas: 3, out var buckets) is null);
        return buckets!;
    }

    /// <summary>Partitions the nodes two to three, so each side has enough fallbacks for a quorum of any key.</summary>
    private static async Task Splits(World world, SimulatedCluster cluster)
    {
        for (var round = 0; round < 3; round++)
        {
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(1)));
            var first = world.Random.Next(cluster.Count);
            cluster.Split([first, (first + 1 + world.Random.Next(cluster.Count - 1)) % cluster.Count]);
            await world.Delay(world.Random.Between(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(10)));
            cluster.HealAll();
        }
    }

    private static async Task Absences(World world, SimulatedCluster cluster)
    {
        for (var round = 0; round < 3; round++)
        {
            var first = world.Random.Next(cluster.Count);
            var second = world.Random.Next(cluster.Count);
            cluster.Crash(first, DrawKind(world));
            if (second != first) cluster.Isolate(second);
            await world.Delay(world.Random.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(8)));
            cluster.HealAll();
            await cluster.Start(first);
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(3)));
        }
    }

    /// <summary>
    /// Each node is back, and seen to be, before the next one crashes, so two primaries of every key can always reach each other.
    /// Otherwise both would continue with fallbacks and count twice.
    /// </summary>
    private static async Task OneAfterTheOther(World world, SimulatedCluster cluster)
    {
        for (var round = 0; round < 3; round++)
        {
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(1)));
            await cluster.Connected();
            var victim = world.Random.Next(cluster.Count);
            cluster.Crash(victim, CrashKind.Reset);
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(3)));
            await cluster.Start(victim);
        }
    }

    private static async Task CrashesAndPartitions(World world, SimulatedCluster cluster)
    {
        await Crashes(world, cluster);
        await Partitions(world, cluster);
    }

    private static CrashKind DrawKind(World world) => world.Random.Chance(0.5) ? CrashKind.Reset : CrashKind.Silent;

    private static async Task Pauses(World world, SimulatedCluster cluster)
    {
        for (var round = 0; round < 4; round++)
        {
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2)));
            var node = cluster.Machine(world.Random.Next(cluster.Count));
            node.Pause();
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(6)));
            node.Resume();
        }
    }
}
