using KvStore.Core.Transactions;
using KvStore.Simulator.Objects;

namespace KvStore.Simulator.Combined.Audits;

/// <summary>
/// Leaves a recovered cluster alone, and reads its engines. By their own timers, the nodes must remove everything but live data,
/// and their replicas must agree. Nothing here triggers an exchange, a reap or a sweep.
/// </summary>
internal sealed class Audit(Testbed testbed)
{
    /// <summary>
    /// An expired collection needs two exchanges and two passes of the reaper, each due after at most 12.5 minutes.
    /// </summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(60);

    /// <summary>No earlier look can succeed, because tombstones and decisions are kept for ten minutes.</summary>
    private static readonly TimeSpan MinWait = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan LookEvery = TimeSpan.FromMinutes(2);

    /// <summary>Longer than any short time to live. A value that expires later counts as live.</summary>
    private static readonly TimeSpan ExpiresWithin = TimeSpan.FromMinutes(1);

    /// <summary>An exchange that spans a suspension must not reach its timeout of 30 seconds.</summary>
    private static readonly TimeSpan Suspended = TimeSpan.FromSeconds(26), Running = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Heartbeats are most of an idle cluster's steps. Most seeds therefore suspend all nodes together for most of the time,
    /// while their clocks and timers go on. The others show that nothing depends on being suspended.
    /// </summary>
    private readonly bool _suspends = testbed.World.Fork("audit").Chance(0.99);

    private SimulatedCluster Nodes => testbed.Nodes;

    public async Task<IEnumerable<string>> Run()
    {
        var before = new LiveKeys(Nodes);
        var expiredBy = (testbed.Now + ExpiresWithin).ToUnixTimeMilliseconds();
        var deadline = testbed.World.Now + MaxWait + testbed.ClockLead;
        await Idle(MinWait);
        while (Findings(expiredBy).Any() && testbed.World.Now < deadline) await Idle(LookEvery);
        string[] findings = [.. Summary(Findings(expiredBy))];
        if (findings.Length > 0) findings[0] += $"; {await Outlook(expiredBy)}";
        return
        [
            .. findings,
            .. new LiveKeys(Nodes).ChangesSince(before, testbed.Now.ToUnixTimeMilliseconds()),
            .. await LogCheck.Check(testbed.World, Nodes),
            .. DerivedRecordsCheck.Check(Nodes),
            .. await ReportedCounts.Check(Nodes),
            .. ReportedCounts.FalseAlarms(Nodes),
        ];
    }

    /// <summary>Returns the first finding of each kind. Its kind is the text before the first colon.</summary>
    private static IEnumerable<string> Summary(IEnumerable<string> findings) =>
        findings.GroupBy(finding => finding.Split(':')[0]).Select(kind => $"{kind.First()} ({kind.Count()} such)");

    /// <summary>The audit has already failed. This tells a cleanup that is too slow from one that is stuck.</summary>
    private async Task<string> Outlook(long expiredBy)
    {
        for (var late = LookEvery; late <= MaxWait; late += LookEvery)
        {
            await Idle(LookEvery);
            if (!Findings(expiredBy).Any()) return $"clean {late.TotalMinutes} minutes later";
        }
        return "not clean an hour later either";
    }

    private IEnumerable<string> Findings(long expiredBy)
    {
        if (testbed.Serving.Length != Nodes.Ring(testbed.Serving[0])!.Members.Length) yield return $"down: {Nodes.Waits}";
        foreach (var index in testbed.Serving)
        {
            var node = Nodes.Node(index)!;
            foreach (var garbage in Garbage.In(node, expiredBy).Concat(LogGarbage.In(node, expiredBy)))
                yield return $"left behind, {garbage} at n{index + 1}";
        }
        foreach (var difference in StoredObjects.Look(Nodes, bucket => bucket != TransactionKeys.Bucket)) yield return difference;
    }

    private async Task Idle(TimeSpan time)
    {
        var world = testbed.World;
        var machines = Array.ConvertAll(testbed.Serving, Nodes.Machine);
        for (var end = world.Now + time; world.Now < end; await world.Delay(Running))
        {
            if (_suspends) Array.ForEach(machines, machine => machine.Pause());
            await world.Delay(Suspended);
            Array.ForEach(machines, machine => machine.Resume());
        }
    }
}
