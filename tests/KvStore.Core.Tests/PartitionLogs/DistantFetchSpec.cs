using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.PartitionLogs;

public sealed class DistantFetchSpec
{
    private static readonly Ring Ring = Rings.Of(3, 64);
    private static readonly NodeId Self = Ring.Members[0].Id, Near = Ring.Members[1].Id, Far = Ring.Members[2].Id;
    private static readonly LogOptions Options = new();

    [Fact]
    public void A_member_fetches_from_the_nearest_source_until_that_fails()
    {
        var output = new LogOutput(Self);
        var member = new LogMember(new LogState(Ring.Epoch), null, Options, output);
        var catchUp = new CatchUp(member, new FetchBudget(1), Options, output);
        foreach (var (second, source) in new[] { (0, Near), (2, Far) })
        {
            catchUp.OnAhead(Near, slot: 5);
            catchUp.OnAhead(Far, slot: 5);
            catchUp.Advance(View(0, second));
            Assert.Equal((true, source), (catchUp.IsFetching, catchUp.Source));
        }
    }

    [Fact]
    public void Pages_grow_only_for_a_distant_member_that_keeps_fetching_while_few_others_do()
    {
        var served = new ServedFetches(limit: 8);
        Assert.Equal((1, 1, 1, 4), (Scale(Self, 0), Scale(Self, 0), Scale(Far, 0), Scale(Far, 0)));
        for (var partition = 1; partition < 8; partition++) Scale(Far, partition);
        Assert.Equal((1, 1, 4), (Scale(Far, 0), Scale(Far, 0, second: 1), Scale(Far, 0, second: 1)));

        int Scale(NodeId node, int partition, int second = 0) =>
            served.LimitsFor(node, Options, View(partition, second)).PageBytes / Options.PageBytes;
    }

    private static LogView View(int partition, int second) =>
        new(Ring, Ring.Partitions.ElementAt(partition), new(TimeSpan.FromSeconds(second), LogWorld.Epoch), 1, _ => true)
        {
            Distances = new(new() { [Near] = new(TimeSpan.FromMilliseconds(20)), [Far] = new(TimeSpan.FromMilliseconds(80)) }),
        };
}
