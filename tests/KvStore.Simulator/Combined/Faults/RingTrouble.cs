using KvStore.Core.Placement;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;

namespace KvStore.Simulator.Combined.Faults;

/// <summary>
/// Changes the ring, one change at a time. With manual membership, a <see cref="RingOperator"/> commits it.
/// </summary>
/// <param name="testbed">The cluster.</param>
/// <param name="supervisor">Starts the nodes.</param>
/// <param name="periods">Receives the faults.</param>
/// <param name="fragile">The only node that may lose data.</param>
internal sealed class RingTrouble(Testbed testbed, Supervisor supervisor, FaultPeriods periods, int fragile)
{
    private const int MaxNodes = 7, MaxAccountChanges = 4;

    private readonly RingOperator _operator = new(testbed, supervisor);
    private bool _isBusy;

    private SimulatedCluster Nodes => testbed.Nodes;

    private Ring Ring => supervisor.Ring;

    public Task Change() => Alone(() =>
    {
        var leavers = Enumerable.Range(1, testbed.Mix.Nodes - 1).Where(MayLeave).ToList();
        var joins = leavers.Count == 0 || (testbed.Mix.Nodes < MaxNodes && testbed.World.Random.Chance(0.5));
        if (joins) return Join();
        return testbed.Mix.IsAutomatic ? StayAway(testbed.Any(leavers)) : Leave(testbed.Any(leavers));
    });

    public Task LoseDisk() => Alone(async () =>
    {
        await supervisor.Hold(fragile);
        var lost = Nodes.Node(fragile)!.Settings.Id;
        using var period = periods.BeginFault(FaultKind.LostDisk, $"n{fragile + 1}");
        var incomplete = supervisor.Recorder.Incomplete(fragile);
        supervisor.Crash(fragile, CrashKind.Silent);
        Nodes.Wipe(fragile);
        await testbed.Wait(0.5, 4);
        if (!testbed.Mix.IsAutomatic)
        {
            supervisor.Retire(fragile);
            await _operator.Replace(lost, Nodes.Machine(fragile).Site);
        }
        supervisor.Release(fragile);
        await testbed.Until(() => !Ring.Contains(lost) && !Ring.IsChanging);
        supervisor.Recorder.End(incomplete);
    });

    private async Task Alone(Func<Task> change)
    {
        await testbed.Until(() => !_isBusy);
        _isBusy = true;
        await change();
        _isBusy = false;
    }

    /// <summary>Three nodes must remain, and one in each site.</summary>
    private bool MayLeave(int node)
    {
        var neighbours = Enumerable.Range(0, testbed.Mix.Nodes).Count(other => testbed.SiteOf(other) == testbed.SiteOf(node));
        return node != fragile && testbed.Mix.Nodes > 3 && neighbours > 1;
    }

    private async Task Join()
    {
        var added = await _operator.Join(testbed.SiteOf(testbed.Mix.Nodes));
        await Moves($"n{added + 1} joins");
    }

    private async Task Leave(int node)
    {
        var id = Nodes.Id(node);
        supervisor.ExpectDeparture(node);
        await _operator.Commit(
            new RingCommands.Stage(new RingChange.Leave(id)), () => Ring.Member(id)?.Status != RingMemberStatus.Valid);
        await Moves($"n{node + 1} leaves");
    }

    /// <summary>A guard may keep the node in the ring. If it is removed, it joins again under a new id.</summary>
    private async Task StayAway(int node)
    {
        await supervisor.Hold(node);
        var id = Nodes.Node(node)!.Settings.Id;
        supervisor.Crash(node, CrashKind.Silent);
        var deadline = testbed.World.Now + (2 * MembershipScenarios.RemoveAfter);
        await testbed.Until(() => Ring.Member(id)?.Status != RingMemberStatus.Valid || testbed.World.Now > deadline);
        supervisor.Release(node);
        await Moves($"n{node + 1} has been away for remove-after");
    }

    private async Task Moves(string cause)
    {
        using var period = periods.BeginFault(FaultKind.RingChange, cause);
        if (testbed.World.Random.Chance(0.5)) await ChangeAccountsMeanwhile();
        await testbed.Until(() => !Ring.IsChanging);
    }

    /// <summary>Each change raises the epochs of all partitions, which their images must outlast.</summary>
    private async Task ChangeAccountsMeanwhile()
    {
        for (var changes = 0; changes < MaxAccountChanges && Ring.Phases.Contains(MovePhase.Waiting); changes++)
        {
            await _operator.ToggleAccount();
            await testbed.Wait(0.01, 0.5);
        }
    }
}
