using KvStore.Backups.Restore;
using KvStore.Core.Placement;
using KvStore.Simulator.Combined.Audits;
using KvStore.Simulator.Combined.Faults;
using KvStore.Simulator.Restoring;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Combined.PhysicalRestores;

/// <summary>
/// Starts a new cluster from one moment of a backup, and checks it as a user would. It has a world of its own, which begins after
/// the original's has ended, so it changes no step of the original.
/// </summary>
internal sealed class RestoredCluster
{
    private static readonly TimeSpan MaxRun = TimeSpan.FromMinutes(8);

    /// <summary>For the transactions that the cut has interrupted to end, and for indexes to catch up.</summary>
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(15);

    private readonly Original _original;
    private readonly DateTimeOffset _moment;
    private readonly PhysicalSurvey _survey;
    private readonly Testbed _testbed;
    private readonly Supervisor _supervisor;
    private readonly List<string> _violations = [];

    private RestoredCluster(World world, Original original, DateTimeOffset moment, PhysicalSurvey survey)
    {
        _original = original;
        _moment = moment;
        _survey = survey;

        // Each node thus gets the former address of another. The first is the operator's, so it must stay in the ring.
        world.AddMachine("unused");
        _testbed = original.Testbed.ForRestore(world, [.. survey.Members.OrderBy(IsLeaving)]);
        _supervisor = new Supervisor(_testbed);
    }

    private World World => _testbed.World;

    private SimulatedCluster Nodes => _testbed.Nodes;

    /// <summary>Returns the violations.</summary>
    public static List<string> Check(Original original, DateTimeOffset moment, SimulationRandom random)
    {
        var before = original.Testbed.World;
        var age = random.Chance(0.5) ? TimeSpan.FromMinutes(1) : TimeSpan.FromDays(3);
        var start = before.Now + original.Testbed.ClockLead + age;
        using var world = new World(
            before.Options with { Seed = random.NextUInt64(), Start = start, ReplayLine = before.Options.Replay });
        RestoredCluster? restored = null;
        List<string> failures = [];
        try
        {
            world.Run(async () =>
            {
                // The survey uses the thread pool, whose work runs only after a step.
                await world.Delay(TimeSpan.Zero);
                restored = new RestoredCluster(world, original, moment, await RestorePlanning.Survey(original, moment, random));
                await restored.Run();
            });
        }
        catch (SimulationException failure)
        {
            failures.Add($"{failure.Message}\n{failure.InnerException?.StackTrace}".TrimEnd());
        }
        var description = $"  restored: {moment:mm:ss.fff}, {age} later{restored}";
        world.Options.Trace?.WriteLine(description);
        List<string> violations = [.. (restored?._violations ?? []).Concat(failures).Select(one => $"physical restore: {one}")];
        if (violations.Count > 0) violations[0] += $"\n{description}";
        return violations;
    }

    public override string ToString() =>
        $", {_survey.Copies.Count} of {_survey.Saved.Members.Length} members{(_survey.Saved.IsChanging ? ", changing" : "")}\n"
        + $"{_testbed.Timeline.Describe()}{_supervisor}";

    private static bool IsLeaving(RingMember member) => member.Status is not (RingMemberStatus.Valid or RingMemberStatus.Joining);

    private async Task Run()
    {
        await Phase("the disks", MaxRun, RestoreDisks);
        await Phase("the start", MaxRun, StartAndUse);
        await Phase("the audit", 4 * Audit.MaxWait, RunAudit);
    }

    /// <summary>Runs a phase, unless an earlier one has found a violation.</summary>
    private async Task Phase(string name, TimeSpan longest, Func<Task> run)
    {
        if (_violations.Count > 0) return;
        _testbed.Timeline.Note($"{name} from step {World.Steps}");
        await ClusterSimulation.Bounded(World, Nodes, longest, isSound: true, run);
    }

    private async Task RestoreDisks()
    {
        var plan = RestorePlanning.PlanFor(Nodes, _survey, World.Random);
        for (var node = 0; node < Nodes.Count; node++)
            _violations.AddRange(await new DiskRestore(_testbed, _original.Backup, plan, node).Run());
    }

    private async Task StartAndUse()
    {
        var starting = Start();

        // No number may repeat even in the first requests.
        var issuing = IssuedNumbers.By(_testbed);
        await starting;
        var issued = await issuing;
        await World.Delay(Settle);
        World.Network.DelaysConnections = false;

        _testbed.Timeline.Note($"the checks from step {World.Steps}");
        await CheckCut(new BookReader(_testbed, _original));
        _violations.AddRange(_original.Issued.RepeatedIn(issued));
        _violations.AddRange(await _original.Issued.CheckContexts(new PatientClient(_testbed), issued));
        _violations.AddRange(await new RequestPaths(_testbed).Check());
        _violations.AddRange(_supervisor.Check());
    }

    /// <summary>Starts the nodes, replaces the members without a copy, and waits until all copies are intact.</summary>
    private async Task Start()
    {
        var saved = _survey.Saved;
        foreach (var node in Enumerable.Range(0, Nodes.Count))
        {
            if (!_testbed.Mix.IsAutomatic && IsLeaving(saved.Member(Nodes.Id(node))!)) _supervisor.ExpectDeparture(node);
        }
        var supervising = _supervisor.Run();

        // Restores do not end at the same time.
        var late = Nodes.Machine(World.Random.Next(Nodes.Count));
        late.Pause();
        await _testbed.Wait(0, 8);
        late.Resume();

        await _testbed.Until(() => Nodes.Ring(0) is not null);
        foreach (var lost in saved.Members.Except(_survey.Members).Where(member => !saved.IsLost(member.Id)))
            await Replace(lost);
        await await Task.WhenAny(_supervisor.UntilRecovered(), supervising);
    }

    private async Task Replace(RingMember lost)
    {
        _testbed.Timeline.Note($"node {lost.Id.Short()} is replaced");
        var ringOperator = new RingOperator(_testbed, _supervisor);
        if (_testbed.Mix.IsAutomatic) _supervisor.Add(lost.Rack);
        else if (!_supervisor.Ring.IsChanging && _supervisor.Ring.Contains(lost.Id))
            await ringOperator.Replace(lost.Id, lost.Rack);
        else
        {
            // During a change of the ring, a lost node can only be removed. One that was leaving may be gone already.
            await ringOperator.Remove(lost.Id);
            await ringOperator.Join(lost.Rack);
        }
    }

    private async Task RunAudit()
    {
        _testbed.StopClients();
        _supervisor.Stop();
        _violations.AddRange(await new Audit(_testbed).Run());

        // Repair and reaping must have changed nothing that the cut promises.
        var reader = new BookReader(_testbed, _original);
        await CheckCut(reader);
        _violations.AddRange(await reader.CheckListings());
    }

    private async Task CheckCut(BookReader reader) =>
        _violations.AddRange(RestoreChecker.Compare(await reader.Read(), _original.History, _moment));
}
