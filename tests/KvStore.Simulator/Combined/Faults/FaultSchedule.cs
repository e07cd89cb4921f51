using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;

namespace KvStore.Simulator.Combined.Faults;

/// <summary>
/// Injects the faults of a <see cref="Mix"/>. Each kind has its own random times, so different kinds overlap. The faults stay
/// within what the store promises to survive: only one node loses data, and only one has a wrong clock.
/// </summary>
internal sealed class FaultSchedule(Testbed testbed, Supervisor supervisor, FaultPeriods periods)
{
    private static readonly TimeSpan[] ClockErrors = [TimeSpan.FromSeconds(5), TimeSpan.FromMinutes(2), TimeSpan.FromHours(1)];

    /// <summary>A disk that is only reported as full is left out, because <see cref="DiskTrouble"/> fills one.</summary>
    private static readonly Sickness[] Sicknesses = [.. Sickness.All.Where(sickness => sickness.Name != "full disk")];

    private readonly Ballast _ballast = new(testbed);

    /// <summary>The first node is the seed of those that join by hand, so it stays.</summary>
    private readonly int _fragile = 1 + testbed.World.Random.Next(testbed.Mix.Nodes - 1);

    private readonly int _wrongClock = testbed.World.Random.Next(testbed.Mix.Nodes);
    private bool _isNetworkTaken;

    private SimulatedCluster Nodes => testbed.Nodes;

    private FaultRecorder Recorder => supervisor.Recorder;

    /// <summary>Completes when all faults have ended.</summary>
    public async Task Run()
    {
        var supervising = supervisor.Run();
        var disks = new DiskTrouble(testbed, supervisor, periods);
        var ring = new RingTrouble(testbed, supervisor, periods, _fragile);
        var faults = Task.WhenAll(testbed.Mix.Faults.Select(kind => kind switch
        {
            FaultKind.Restart => Repeat(Restart),
            FaultKind.Kill => Repeat(Kill),
            FaultKind.Power => Repeat(CutPower),
            FaultKind.Partition => Repeat(() => WithNetwork(Partition)),
            FaultKind.Sickness => Repeat(() => WithNetwork(Sicken)),
            FaultKind.RingChange => Once(() => ChangeRing(ring, disks)),
            FaultKind.LostDisk => Once(ring.LoseDisk),
            FaultKind.WrongClock => Once(SetClock),
            FaultKind.Damage => Once(() => disks.Damage(_fragile)),
            _ => Once(disks.Fill),
        }));
        var watching = new MoveWatch(testbed, supervisor, periods, disks).Run(faults);
        await await Task.WhenAny(faults, supervising, watching);
        if (disks.Violations.Count > 0) throw testbed.World.Failed(string.Join("; ", disks.Violations));
    }

    private static string Names(IEnumerable<int> nodes) => string.Join(' ', nodes.Select(node => $"n{node + 1}"));

    /// <summary>In most seeds with a full disk, the change begins while it is full.</summary>
    private async Task ChangeRing(RingTrouble ring, DiskTrouble disks)
    {
        var awaitsFullDisk = testbed.Mix.ChangesRingOnFullDisk && testbed.World.Random.Chance(0.75);
        if (awaitsFullDisk) await testbed.Until(() => disks.HasFilled);
        await ring.Change();
    }

    private async Task Once(Func<Task> fault)
    {
        await testbed.Wait(0.5, 6);
        await fault();
    }

    private async Task Repeat(Func<Task> fault)
    {
        for (var rounds = 1 + testbed.World.Random.Next(2); rounds > 0; rounds--)
        {
            await testbed.Wait(0.5, 4);
            await fault();
        }
    }

    /// <summary>A network fault ends by healing all links, so only one runs at a time.</summary>
    private async Task WithNetwork(Func<Task> fault)
    {
        await testbed.Until(() => !_isNetworkTaken);
        _isNetworkTaken = true;
        await fault();
        _isNetworkTaken = false;
    }

    private async Task Restart()
    {
        var node = await supervisor.Hold();
        using var period = periods.BeginFault(FaultKind.Restart, Names([node]));
        var stopping = Nodes.Stop(node);
        Recorder.OnDown(node);
        await stopping;
        _ = _ballast.Write(valueBytes: 64);
        await Return(node);
    }

    private async Task Kill()
    {
        var node = await supervisor.Hold();
        using var period = periods.BeginFault(FaultKind.Kill, Names([node]));
        supervisor.Crash(node, CrashKind.Reset);
        await Return(node);
    }

    private async Task CutPower()
    {
        var first = await supervisor.Hold();
        int[] nodes = testbed.World.Random.Chance(0.3) ? [first, .. supervisor.HoldAllFree()] : [first];
        using var period = periods.BeginFault(FaultKind.Power, Names(nodes));
        foreach (var node in nodes) supervisor.Crash(node, CrashKind.Silent);
        await Task.WhenAll(nodes.Select(Return));
    }

    /// <summary>The fault lasts until the node has received its first hints.</summary>
    private async Task Return(int node)
    {
        await testbed.Wait(0.2, 5);
        supervisor.Release(node);
        await supervisor.UntilBack(node);
        await testbed.Wait(1, 1);
    }

    private async Task Partition()
    {
        var random = testbed.World.Random;
        var all = Enumerable.Range(0, Nodes.Count).ToList();
        var site = testbed.SiteOf(random.Next(Nodes.Count));
        int[] side = testbed.Mix.HasSites && random.Chance(0.6)
            ? [.. all.Where(node => Nodes.Machine(node).Site == site)]
            : [.. all.OrderBy(_ => random.NextUInt64()).Take(1 + random.Next(Nodes.Count / 2))];
        using var period = periods.BeginFault(FaultKind.Partition, Names(side));
        var split = Recorder.Split(side);
        Nodes.Split(side);
        if (testbed.Mix.IsAutomatic && random.Chance(0.3)) await testbed.World.Delay(MembershipScenarios.RemoveAfter);
        await testbed.Wait(0.5, 8);
        // Otherwise the delayed messages arrive.
        if (random.Chance(0.3)) BreakConnections();
        Nodes.HealAll();
        Recorder.End(split);
    }

    /// <summary>A node may learn only later that a connection has broken.</summary>
    private void BreakConnections()
    {
        var options = testbed.World.Options;
        var lateness = options.LingerProbability > 0 ? options.MaxLateness : TimeSpan.Zero;
        for (var node = 0; node < Nodes.Count; node++) Recorder.End(Recorder.Disturb(node), lateness + (40 * options.MeanDelay));
        Nodes.BreakConnections();
    }

    private async Task Sicken()
    {
        var node = await supervisor.Hold();
        var sickness = testbed.Any(Sicknesses);
        using var period = periods.BeginFault(FaultKind.Sickness, $"{Names([node])} {sickness.Name}");
        var time = TimeSpan.FromSeconds(0.3 + (4 * testbed.World.Random.NextDouble()));
        // A disk that is merely slow excuses nothing. One that hangs does so until its last operation has ended.
        var hangs = sickness.Name.StartsWith("hanging", StringComparison.Ordinal);
        var fault = hangs ? Recorder.Unusable(node) : sickness.Name == "slow syncs" ? null : Recorder.Disturb(node);
        await sickness.Inflict(testbed.World, Nodes, node, time);
        if (fault is not null) Recorder.End(fault, after: hangs ? time : TimeSpan.Zero);
        supervisor.Release(node);
    }

    private async Task SetClock()
    {
        var error = testbed.Any(ClockErrors) * (testbed.World.Random.Chance(0.5) ? 1 : -1);
        using var period = periods.BeginFault(FaultKind.WrongClock, $"{Names([_wrongClock])} by {error}");
        if (error > testbed.ClockLead) testbed.ClockLead = error;
        testbed.Faults.ClockSkew = error.Duration() + (2 * testbed.World.Options.MaxClockOffset) + TimeSpan.FromSeconds(0.1);
        Nodes.Machine(_wrongClock).ClockOffset += error;
        await testbed.Wait(3, 10);
        Nodes.Machine(_wrongClock).ClockOffset -= error;
    }
}
