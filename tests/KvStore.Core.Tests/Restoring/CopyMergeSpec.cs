using FsCheck;
using FsCheck.Fluent;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.Restoring;
using KvStore.Core.Tests.Causality;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Restoring;

/// <summary>A, B and C are the partition's primaries.</summary>
public sealed class CopyMergeSpec
{
    private const long Now = 1_000_000;

    private static readonly ReplicaMeta Primary = ReplicaMeta.New with { Fence = RingEpoch.First };
    private static readonly ReplicaMeta SawFive = Primary with { Watermarks = VersionVector.Of(Dot(B, 5)) };

    private readonly Dictionary<NodeId, PartitionCopy> _copies = new[] { A, B, C, D }.ToDictionary(
        node => node,
        node => new PartitionCopy(node, node == D ? ReplicaMeta.StandIn : Primary, new Lazy<ulong>(5)));

    private BucketDefinition _bucket = BucketDefinition.Default(3);
    private PreferenceList _preferenceList = Settled();

    private CopyMerge Merge => new(_bucket, _preferenceList, [.. _copies.Values], Now);

    [Fact]
    public void Merged_copies_equal_the_result_of_anti_entropy() => Prop.ForAll(ArbMap.Default.ArbFor<int[]>(), script =>
    {
        var history = History.Run(script);
        _copies[B] = _copies[B] with { Meta = Primary with { Watermarks = history.States[1].Context } };
        var merged = Values(history.States[2], history.States[1], null, history.States[0]);
        return merged.SequenceEqual(SiblingView.Shown(history.SyncAll(), ConflictPolicy.Siblings, Now)
            .Select(shown => Convert.ToHexString(shown.Value.Span)));
    }).QuickCheckThrowOnFailure();

    [Fact]
    public void One_complete_copy_suffices_until_the_copies_differ()
    {
        _copies[A] = _copies[A] with { Meta = Primary with { IsWhole = false } };
        var merge = Merge;
        Assert.Single(merge.Merge(SomeKey.Key, new[] { null, Single(B, 1), Single(B, 1), null }));
        Assert.Equal(B, merge.Sufficient);
        Assert.Single(merge.Merge(SomeKey.Key, new[] { null, null, Single(C, 1), null }));
        Assert.Null(merge.Sufficient);
    }

    [Fact]
    public void A_key_that_only_a_fallback_has_is_restored_unless_a_primary_has_seen_and_reaped_it()
    {
        _copies[A] = _copies[A] with { Meta = SawFive };
        Assert.Equal(["0206"], Values(null, null, null, Single(B, 6)));
        Assert.Empty(Values(null, null, null, Single(B, 5)));
        Assert.Equal(["0301"], Values(Single(C, 1), null, null, Single(B, 5)));
    }

    [Fact]
    public void A_primary_has_seen_exactly_the_dots_that_it_minted_before_its_copy_was_taken()
    {
        _copies[A] = _copies[A] with { Meta = Primary with { Tenure = FirstOf(A), LeaseEnd = 1000 } };
        Assert.Empty(Values(null, null, null, Single(A, 5)));
        Assert.Equal(["0106"], Values(null, Single(A, 6)));
    }

    [Fact]
    public void Only_a_complete_primary_of_the_bucket_can_say_that_a_key_is_gone()
    {
        _preferenceList = new PreferenceList(RingEpoch.First, Partition, 2, MovePhase.None, [A, B, C], [A, B, C]);
        _copies[A] = _copies[A] with { Meta = SawFive with { IsWhole = false } };
        _copies[C] = _copies[C] with { Meta = SawFive };
        Assert.Equal(["0205"], Values(null, Single(B, 5), null));
        Assert.Equal(1, Merge.CompletePrimaries);
    }

    [Fact]
    public void Writes_from_before_the_bucket_was_emptied_are_not_restored()
    {
        _bucket = _bucket with { CreatedAt = RingEpoch.First.Next() };
        _copies[B] = _copies[B] with { Meta = Primary with { Fence = _bucket.CreatedAt } };
        Assert.Equal(["0201"], Values(Single(A, 1), Single(B, 1)));
    }

    [Fact]
    public void The_latest_sibling_comes_last_and_expired_ones_not_at_all()
    {
        SiblingSet[] held = [Stamped(A, 3, Now + 1), Stamped(B, 2, 0), Stamped(C, 1, Now)];
        Assert.Equal(["0201", "0101"], Values(held));
        _bucket = _bucket with { Policy = BucketPolicy.LastWriterWins };
        Assert.Equal(["0101"], Values(held));
    }

    [Fact]
    public void An_expired_sibling_that_hides_the_others_from_Redis_clients_is_kept()
    {
        SiblingSet[] held = [Stamped(A, 3, Now), Stamped(B, 2, 0)];
        Assert.Equal([0, Now], Merge.Merge(SomeKey.Key, held).Single().Values.Select(value => value.ExpiresAt));
        _bucket = _bucket with { Policy = BucketPolicy.LastWriterWins };
        Assert.Empty(Values(held));
    }

    private static SiblingSet Stamped(NodeId node, ulong stamp, long expiresAt) =>
        SiblingSet.Empty.Update(VersionVector.Empty, Value(node, 1).With(default, new HybridTimestamp(stamp), expiresAt));

    private string[] Values(params SiblingSet?[] held) =>
        [.. (Merge.Merge(SomeKey.Key, held).SingleOrDefault()?.Values ?? [])
            .Select(value => Convert.ToHexString(value.Bytes.Span))];
}
