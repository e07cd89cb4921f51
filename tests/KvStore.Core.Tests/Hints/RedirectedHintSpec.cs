using KvStore.Core.Hints;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Hints;

/// <summary>
/// Tests that a write keeps two copies when a fallback passes its copy to a primary for which it was not meant. That primary may
/// be the other node that has acknowledged the write.
/// </summary>
public sealed class RedirectedHintSpec
{
    private static readonly Ring Ring = Rings.Of(5, 64);
    private static readonly PreferenceList List = Ring.PreferenceList(new PartitionId(9), 3);
    private static readonly NodeId Stranger = Ring.Members.First(member => !List.IsPrimary(member.Id)).Id;
    private readonly HintTable _table = new(new HintOptions());

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void An_overdue_copy_is_kept_until_a_second_primary_returns(int returning)
    {
        Keep(List.Primaries[2]);
        Assert.True(Delivers(Ring, List.Primaries[0]));
        Assert.Equal(1, _table.Count);
        Assert.False(Delivers(Ring, List.Primaries[0]));

        Assert.True(Delivers(Ring, List.Primaries[returning]));
        Assert.Equal(0, _table.Count);
    }

    [Fact]
    public void A_copy_for_a_former_primary_is_kept_until_two_current_ones_have_it()
    {
        Keep(Stranger);
        Assert.True(Delivers(Ring, List.Primaries[0]));
        Assert.Equal(1, _table.Count);

        Assert.True(Delivers(Ring, List.Primaries[1]));
        Assert.Equal(0, _table.Count);
    }

    [Fact]
    public void A_copy_for_a_lost_member_reaches_two_primaries_before_an_image_replaces_it()
    {
        Assert.Null(RingPlanner.Plan(Ring, [new RingChange.Remove(List.Primaries[2])], null, out var plan));
        Keep(List.Primaries[2]);
        _table.Vacate(List.Partition, TimeSpan.Zero);

        Assert.True(Delivers(plan!.Next, List.Primaries[0], TimeSpan.Zero));
        Assert.Equal(1, _table.Count);

        Assert.True(Delivers(plan.Next, List.Primaries[1], TimeSpan.Zero));
        Assert.Equal(0, _table.Count);
    }

    [Fact]
    public void One_delivery_is_enough_if_the_partition_has_one_primary()
    {
        var ring = Rings.Of(1, 64);
        var only = ring.Members[0].Id;
        Keep(Ring.Members.First(member => member.Id != only).Id);

        Assert.True(Delivers(ring, only));
        Assert.Equal(0, _table.Count);
    }

    private void Keep(NodeId primary)
    {
        var hint = new HintId(primary, List.Partition, new BucketKey(BucketName.Default, Key.Of("k")));
        Assert.True(_table.TryKeep(hint, bytes: 1, counts: true, TimeSpan.Zero, []));
    }

    /// <summary>Completes a delivery, by default after the window, if there is one while only the target is reachable.</summary>
    private bool Delivers(Ring ring, NodeId target, TimeSpan? now = null)
    {
        var effects = new List<HintEffect>();
        _table.OnTick(now ?? TimeSpan.FromDays(1), ring, node => node == target, effects);
        _table.OnGranted(target, hints: 1, bytes: 1, ring, node => node == target, effects);
        if (effects is not [.., HintEffect.Deliver sent]) return false;
        _table.OnDelivered(sent.Hint, sent.Generation, effects);
        return true;
    }
}
