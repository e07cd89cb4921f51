using KvStore.Core;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Replication;
using KvStore.Simulator.Histories;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Atomicity;

/// <summary>
/// Runs transfers and moves across partitions, in a bucket of each policy, through <see cref="AimedFaults"/>. Afterwards all
/// reservations and decisions must disappear without a request, and the replicas must converge. Only then are the keys checked,
/// so that a change that lay on one primary shows.
/// </summary>
internal sealed class AtomicSimulation
{
    /// <summary>A run that commits less during its faults proves nothing.</summary>
    private const int MinCommits = 15;

    private const int ClientsPerWorkload = 2, MaxCleanupSeconds = 90;

    private static readonly (string Name, BucketPolicy Policy)[] Buckets =
        [("lww", BucketPolicy.LastWriterWins), ("siblings", BucketPolicy.Siblings), (RedisCluster.Strong, BucketPolicy.Strong)];

    private readonly World _world;
    private readonly Scenario _scenario;
    private readonly RedisCluster _cluster;
    private readonly Timeline _timeline;
    private readonly List<IAtomicWorkload> _workloads = [];
    private readonly Dictionary<BucketKey, BucketClient> _clients = [];
    private readonly List<string> _violations = [];
    private BucketClient? _failed;
    private int _commits;

    public AtomicSimulation(World world, Scenario scenario)
    {
        _world = world;
        _scenario = scenario;
        _timeline = new Timeline(world);
        _cluster = new RedisCluster(world, NewCluster());
    }

    private SimulatedCluster Nodes => _cluster.Nodes;

    /// <summary>Gives most seeds a local network. On an erratic one, half of a run's steps are health probes.</summary>
    public static SimulationOptions Adjust(SimulationOptions drawn) => drawn.Seed % 8 == 0
        ? drawn
        : drawn with { MeanDelay = drawn.MeanDelay / 10, TimerJitter = drawn.TimerJitter / 10 };

    public SimulationResult Run(TimeSpan longest, bool isSound)
    {
        try
        {
            _world.Run(() => ClusterSimulation.Bounded(_world, Nodes, longest, isSound, RunAndCheck));
        }
        catch (SimulationException failure)
        {
            _violations.Add($"{failure.Message}\n{failure.InnerException?.StackTrace}");
        }
        if (_violations.Count > 0) _violations[0] += $"\n{_timeline.Describe(_failed)}";
        _world.Options.Trace?.WriteLine(_timeline.Describe());
        return new(_world.Options, new History(), _violations, _world.Now, _world.Steps, _world.TraceHash)
        {
            Operations = _commits,
        };
    }

    private SimulatedCluster NewCluster()
    {
        var buckets = BucketCatalogue.New(Quorum.OfMajorities(3, sloppy: !_scenario.HasStrictQuorums));
        foreach (var (name, policy) in Buckets)
        {
            var quorum = Quorum.OfMajorities(3, sloppy: policy != BucketPolicy.Strong && !_scenario.HasStrictQuorums);
            var create = new BucketChange.Create(BucketName.Create(name), policy, quorum) { Placement = KeyPlacement.Tag };
            Invariant.Check(buckets.Apply(create, RingEpoch.First, replicas: 3, out var more) is null);
            buckets = more!;
        }
        // With the low limits, a list of three elements has pages, and a member of a log that was away needs a copy.
        var random = _world.Fork("limits");
        var logs = new LogOptions { SweepInterval = TimeSpan.FromSeconds(3) };
        var memtable = $"kv-store.storage.memtable-bytes = {(random.Chance(0.2) ? 64 : 512)} KiB";
        return new SimulatedCluster(_world, _scenario.Nodes, _scenario.Settings + memtable, buckets)
        {
            ReplicaOptions = random.Chance(0.5) ? new() : new ReplicaOptions { SmallObjectBytes = 64, IngestedFromKeys = 1 },
            LogOptions = random.Chance(0.7) ? logs : logs with { MaxRetainedBytes = 500, PageBytes = 300 },
            OnProcessStarted = process =>
                process.Observer = new StepRecorder(process.Machine.Name, _timeline, ClientOf).OnMessage,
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
            _workloads.Add(new BankWorkload(new(_cluster, name, _timeline), HasFallbacks));
            _workloads.Add(new MoveWorkload(new(_cluster, name, _timeline)));
            _workloads.Add(new RenameWorkload(new(_cluster, name, _timeline)));
        }
        foreach (var workload in _workloads)
            foreach (var key in workload.Keys) _clients[workload.Client.KeyOf(key)] = workload.Client;
        await Task.WhenAll(_workloads.Select(workload => workload.Fill()));
        await _scenario.Faults(_world, Nodes);
        var faults = new AimedFaults(_world, Nodes, _timeline, Burst);
        await faults.Run();
        _commits = _workloads.Sum(workload => workload.Commits);
        await Nodes.Settled();
        _timeline.Note("the ring has settled");
        await AwaitNone(ReservationsLeft.In);
        faults.SkipAnHour();
        for (var node = 0; node < Nodes.Count; node++) faults.CompareAndReap(node);
        await AwaitNone(nodes => ReservationsLeft.DecisionsIn(nodes).Concat(ReservationsLeft.In(nodes)));
        foreach (var key in _workloads.SelectMany(ReplicatedKeys))
            if (_violations.Count == 0) _violations.AddRange(await Convergence.Alike(_world, Nodes, key));
        _cluster.HealthySince = _world.Now;
        await Task.WhenAll(_workloads.Select(Check));
        if (_commits < MinCommits) _violations.Add($"too few commits: {_commits}");
    }

    private async Task AwaitNone(Func<SimulatedCluster, IEnumerable<string>> records)
    {
        for (var seconds = 0; records(Nodes).Any(); seconds++)
        {
            if (seconds == MaxCleanupSeconds) throw _world.Failed($"left behind: {string.Join("; ", records(Nodes))}");
            await _world.Delay(TimeSpan.FromSeconds(1));
        }
    }

    private bool HasFallbacks() => Nodes.Count > 3 && !_scenario.HasStrictQuorums;

    private BucketClient? ClientOf(BucketKey key) => _clients.GetValueOrDefault(key);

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
