using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Applications;

/// <summary>Three application machines that run all workloads, and suffer faults of their own.</summary>
internal sealed class ApplicationFleet(World world, SimulatedCluster cluster)
{
    private const int Machines = 3;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>The lease's timeout, plus a request that was pending, and the time to reconnect and to poll.</summary>
    private static readonly TimeSpan RecoversWithin = 40 * Second;

    /// <summary>For hints, indexes and live queries to catch up.</summary>
    private static readonly TimeSpan Settle = 15 * Second;

    private readonly IApplicationWorkload[] _workloads =
        [new KeyWorkload(world), new JournalWorkload(world), new LeaseWorkload(world)];

    private readonly List<(Application Application, IApplicationWorkload Workload, Task Task)> _runs = [];

    public int Operations => _workloads.Sum(workload => workload.Operations);

    /// <summary>Runs the workloads during the cluster's faults, heals those, and returns the violations.</summary>
    public async Task<List<string>> Run(Func<Task> clusterFaults)
    {
        using var stop = new CancellationTokenSource();
        Application[] applications = [.. Enumerable.Range(1, Machines).Select(i => Start(world.AddMachine($"a{i}"), stop.Token))];
        // In some runs, the faults hit while the journal and the bucket of the leases are being created.
        await world.Delay(world.Random.Between(TimeSpan.Zero, 4 * Second));
        await Task.WhenAll(clusterFaults(), InflictFaults(applications, stop.Token));
        cluster.HealAll();

        var healed = world.Now;
        var live = _runs.FindAll(run => !run.Application.Process.IsDead);
        var stuck = live.Where(run => !run.Workload.HasProgressed(run.Application, healed));
        while (stuck.Any() && world.Now < healed + RecoversWithin) await world.Delay(Second);
        List<string> violations =
            [.. stuck.Select(run => $"no progress: {run.Workload.GetType().Name} at {run.Application.Name} since {healed}")];
        await stop.CancelAsync();
        await Task.WhenAll(live.Concat(_runs.Where(run => run.Task.IsFaulted)).Select(run => run.Task));
        await world.Delay(Settle);
        foreach (var workload in _workloads) violations.AddRange(await workload.Check(applications[0]));
        return violations;
    }

    private Application Start(SimulatedMachine machine, CancellationToken stopped)
    {
        var application = new Application(world, cluster, machine);
        foreach (var workload in _workloads) _runs.Add((application, workload, workload.Run(application, stopped)));
        return application;
    }

    /// <summary>The last fault may outlast the timeouts of the lease and of the journal.</summary>
    private async Task InflictFaults(Application[] applications, CancellationToken stopped)
    {
        foreach (var seconds in (int[])[2, 4, 6, 30])
        {
            await world.Delay(world.Random.Between(TimeSpan.Zero, 2 * Second));
            var victim = world.Random.Next(Machines);
            var time = world.Random.Between(seconds * Second / 3, seconds * Second);
            var machine = applications[victim].Machine;
            switch (world.Random.Next(3))
            {
                case 0:
                    await applications[victim].Pause(time);
                    break;
                case 1:
                    machine.Crash(world.Random.Chance(0.5) ? CrashKind.Reset : CrashKind.Silent);
                    await world.Delay(time / 4);
                    applications[victim] = Start(machine, stopped);
                    break;
                default:
                    await CutOff(machine, time);
                    break;
            }
        }
    }

    /// <summary>Cuts a machine off from most nodes, or drops only their replies. Other faults may heal it early.</summary>
    private async Task CutOff(SimulatedMachine machine, TimeSpan time)
    {
        var nodes = Enumerable.Range(0, cluster.Count).Where(_ => world.Random.Chance(0.8)).Select(cluster.Machine).ToList();
        if (world.Random.Chance(0.5)) world.Network.Partition([machine], nodes);
        else nodes.ForEach(node => world.Network.CutOneWay(node, [machine]));
        await world.Delay(time);
        cluster.HealAll();
    }
}
