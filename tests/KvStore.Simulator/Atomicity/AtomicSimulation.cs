using KvStore.Core;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Simulator.Histories;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Atomicity;

/// <summary>
/// Runs transfers and moves across partitions, in a bucket of each policy, through <see cref="AimedFaults"/>. Afterwards all
/// reservations and commits must disappear without a request, and the replicas must converge. Only then are the keys checked, so
/// that a change that lay on one primary shows.
/// </summary>
internal sealed class AtomicSimulation(World world, Scenario scenario)
{
    /// <summary>A run that commits less during its faults proves nothing.</summary>
    private const int MinCommits = 15;

    private const int ClientsPerWorkload = 2;

    private static readonly (string Name, BucketPolicy Policy)[] Buckets =
        [("lww", BucketPolicy.LastWriterWins), ("siblings", BucketPolicy.Siblings), (RedisCluster.Strong, BucketPolicy.Strong)];

    private readonly RedisCluster _cluster = new(world, NewCluster(world, scenario));
    private readonly Timeline _timeline = new(world);
    private readonly List<IAtomicWorkload> _workloads = [];
    private readonly List<string> _violations = [];
    private BucketClient? _failed;
    private int _commits;

    private SimulatedCluster Nodes => _cluster.Nodes;

    public SimulationResult Run(TimeSpan longest, bool isSound)
    {
        try
        {
            world.Run(() => ClusterSimulation.Bounded(world, Nodes, longest, isSound, RunAndCheck));
        }
        catch (SimulationException failure)
        {
            _violations.Add($"{failure.Message}\n{failure.InnerException?.StackTrace}");
        }
        if (_violations.Count > 0) _violations[0] += $"\n{_timeline.Describe(_failed)}";
        world.Options.Trace?.WriteLine(_timeline.Describe());
        return new(world.Options, new History(), _violations, world.Now, world.Steps, world.TraceHash) { Operations = _commits };
    }

    private static SimulatedCluster NewCluster(World world, Scenario scenario)
    {
        var buckets = BucketCatalogue.New(Quorum.OfMajorities(3, sloppy: !scenario.HasStrictQuorums));
        foreach (var (name, policy) in Buckets)
        {
            var quorum = Quorum.OfMajorities(3, sloppy: policy != BucketPolicy.Strong && !scenario.HasStrictQuorums);
            var create = new BucketChange.Create(BucketName.Create(name), policy, quorum) { Placement = KeyPlacement.Tag };
            Invariant.Check(buckets.Apply(create, RingEpoch.First, replicas: 3, out var more) is null);
            buckets = more!;
        }
        // With the low limits, a list of three elements has pages, and a member of a log that was away needs a copy.
        var random = world.Fork("limits");
        return new SimulatedCluster(world, scenario.Nodes, scenario.Settings, buckets)
        {
            ReplicaOptions = random.Chance(0.5) ? new() : new ReplicaOptions { SmallObjectBytes = 64, IngestedFromKeys = 1 },
            LogOptions = random.Chance(0.7) ? new() : new LogOptions { MaxRetainedBytes = 500, PageBytes = 300 },
        };
    }

    private static async Task RunClient(IAtomicWorkload workload, int operations)
    {
        for (var i = 0; i < operations; i++)
        {
            var connection = await workload.Client.Connect();
            await workload.Step(connection);
            connection.Close();
        }
    }

    private async Task RunAndCheck()
    {
        await Nodes.StartAll();
        await Nodes.Connected();
        foreach (var (name, _) in Buckets)
        {
            _workloads.Add(new BankWorkload(new(_cluster, name, _timeline), () => Nodes.Count > 3 && !scenario.HasStrictQuorums));
            _workloads.Add(new MoveWorkload(new(_cluster, name, _timeline)));
        }
        await Task.WhenAll(_workloads.Select(workload => workload.Fill()));
        await scenario.Faults(world, Nodes);
        await new AimedFaults(world, Nodes, _timeline, Burst).Run();
        _commits = _workloads.Sum(workload => workload.Commits);
        await Nodes.Settled();
        _timeline.Note("the ring has settled");
        _violations.AddRange(await ReservationsLeft.Check(world, Nodes));
        _timeline.Note("anti-entropy begins");
        _violations.AddRange(await Convergence.Check(world, Nodes, _workloads.SelectMany(ReplicatedKeys)));
        _cluster.HealthySince = world.Now;
        await Task.WhenAll(_workloads.Select(Check));
        if (_commits < MinCommits) _violations.Add($"too few commits: {_commits}");
    }

    private static IEnumerable<BucketKey> ReplicatedKeys(IAtomicWorkload workload) =>
        workload.Client.IsStrong ? [] : workload.Keys.Select(workload.Client.KeyOf);

    private Task Burst(int operations) => Task.WhenAll(
        _workloads.SelectMany(workload => Enumerable.Range(0, ClientsPerWorkload).Select(_ => RunClient(workload, operations))));

    private async Task Check(IAtomicWorkload workload)
    {
        var client = workload.Client;
        var found = await workload.Check(await client.Connect());
        if (found.Count == 0) return;
        if (_violations.Count == 0) _failed = client;
        _violations.AddRange(found.Select(violation => $"{client.Bucket}: {violation}"));
        foreach (var key in ReplicatedKeys(workload))
            foreach (var node in Convergence.PrimariesOf(Nodes, key))
                _timeline.Note($"n{node + 1} has {key}: {(await Convergence.CopyOn(Nodes, node, key))?.Set}", client);
    }
}
