using Akka.Actor;
using KvStore.Core.Placement;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;

namespace KvStore.Simulator.Combined.Faults;

/// <summary>
/// Changes the ring, one change at a time. With manual membership it acts as an operator at the first node, who repeats a
/// command until it has worked, and never accepts a risk.
/// </summary>
/// <param name="testbed">The cluster.</param>
/// <param name="supervisor">Starts the nodes.</param>
/// <param name="periods">Receives the faults.</param>
/// <param name="fragile">The only node that may lose data.</param>
internal sealed class RingTrouble(Testbed testbed, Supervisor supervisor, FaultPeriods periods, int fragile)
{
    private const int MaxNodes = 7;

    private static readonly TimeSpan MaxReplyWait = TimeSpan.FromSeconds(10);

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
            var added = supervisor.Add(Nodes.Machine(fragile).Site);
            await Commit(new RingCommands.StageReplace(lost, Nodes.Id(added)), () => Ring.Contains(Nodes.Id(added)));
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
        var added = supervisor.Add(testbed.SiteOf(testbed.Mix.Nodes));
        if (!testbed.Mix.IsAutomatic) await Commit(stage: null, () => Ring.Contains(Nodes.Id(added)));
        await supervisor.UntilBack(added);
        await Moves($"n{added + 1} joins");
    }

    private async Task Leave(int node)
    {
        var id = Nodes.Id(node);
        supervisor.ExpectDeparture(node);
        await Commit(new RingCommands.Stage(new RingChange.Leave(id)), () => Ring.Member(id)?.Status != RingMemberStatus.Valid);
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
        await testbed.Until(() => !Ring.IsChanging);
    }

    /// <summary>Staged changes are lost when the node restarts, so every attempt stages its change again.</summary>
    private async Task Commit(object? stage, Func<bool> isCommitted)
    {
        while (!isCommitted())
        {
            if (stage is not null) await Ask(stage);
            // A replacement first asks to join, and must not be committed as a join.
            var status = await Ask(RingCommands.GetStatus.Instance) as RingCommands.RingStatus;
            if (status?.Staged.Any(change => stage is null || change is not RingChange.Join) == true)
            {
                await Ask(RingCommands.Plan.Instance);
                await Ask(new RingCommands.Commit(AcceptRisk: false));
            }
            await testbed.Wait(0.2, 0.5);
        }
    }

    /// <summary>Returns null if the node is down, or crashes before it replies.</summary>
    private async Task<object?> Ask(object command)
    {
        if (Nodes.Ring(0) is null) return null;
        var reply = Nodes.Node(0)!.RingOwner.Ask(command, Timeout.InfiniteTimeSpan);
        await Task.WhenAny(reply, testbed.World.Delay(MaxReplyWait));
        if (!reply.IsCompleted) return null;
        if (await reply is RingCommands.Answered { Outcome: not RingCommands.Outcome.Done } refusal)
            supervisor.LastRefusal = $"{command}: {refusal.Message}";
        return await reply;
    }
}
