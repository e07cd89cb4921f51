using KvStore.Simulator.Applications;
using KvStore.Simulator.Histories;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Tables;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Sites;

/// <summary>
/// Runs every kind of client in three sites during <see cref="SiteFaults"/>. The seed chooses the layout and the distances. If a
/// site was destroyed, the final reads have only the other two.
/// </summary>
internal sealed class SiteSimulation
{
    private const int RequestsPerSecond = 14;

    private static readonly string[] Layouts = ["abc", "aabbcc", "aabbcc", "aaabc"];
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    /// <summary>For hints, indexes and live queries to catch up.</summary>
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(20);

    private readonly World _world;
    private readonly SiteCluster _sites;
    private readonly SiteLoad _load;
    private readonly SiteFaults _faults;
    private readonly Clients _plain;
    private readonly RegisterClients _strong;
    private readonly CommandClients _counters;
    private readonly TransferClients[] _banks;
    private readonly TableClients _tables;
    private readonly IApplicationWorkload[] _workloads;
    private readonly List<string> _violations = [];

    private SiteSimulation(World world)
    {
        _world = world;
        _sites = new SiteCluster(
            world, Layouts[world.Random.Next(Layouts.Length)], "kv-store.cluster.partitions = 64", Scenario.Buckets);
        _sites.SetDistances(
            near: world.Random.Between(2 * Millisecond, 40 * Millisecond),
            far: world.Random.Between(40 * Millisecond, 160 * Millisecond),
            jitter: world.Random.Between(TimeSpan.Zero, 20 * Millisecond));
        _load = new SiteLoad(world, Cluster);
        _faults = new SiteFaults(world, _sites, _load);
        _plain = new Clients(world, Cluster, clients: 3, keys: 5) { KeyPrefix = "plain" };
        _strong = new RegisterClients(world, Cluster, clients: 3, keys: 5);
        _counters = new CommandClients(world, Cluster, clients: 1, keys: 4);
        _banks =
            [new(world, Cluster, clients: 1, spansPartitions: false), new(world, Cluster, clients: 1, spansPartitions: true)];
        _tables = new TableClients(world, Cluster);
        _workloads = [new KeyWorkload(world), new JournalWorkload(world)];
    }

    public static Scenario Scenario { get; } = new(
        "sites", "whole sites are killed, cut off and destroyed, while their order and the ring change", Nodes: 0,
        (_, _) => Task.CompletedTask)
    {
        HasSites = true,
        HasStrongKeys = true,
    };

    private SimulatedCluster Cluster => _sites.Nodes;

    public static SimulationResult Run(SimulationOptions options, TimeSpan longest, bool isSound)
    {
        // The .NET client needs direct connections. The mean delay is that within a site.
        using var world = new World(options with { NoDirectConnectionsProbability = 0, MeanDelay = options.MeanDelay / 10 });
        var run = new SiteSimulation(world);
        world.Run(() => ClusterSimulation.Bounded(world, run.Cluster, longest, isSound, run.RunClients));
        if (run._violations.Count > 0) run._violations[0] += $"\n  faults: {run._faults}";
        return new SimulationResult(world.Options, run._plain.History, run._violations, world.Now, world.Steps, world.TraceHash)
        {
            Operations = run._load.Operations + run._plain.History.Operations.Count + run._strong.History.Count
                + run._counters.History.Count + run._banks.Sum(bank => bank.History.Count)
                + run._workloads.Sum(workload => workload.Operations),
        };
    }

    private async Task RunClients()
    {
        await Cluster.StartAll();
        await Cluster.Connected();
        await _load.Prepare();
        await _tables.Fill();
        using var stop = new CancellationTokenSource();
        Application[] applications = [.. SiteCluster.Names.Select(_sites.StartApplication)];
        var working = Task.WhenAll(from one in applications from workload in _workloads select workload.Run(one, stop.Token));
        // The first event creates the journal's bucket, which needs a majority of the ring.
        while (!Array.Exists(applications, one => HasProgressed(one, TimeSpan.Zero))) await _world.Delay(200 * Millisecond);

        var faults = _faults.Run((site, since) => HasProgressed(applications.First(one => one.Machine.Site == site), since));
        var clients = Task.WhenAll(
        [
            _load.Run(RequestsPerSecond, faults), _plain.Run(operations: 0, faults), _strong.Run(operations: 0, faults),
            _tables.Run(faults), Repeat(faults, _counters.Run), .. _banks.Select(bank => Repeat(faults, bank.Run)),
        ]);
        await faults;
        await stop.CancelAsync();
        await Task.WhenAll(clients, working);
        await _world.Delay(Settle);
        await Check(applications[0]);
    }

    private bool HasProgressed(Application application, TimeSpan since) =>
        Array.TrueForAll(_workloads, workload => workload.HasProgressed(application, since));

    /// <summary>Runs three clients, so that some go on while one waits at a lost site.</summary>
    private Task Repeat(Task until, Func<int, Task> runOperations) => Task.WhenAll(Enumerable.Range(0, 3).Select(async _ =>
    {
        for (; !until.IsCompleted; await _sites.Redis.Think(1000)) await runOperations(1);
    }));

    private async Task Check(Application reader)
    {
        var settled = _world.Now;
        var via = _sites.Serving[0];
        // The checks overlap, because an idle cluster also takes steps.
        var load = _load.Check(via);
        var others = Task.WhenAll([_tables.Check(), .. _workloads.Select(workload => workload.Check(reader))]);
        await Task.WhenAll(
            [_plain.ReadEverything(), _strong.ReadEverything(), .. _banks.Select(bank => bank.ReadEverything(via))]);
        _violations.AddRange(HistoryChecker.Check(_plain.History, since: Cluster.Count > 3 ? settled : TimeSpan.Zero));
        _violations.AddRange(RegisterChecker.Check(_strong.History));
        _violations.AddRange(CommandChecker.Check(_counters.History, await _counters.ReadEverything()));
        _violations.AddRange(_banks.SelectMany(bank => TransferChecker.Check(bank.History)));
        object[] unanswered =
        [
            .. _banks.SelectMany(bank => bank.History).Where(call => call.Sent >= settled && call.Balances is null),
            .. _strong.History.Where(call => call.Sent >= settled && call.Value is null),
            .. _plain.History.Reads.Where(read => read.Sent >= settled && read.State is null),
        ];
        _violations.AddRange(unanswered.Select(read => $"a final read has failed: {read}"));
        _violations.AddRange([.. await load, .. (await others).SelectMany(found => found)]);
        _violations.AddRange(await LogCheck.Check(_world, Cluster));
        _violations.AddRange(await ReservationsLeft.Check(_world, Cluster));
    }
}
