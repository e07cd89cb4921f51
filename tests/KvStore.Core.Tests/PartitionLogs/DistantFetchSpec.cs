using KvStore.Core.Health;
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
        var catchUp = NewCatchUp();
        foreach (var (second, source) in new[] { (0, Near), (2, Far) })
        {
            catchUp.OnAhead(Near, slot: 5);
            catchUp.OnAhead(Far, slot: 5);
            catchUp.Advance(View(0, second));
            Assert.Equal((true, source), (catchUp.IsFetching, catchUp.Source));
        }
    }

    [Fact]
    public void A_source_whose_distance_is_not_measured_yet_does_not_count_as_the_nearest()
    {
        var catchUp = NewCatchUp();
        catchUp.OnAhead(Near, slot: 5);
        catchUp.OnAhead(Far, slot: 5);
        var distances = new Distances(new() { [Near] = new(TimeSpan.FromMilliseconds(20)), [Far] = default });
        catchUp.Advance(View(0, 0) with { Distances = distances });
        Assert.Equal(Near, catchUp.Source);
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

    [Theory]
    [InlineData(0, 8)]
    [InlineData(1, 16)]
    [InlineData(2, 32)]
    public void More_logs_fetch_at_once_from_a_distant_member_and_share_the_same_bytes(int member, int fetches)
    {
        var budget = new FetchBudget(8);
        var served = new ServedFetches(limit: 8);
        var node = Ring.Members[member].Id;
        var replies = new List<LogOptions>();
        while (budget.TryTake(View(0, 0).Distances.RoundTripTo(node), out _))
            replies.Add(served.LimitsFor(node, Options, View(replies.Count, 0)));
        Assert.Equal((fetches, 8 * Options.FetchBytes), (replies.Count, fetches * replies[^1].FetchBytes));
        Assert.InRange(replies.Sum(reply => reply.FetchBytes), 0, 2 * 8 * Options.FetchBytes);
    }

    private static LogView View(int partition, int second) =>
        new(Ring, Ring.Partitions.ElementAt(partition), new(TimeSpan.FromSeconds(second), LogWorld.Epoch), 1, _ => true)
        {
            Distances = new(new() { [Near] = new(TimeSpan.FromMilliseconds(20)), [Far] = new(TimeSpan.FromMilliseconds(80)) }),
        };

    private static CatchUp NewCatchUp()
    {
        var output = new LogOutput(Self);
        var member = new LogMember(new LogState(Ring.Epoch), null, Options, output);
        var image = new ImageCopy(member, new Standings(member, Options, output), Options, output);
        return new CatchUp(member, image, new FetchBudget(1), Options, output);
    }
}
