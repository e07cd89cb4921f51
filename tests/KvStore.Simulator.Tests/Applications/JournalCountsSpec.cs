using KvStore.Simulator.Applications;
using KvStore.Simulator.Machines;

namespace KvStore.Simulator.Tests.Applications;

public sealed class JournalCountsSpec : ApplicationScript
{
    [Fact]
    public void Every_node_counts_its_events_and_strong_keys_even_after_it_has_missed_some() => Run(async app =>
    {
        var entities = Enumerable.Range(0, 12).Select(id => new Entity(app, $"id{id}")).ToList();
        await Task.WhenAll(entities.Select(entity => entity.Append("before")));
        await AssertEveryNodeHas(events: 12, within: 2 * Second);

        Cluster.Crash(0, CrashKind.Reset);
        await Task.WhenAll(entities.Take(5).Select(entity => entity.Append("after")));
        await Cluster.Start(0);

        await AssertEveryNodeHas(events: 17, within: 20 * Second);
    });

    private async Task AssertEveryNodeHas(long events, TimeSpan within)
    {
        await World.Delay(within);
        Assert.All(
            Enumerable.Range(0, Cluster.Count).Select(node => Cluster.Node(node)!),
            node => Assert.Equal((1, events, 0), (node.Keys, node.Disk.Rows.Events, node.Disk.Rows.Gaps)));
    }
}
