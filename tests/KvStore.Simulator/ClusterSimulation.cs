using KvStore.Core.PartitionLogs;
using KvStore.Core.Replication;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Atomicity;
using KvStore.Simulator.Combined;
using KvStore.Simulator.Histories;
using KvStore.Simulator.Objects;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Restoring;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Sites;
using KvStore.Simulator.Tables;
using KvStore.Simulator.Users;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator;

/// <summary>
/// Runs one scenario from one seed: runs clients and faults concurrently, heals the faults, reads all keys and checks the
/// history.
/// </summary>
internal static class ClusterSimulation
{
    private const int Clients = 4;
    private const int Keys = 5;
    private const int OperationsPerClient = 40;
    private const long MaxSteps = 5_000_000;
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Mostly low thresholds, so that objects often switch between inline and paged storage and a fetch takes several steps.
    /// </summary>
    private static readonly int[] SmallObjectBytes = [32, 128, 512, new ReplicaOptions().SmallObjectBytes, 16 << 10];

    /// <summary>Far above the minute or two that a terminating run takes.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(15);

    /// <exception cref="SimulationException">The run failed or did not terminate. The message names what it waited for and how to
    /// replay it.</exception>
    public static SimulationResult Run(
        Scenario scenario, ulong seed, TextWriter? trace = null, TimeSpan? longest = null, bool hasPlantedBug = false)
    {
        var options = OptionsOf(scenario, seed, trace);
        if (scenario == CombinedSimulation.Scenario) return CombinedSimulation.Run(options, isSound: !hasPlantedBug);
        if (scenario.Cuts > 0) return RecoverySimulation.Run(scenario, options, isSound: !hasPlantedBug);
        if (scenario.HasSites) return SiteSimulation.Run(options, longest ?? Longest, isSound: !hasPlantedBug);
        if (scenario.HasApplications) return ApplicationSimulation.Run(scenario, options);
        if (scenario.HasUsers) return UserSimulation.Run(scenario, options);
        using var world = new World(scenario.HasAimedFaults ? AtomicSimulation.Adjust(options) : options);
        if (scenario.HasRedisClients) return new RedisSimulation(world, scenario).Run(longest ?? Longest);
        if (scenario.HasAimedFaults) return new AtomicSimulation(world, scenario).Run(longest ?? Longest, !hasPlantedBug);
        var cluster = NewCluster(world, scenario);
        if (scenario.IsIdle) return RunIdle(world, cluster, scenario, isSound: !hasPlantedBug);
        var objects = scenario.HasObjects ? new ObjectClients(world, cluster, scenario.IsSloppy, scenario.HasDeletes) : null;
        var clients = new Clients(world, cluster, Clients, Keys, scenario.HasDeletes);
        var strong = scenario.HasStrongKeys ? new RegisterClients(world, cluster, Clients, Keys) : null;
        var commands = scenario.HasCommands ? new CommandClients(world, cluster, Clients, keys: 4) : null;
        var transfers = scenario.HasStrongKeys || scenario.SpansPartitions
            ? new TransferClients(world, cluster, Clients, scenario.SpansPartitions)
            : null;
        var tables = scenario.HasTables ? new TableClients(world, cluster) : null;
        var healed = TimeSpan.Zero;
        var violations = new List<string>();
        world.Run(() => Bounded(
            world, cluster, longest ?? Longest, isSound: !hasPlantedBug,
            async () =>
            {
                await cluster.StartAll();
                // Nodes that have not connected yet are partitioned, and with fallbacks each side counts independently. Leaders
                // also count no fallbacks during their first seconds.
                if (scenario is { HasCommands: true, IsSloppy: true })
                    await Task.WhenAll(cluster.Connected(), world.Delay(TimeSpan.FromSeconds(5)));
                // Some faults last only seconds, so the objects must be large before they start.
                if (objects is not null) await objects.Fill();
                if (tables is not null) await tables.Fill();
                var faults = scenario.Faults(world, cluster);
                var operations = (scenario.HasDiskFaults ? 2 : 1) * OperationsPerClient;
                var until = scenario.IsAutomatic ? faults : null;
                await Task.WhenAll(clients.Run(operations, until), strong?.Run(operations, until) ?? Task.CompletedTask,
                    commands?.Run(2 * OperationsPerClient) ?? Task.CompletedTask, objects?.Run(faults) ?? Task.CompletedTask,
                    transfers?.Run(OperationsPerClient) ?? Task.CompletedTask, tables?.Run(faults) ?? Task.CompletedTask);
                await faults;
                cluster.HealAll();
                await world.Delay(Settle);
                healed = world.Now;
                await clients.ReadEverything();
                if (strong is not null) await strong.ReadEverything();
                if (transfers is not null) await transfers.ReadEverything();
                if (commands is not null)
                    violations.AddRange(CommandChecker.Check(commands.History, await commands.ReadEverything()));
                if (scenario.Heals && !cluster.NeedsReplacement)
                    violations.AddRange(await Convergence.Check(world, cluster, clients.AllKeys));
                if (objects is not null)
                    violations.AddRange([.. await StoredObjects.Check(world, cluster), .. await objects.Check()]);
                if (tables is not null) violations.AddRange(await tables.Check());
                violations.AddRange(await CountCheck.Check(world, cluster, [.. clients.AllKeys], scenario.Heals));
                if (!cluster.HasLostVotes) violations.AddRange(await LogCheck.Check(world, cluster));
                violations.AddRange(DerivedRecordsCheck.Check(cluster));
                if (scenario.SpansPartitions) violations.AddRange(await ReservationsLeft.Check(world, cluster));
            }));
        violations.AddRange(HistoryChecker.Check(clients.History, scenario.IsSloppy ? healed : TimeSpan.Zero));
        violations.AddRange(RegisterChecker.Check(strong?.History ?? []));
        violations.AddRange(TransferChecker.Check(transfers?.History ?? []));
        if (transfers?.History.TrueForAll(call => call.Balances is null) == true) violations.Add("no transfer was answered");
        if (strong?.History.TrueForAll(call => call.Value is null) == true)
            violations.Add("no operation on a strong key was answered");
        return ResultOf(world, clients.History, violations) with { NeedsReplacement = cluster.NeedsReplacement };
    }

    private static SimulationOptions OptionsOf(Scenario scenario, ulong seed, TextWriter? trace) =>
        SimulationOptions.Draw(seed, scenario.Name) with
        {
            ReplayLine = "./kv sim --seed {seed} --scenario {scenario}", MaxSteps = MaxSteps, Trace = trace,
        };

    private static SimulationResult ResultOf(World world, History history, List<string> violations) =>
        new(world.Options, history, violations, world.Now, world.Steps, world.TraceHash);

    private static SimulationResult RunIdle(World world, SimulatedCluster cluster, Scenario scenario, bool isSound)
    {
        world.Run(() => Bounded(world, cluster, Longest, isSound, async () =>
        {
            await cluster.StartAll();
            await scenario.Faults(world, cluster);
        }));
        return ResultOf(world, new History(), []);
    }

    private static SimulatedCluster NewCluster(World world, Scenario scenario)
    {
        var smallBytes = SmallObjectBytes[world.Fork("objects").Next(SmallObjectBytes.Length)];
        // Mostly low limits, so that a member that was away needs a copy of several pages.
        var logs = world.Fork("logs").Chance(0.3)
            ? new LogOptions()
            : new LogOptions { MaxRetainedBytes = 500, PageBytes = 300, VerifyInterval = TimeSpan.FromSeconds(40) };
        if (world.Fork("images").Chance(0.5)) logs = logs with { MinImageBytes = 0 };
        var cluster = new SimulatedCluster(world, scenario.Nodes, scenario.Settings, scenario.Buckets)
        {
            ReplicaOptions = new ReplicaOptions
            {
                SmallObjectBytes = smallBytes, FetchStepBytes = 8 * smallBytes, IndexedFromKeys = 1 + world.Fork("names").Next(3),
                IngestedFromKeys = 1, RandomReadBytes = 0, MinChangesPerCheckpoint = 1,
                ImageFromBytes = world.Fork("images").Chance(0.5) ? 1 : long.MaxValue,
            },
            // A backfill takes several steps, and items expire during the faults.
            LogOptions = scenario.HasTables ? logs with { BatchBytes = 600, SweepInterval = TimeSpan.FromSeconds(5) } : logs,
        };
        for (var node = 0; node < cluster.Count; node++) cluster.Install(node, scenario.Level);
        return cluster;
    }

    /// <summary>
    /// Fails a run that does not terminate, naming what it waited for. Without planted bugs, also fails a run in which a bug
    /// throws.
    /// </summary>
    public static async Task Bounded(World world, SimulatedCluster cluster, TimeSpan longest, bool isSound, Func<Task> scenario)
    {
        using var thrown = new BugExceptionMonitor();
        var run = scenario();
        await Task.WhenAny(run, world.Delay(longest));
        if (isSound && thrown.First is { } bug) throw world.Failed(bug);
        if (!run.IsCompleted) throw world.Failed($"the run has not ended after {longest}: it waits for {cluster.Waits}");
        await run;
    }
}
