using System.Diagnostics;

namespace KvStore.Cli.Demo;

/// <summary>
/// Polls the demo's nodes until they are in an expected state, and fails if they do not reach it. Owned by
/// <see cref="DemoSteps"/>; not thread-safe.
/// <para>Invariant: it sends no request that changes a replica, and so no read, which could repair one.</para>
/// </summary>
internal sealed class DemoObserver(DemoCluster cluster, CancellationToken cancelled)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Waits until the node's replica has exactly these values, and returns it.</summary>
    public Task<DemoCopy> UntilHolds(DemoNode node, string key, IReadOnlyList<string> values) => Until(
        () => node.Inspect(key, cancelled),
        replica => replica.Holds(values),
        replica => $"{node} has {replica} instead of {string.Join(" and ", values)}");

    /// <summary>Waits until each of these nodes reaches all the others, and no further node.</summary>
    public async Task UntilConnected(params IReadOnlyList<DemoNode> group)
    {
        var expected = group.Select(node => node.Id).ToHashSet();
        foreach (var node in group)
        {
            await Until(
                () => node.ReachableMembers(cancelled),
                reachable => expected.SetEquals(reachable),
                reachable => $"{node} reaches {reachable.Count} nodes instead of exactly {string.Join(", ", group)}");
        }
    }

    /// <summary>Waits until there is a hint for the target. Returns the nodes that have any, each with their number.</summary>
    public Task<List<(DemoNode Holder, int Hints)>> UntilHinted(DemoNode target) =>
        Until(() => HintsFor(target), holders => holders.Count > 0, _ => $"no node has a hint for {target}");

    public Task UntilHintsAreDelivered(DemoNode target) =>
        Until(() => HintsFor(target), holders => holders.Count == 0, _ => $"a hint for {target} is still undelivered");

    /// <summary>Returns the sum of the running nodes' counts.</summary>
    public async Task<RepairCounts> CountRepairs()
    {
        var counts = await Task.WhenAll(cluster.LiveNodes.Select(node => node.CountRepairs(cancelled)));
        return counts.Aggregate((sum, next) => sum.Plus(next));
    }

    private async Task<List<(DemoNode Holder, int Hints)>> HintsFor(DemoNode target)
    {
        var holders = new List<(DemoNode Holder, int Hints)>();
        foreach (var node in cluster.LiveNodes)
        {
            var hints = await node.HintsFor(target, cancelled);
            if (hints > 0) holders.Add((node, hints));
        }
        return holders;
    }

    private async Task<T> Until<T>(Func<Task<T>> observe, Func<T, bool> isExpected, Func<T, string> describeFailure)
    {
        var waited = Stopwatch.StartNew();
        while (true)
        {
            cluster.RequireRunning();
            var state = await observe();
            if (isExpected(state)) return state;
            if (waited.Elapsed > Timeout)
                throw new CliException(ExitCode.Failed, $"after {Timeout.TotalSeconds} s, {describeFailure(state)}.");
            await Task.Delay(PollInterval, cancelled);
        }
    }
}

/// <summary>How often each of the three mechanisms has updated a stale replica.</summary>
internal readonly record struct RepairCounts(long HintsDelivered, int ReadRepairs, long AntiEntropyKeys)
{
    public bool AreOnlyHints => HintsDelivered > 0 && ReadRepairs == 0 && AntiEntropyKeys == 0;

    public RepairCounts Plus(RepairCounts other) => new(
        HintsDelivered + other.HintsDelivered, ReadRepairs + other.ReadRepairs, AntiEntropyKeys + other.AntiEntropyKeys);

    public RepairCounts Since(RepairCounts earlier) => new(
        HintsDelivered - earlier.HintsDelivered, ReadRepairs - earlier.ReadRepairs, AntiEntropyKeys - earlier.AntiEntropyKeys);

    public override string ToString() =>
        $"Hints delivered: {HintsDelivered}. Read repairs: {ReadRepairs}. Anti-entropy repairs: {AntiEntropyKeys}.";
}
