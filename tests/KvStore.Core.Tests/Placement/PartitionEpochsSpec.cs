using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Placement;

public sealed class PartitionEpochsSpec
{
    private static readonly Ring Settled =
        RingPlanner.Create(new ClusterId(7, 7), [Member(1), Member(2), Member(3)], 64).Next();

    [Fact]
    public void A_join_affects_a_partition_only_in_the_three_epochs_that_advance_it()
    {
        var ring = Commit(new RingChange.Join(Member(4)));
        Assert.Empty(AffectedBy(ring));
        foreach (var moving in ring.Partitions.Where(one => ring.PhaseOf(one) == MovePhase.Waiting).ToList())
        {
            for (var phase = MovePhase.WriteBothReadOld; phase <= MovePhase.Done; phase++)
            {
                var before = ring.Epoch;
                var step = new Dictionary<PartitionId, MovePhase> { [moving] = phase };
                ring = PartitionEpochs.Carry(ring, RingSteps.Advance(ring, step));
                Assert.Equal(moving, Assert.Single(AffectedBy(ring)));
                Assert.Equal(before, ring.AtFence(moving, before, ring.Epoch));
            }
        }

        Assert.Empty(AffectedBy(PartitionEpochs.Carry(ring, RingSteps.Settle(ring))));
    }

    [Fact]
    public void A_new_address_affects_no_partition()
    {
        var ring = Relocated(Settled);
        var any = new PartitionId(0);
        Assert.Empty(AffectedBy(ring));
        Assert.Equal(ring.Epoch, ring.AtFence(any, Settled.Epoch, fence: ring.Epoch));
        Assert.Equal(Settled.Epoch, ring.AtFence(any, ring.Epoch, fence: Settled.Epoch));
        Assert.Equal(ring.Epoch.Next(), ring.AtFence(any, ring.Epoch.Next(), fence: ring.Epoch));
    }

    [Fact]
    public void An_unchanged_ring_a_rewind_and_a_lost_primary_affect_all_partitions()
    {
        Ring[] rings =
        [
            PartitionEpochs.Carry(Settled, Settled.Next()), PartitionEpochs.Carry(Settled, LogRewinds.ResumeAll(Settled)),
            Commit(new RingChange.Replace(Member(3).Id, Member(4))),
        ];
        Assert.All(rings, ring => Assert.Equal(ring.Partitions, AffectedBy(ring)));
    }

    [Fact]
    public void An_image_keeps_its_epoch_until_its_change_is_canceled()
    {
        var join = new RingChange.Join(Member(4)) { Level = ClusterVersion.V7 };
        var began = Commit(join, Settled.Next(level: ClusterVersion.V7));
        var waiting = began.Partitions.First(one => began.PhaseOf(one) == MovePhase.Waiting);

        var later = PartitionEpochs.Carry(began, began.Next());
        Assert.Equal(later.Epoch, later.EpochOf(waiting));
        Assert.Equal(began.Epoch, later.ImageEpochOf(waiting));

        Assert.Null(RingSteps.Cancel(later, out var canceled));
        var again = Commit(new RingChange.Join(Member(5)) { Level = ClusterVersion.V7 }, PartitionEpochs.Carry(later, canceled!));
        Assert.All(
            again.Partitions.Where(one => again.PhaseOf(one) == MovePhase.Waiting),
            one => Assert.Equal(again.Epoch, again.ImageEpochOf(one)));
    }

    private static RingMember Member(ulong number) => RingMember.Of(new NodeId(number << 56, 1), $"host-{number}:4053");

    private static Ring Relocated(Ring ring) => PartitionEpochs.Carry(ring, RingSteps.Relocate(ring, Member(1).Id, "new:4053"));

    private static Ring Commit(RingChange change) => Commit(change, Settled);

    private static Ring Commit(RingChange change, Ring ring)
    {
        RingPlanner.Plan(ring, [change], partitionBytes: null, out var plan);
        return PartitionEpochs.Carry(ring, plan!.Next);
    }

    private static IEnumerable<PartitionId> AffectedBy(Ring ring) =>
        ring.Partitions.Where(partition => ring.EpochOf(partition) == ring.Epoch);
}
