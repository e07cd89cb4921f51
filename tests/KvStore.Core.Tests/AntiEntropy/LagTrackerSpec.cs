using KvStore.Core.AntiEntropy;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.AntiEntropy;

public sealed class LagTrackerSpec
{
    private static readonly Ring Ring = Rings.Of(3, 64);
    private static readonly NodeId Self = Ring.Members[0].Id;
    private static readonly ExchangePair WithB = new(new PartitionId(0), Ring.Members[1].Id);
    private static readonly ExchangePair WithC = new(new PartitionId(0), Ring.Members[2].Id);

    private readonly LagTracker _tracker = new();

    public LagTrackerSpec() => _tracker.OnPairs([WithB, WithC]);

    private CopyLag Lag => _tracker.Describe(Ring, Self);

    [Fact]
    public void Only_a_complete_exchange_that_began_after_the_mark_ends_the_lag()
    {
        _tracker.OnBegun(WithB);
        _tracker.MarkBehind(WithB);
        _tracker.OnEnded(WithB, complete: true);
        Exchange(WithB, complete: false);
        Assert.Equal(WithB.Peer, Assert.Single(Lag.Behind));

        Exchange(WithB, complete: true);
        Assert.True(Lag.IsNone);
    }

    [Fact]
    public void A_copy_that_was_compared_with_one_primary_does_not_wait_for_an_absent_one()
    {
        _tracker.MarkUncompared(WithB);
        _tracker.MarkUncompared(WithC);
        _tracker.OnAvailability(_ => false);
        Assert.True(CopyReport.Has(Lag.Uncompared, WithB.Partition));

        Exchange(WithB, complete: true);
        _tracker.OnAvailability(peer => peer != WithC.Peer);
        _tracker.OnAvailability(_ => true);

        Assert.True(Lag.Uncompared.IsZero);
        Assert.Equal(WithC.Peer, Assert.Single(Lag.Behind));
    }

    [Fact]
    public void A_mark_for_a_former_primary_applies_to_all_present_ones()
    {
        _tracker.MarkBehind(WithB with { Peer = Rings.Node(9) });

        Assert.Equal(2, Lag.Behind.Length);
    }

    [Fact]
    public void A_comparison_after_a_move_is_reported_only_when_the_ring_change_has_ended()
    {
        Assert.Null(RingPlanner.Plan(Ring, [new RingChange.Join(Rings.Member(4))], partitionBytes: null, out var plan));
        _tracker.MarkMoved(WithB);

        Assert.True(_tracker.IsLagging(WithB));
        Assert.True(_tracker.Describe(plan!.Next, Self).IsNone);
        Assert.False(Lag.IsNone);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void What_the_last_primary_has_brought_is_passed_on_to_the_first_once(bool completesAtOnce)
    {
        _tracker.MarkUncompared(WithB.Partition);
        Exchange(WithB, complete: true);
        Exchange(WithC, completesAtOnce, mayHaveReceived: true);
        if (!completesAtOnce) Exchange(WithC, complete: true);
        Assert.True(_tracker.IsLagging(WithB));

        Exchange(WithB, complete: true, mayHaveReceived: true);
        Assert.True(Lag.IsNone);
    }

    private void Exchange(ExchangePair pair, bool complete, bool mayHaveReceived = false)
    {
        _tracker.OnBegun(pair);
        _tracker.OnEnded(pair, complete, mayHaveReceived);
    }
}
