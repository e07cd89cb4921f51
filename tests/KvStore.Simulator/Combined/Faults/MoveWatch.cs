using KvStore.Core.Placement;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Combined.Faults;

/// <summary>
/// Bounds the duration of ring changes. Only the time counts in which all members run and no fault excuses a wait.
/// </summary>
internal sealed class MoveWatch(Testbed testbed, Supervisor supervisor, FaultPeriods periods, DiskTrouble disks)
{
    /// <summary>Below the timeout of an exchange, which no move may wait for.</summary>
    private static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private static readonly FaultKind[] Excuses =
        [FaultKind.Restart, FaultKind.Kill, FaultKind.Power, FaultKind.Partition, FaultKind.Sickness, FaultKind.Damage];

    /// <summary>Watches until the faults have ended. Fails if a change is too slow.</summary>
    public async Task Run(Task faults)
    {
        while (!faults.IsCompleted)
        {
            if (supervisor.Ring.IsChanging) await WatchChange();
            await testbed.World.Delay(Interval);
        }
    }

    private async Task WatchChange()
    {
        var duration = TimeSpan.Zero;
        var stall = TimeSpan.Zero;
        var longestStall = TimeSpan.Zero;
        while (supervisor.Ring is { IsChanging: true } before)
        {
            await testbed.World.Delay(Interval);
            var isExcused = IsExcused(supervisor.Ring);
            var hasAdvanced = !supervisor.Ring.Phases.SequenceEqual(before.Phases);
            if (!isExcused) duration += Interval;
            stall = isExcused || hasAdvanced ? TimeSpan.Zero : stall + Interval;
            if (stall > longestStall) longestStall = stall;
            if (stall > MaxStall) throw Failure($"no partition has advanced for {MaxStall.TotalSeconds} s");
            if (duration > MaxDuration) throw Failure($"a ring change has taken more than {MaxDuration.TotalSeconds} s");
        }
        testbed.Timeline.Note($"a ring change took {duration.TotalSeconds} s, and stalled for {longestStall.TotalSeconds} s");
    }

    private bool IsExcused(Ring ring)
    {
        var running = testbed.Serving.Select(node => testbed.Nodes.Node(node)!.Settings.Id).ToHashSet();
        var isMemberDown = ring.Members.Any(member => !ring.IsLost(member.Id) && !running.Contains(member.Id));
        return isMemberDown || Excuses.Any(periods.IsActive) || disks.BlocksChange;
    }

    private SimulationException Failure(string what)
    {
        var ring = supervisor.Ring;
        var phases = ring.Phases.CountBy(phase => phase).Select(count => $"{count.Value} {count.Key}");
        return testbed.World.Failed($"{what} without a fault: {string.Join(", ", phases)} at {testbed.World.Now}");
    }
}
