using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Placement;

public sealed class EpochHistorySpec
{
    [Fact]
    public void An_epoch_affects_only_the_partitions_that_it_advances_unless_it_was_skipped()
    {
        var settled = RingPlanner.Create(new ClusterId(7, 7), [RingMember.Of(new NodeId(1UL << 56, 1), "host-1:4053")], 64);
        var joining = RingMember.Of(new NodeId(2UL << 56, 1), "host-2:4053") with { Status = RingMemberStatus.Joining };
        RingPlanner.Plan(settled, [new RingChange.Join(joining)], partitionBytes: null, out var plan);
        var (first, moving, other) = (plan!.Next, new PartitionId(0), new PartitionId(1));
        var second = RingSteps.Advance(first, new Dictionary<PartitionId, MovePhase> { [moving] = MovePhase.WriteBothReadOld });
        var third = RingSteps.Advance(second, new Dictionary<PartitionId, MovePhase> { [moving] = MovePhase.WriteBothReadNew });

        var history = Of(settled, first, second, third);
        Assert.True(history.AreEquivalent(other, first.Epoch, third.Epoch));
        Assert.False(history.AreEquivalent(moving, second.Epoch, third.Epoch));
        Assert.False(history.AreEquivalent(other, settled.Epoch, third.Epoch));
        Assert.False(history.AreEquivalent(other, first.Epoch, third.Epoch.Next()));
        Assert.False(Of(first, third).AreEquivalent(other, first.Epoch, third.Epoch));
    }

    private static EpochHistory Of(params Ring[] rings) =>
        rings.Aggregate(default(EpochHistory), (earlier, ring) => new EpochHistory(earlier, ring))!;
}
