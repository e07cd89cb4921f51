using KvStore.Core.Placement;
using KvStore.Simulator.Atomicity;
using KvStore.Simulator.Combined.Audits;
using KvStore.Simulator.Combined.Faults;
using KvStore.Simulator.Combined.Features;
using KvStore.Simulator.Histories;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Combined;

/// <summary>
/// Runs the features of a seed's <see cref="Mix"/> on one cluster, during its faults and again after the recovery. Each feature
/// then checks its replies, every request path must work, and the <see cref="Audit"/> reads the disks.
/// </summary>
internal sealed class CombinedSimulation
{
    /// <summary>Enough for an audit that suspends no node.</summary>
    private const long MaxSteps = 30_000_000;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>The clients rest after this time, even if a change of the ring takes longer.</summary>
    private static readonly TimeSpan MaxLoad = 35 * Second;

    /// <summary>For delayed messages to arrive, and for nodes to be considered healthy again.</summary>
    private static readonly TimeSpan Settle = 15 * Second;

    private static readonly TimeSpan MaxRun = TimeSpan.FromMinutes(8);

    private readonly World _world;
    private readonly Testbed _testbed;
    private readonly FaultPeriods _periods;
    private readonly Supervisor _supervisor;
    private readonly List<(string Name, Workload Workload)> _features = [];
    private readonly List<string> _unfinished = [];
    private readonly List<string> _violations = [];
    private string _phase = "the start";

    private CombinedSimulation(World world)
    {
        _world = world;
        _testbed = new Testbed(world, Mix.Of(world.Options.Seed));
        _periods = new FaultPeriods(world);
        _supervisor = new Supervisor(_testbed);
    }

    public static Scenario Scenario { get; } = new(
        "combined", "each seed draws its own features and faults; afterwards, the disks may hold only live data", Nodes: 0,
        (_, _) => Task.CompletedTask);

    public static SimulationResult Run(SimulationOptions drawn, bool isSound)
    {
        // The .NET client needs direct connections. Clocks are right unless a fault sets them, so that restores can be checked.
        using var world = new World(AtomicSimulation.Adjust(drawn) with
        {
            NoDirectConnectionsProbability = 0, MaxClockOffset = drawn.MaxClockOffset / 40, MaxSteps = MaxSteps,
        });
        return new CombinedSimulation(world).Run(isSound);
    }

    private SimulationResult Run(bool isSound)
    {
        try
        {
            _world.Run(async () =>
            {
                await ClusterSimulation.Bounded(_world, _testbed.Nodes, MaxRun, isSound, RunFeatures);
                if (_violations.Count > 0) return;
                await ClusterSimulation.Bounded(_world, _testbed.Nodes, 4 * Audit.MaxWait, isSound, RunAudit);
            });
            foreach (var (name, workload) in _features) Report(name, workload.CheckAfterRun());
        }
        catch (SimulationException failure)
        {
            var clients = _unfinished.Count > 0 ? $", with the clients of {string.Join("; ", _unfinished)}" : "";
            _violations.Add($"during {_phase}{clients}: {failure.Message}\n{failure.InnerException?.StackTrace}".TrimEnd());
        }
        var description = $"  mix:     {_testbed.Mix}\n{_periods}{_supervisor}";
        if (_violations.Count > 0) _violations[0] += $"\n{description}";
        _world.Options.Trace?.WriteLine($"{_testbed.Timeline.Describe()}\n{description}");
        var steps = _world.Steps + _testbed.Restored.Sum(restored => restored.Steps);
        var trace = _testbed.Restored.Aggregate(_world.TraceHash, (hash, restored) => hash ^ restored.TraceHash);
        return new SimulationResult(_world.Options, new History(), _violations, _world.Now, steps, trace)
        {
            PhysicalRestores = _testbed.Restored.Count,
            KeyImages = _testbed.Nodes.ImagesReceived(ImageKind.Keys),
            RowImages = _testbed.Nodes.ImagesReceived(ImageKind.Rows),
            Operations = _periods.Requests,
            Meetings = [.. _periods.Meetings(_testbed.Mix.ClusterFeatures)],
        };
    }

    private async Task RunFeatures()
    {
        await _testbed.Start();
        _features.AddRange(_testbed.Mix.Features.Select(feature => (feature.Name, feature.Create(_testbed))));
        await ForEachFeature(workload => workload.Start());

        Enter("the faults");
        _testbed.IsDisturbed = true;
        var verdicts = new VerdictWatch(_testbed);
        var watching = verdicts.Run();
        var faults = new FaultSchedule(_testbed, _supervisor, _periods).Run();
        var loadEnd = Task.WhenAny(faults, _world.Delay(MaxLoad));
        var load = ForEachFeature(workload => workload.Run(loadEnd));
        await faults;

        Enter("the recovery");
        await _supervisor.UntilRecovered();
        await Task.WhenAll(load, _world.Delay(Settle));
        verdicts.Stop();
        await watching;
        Report("verdict", verdicts.Violations);
        _testbed.IsDisturbed = false;
        _testbed.Redis.HealthySince = _world.Now;

        Enter("the load after the recovery");
        var healthyEnd = _world.Delay(Second);
        await ForEachFeature(workload => workload.RunAgain(healthyEnd));

        // Connections that are late by seconds are a fault too, and could make a new client's first request time out.
        _world.Network.DelaysConnections = false;

        Enter("the checks");
        await Task.WhenAll(_features.Select(async feature => Report(feature.Name, await feature.Workload.Check())));
        Report("request paths", await new RequestPaths(_testbed).Check());
        Report("nodes", _supervisor.Check());
    }

    private async Task RunAudit()
    {
        Enter("the audit");
        _testbed.StopClients();
        _supervisor.Stop();
        Report("audit", await new Audit(_testbed).Run());
        Enter("the restores");
        await ForEachFeature(workload => workload.AfterAudit());
    }

    private void Enter(string phase)
    {
        _phase = phase;
        _testbed.Timeline.Note($"{phase} from step {_world.Steps}");
    }

    private Task ForEachFeature(Func<Workload, Task> work) => Task.WhenAll(_features.Select(async feature =>
    {
        _unfinished.Add(feature.Name);
        await RequestObserver.Run(() => _periods.BeginRequest(feature.Name), () => work(feature.Workload));
        _unfinished.Remove(feature.Name);
    }));

    private void Report(string subject, IEnumerable<string> violations) =>
        _violations.AddRange(violations.Select(violation => $"{subject}: {violation}"));
}
