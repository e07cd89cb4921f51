using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Replication;
using KvStore.Core.Strong;
using KvStore.Core.Tests.PartitionLogs;
using KvStore.Core.Tests.Strong;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Restoring;

public sealed class RestoreBatchSpec
{
    private const long Now = 1_000_000;

    private static readonly RestoredKey Cart = new(
        SomeKey.Key, [new(new byte[] { 1 }), new(new byte[] { 1 }), new(new byte[] { 2 }, Now + 5)]);
    private static readonly RestoredKey Origin = new(LogWorld.KeyOf("k").Key, [new(new byte[] { 1 })], Version: 7);

    [Fact]
    public void Siblings_keep_their_order_and_their_own_expiry_whatever_the_bucket_has() =>
        AssertIsCart(At(A, SiblingSet.Empty, RestoreOutcome.Restored));

    [Fact]
    public void Two_leaders_that_know_nothing_of_each_other_duplicate_no_sibling() =>
        AssertIsCart(
            SiblingSet.Sync(At(A, SiblingSet.Empty, RestoreOutcome.Restored), At(B, SiblingSet.Empty, RestoreOutcome.Restored)));

    [Fact]
    public void A_second_attempt_replaces_the_first() => Assert.Equal(
        [B, B, B],
        At(B, At(A, SiblingSet.Empty, RestoreOutcome.Restored), RestoreOutcome.Restored).Siblings.ToArray()
            .Select(one => one.Dot.Incarnation.Node));

    [Fact]
    public void An_existing_value_is_kept_unless_replacement_is_requested()
    {
        var own = Single(C, 1);
        Assert.Same(own, At(A, own, RestoreOutcome.Kept));
        AssertIsCart(SiblingSet.Sync(own, At(A, own, RestoreOutcome.Replaced, replaces: true)));
    }

    [Theory]
    [InlineData(0, false, false, 7)]
    [InlineData(9, false, false, 10)]
    [InlineData(3, true, false, 3)]
    [InlineData(3, true, true, 7)]
    [InlineData(7, true, true, 8)]
    public void A_strong_key_gets_the_version_of_the_backup_or_a_higher_one_and_only_once(
        ulong version, bool hasValue, bool replaces, ulong expected)
    {
        var rows = new StrongRows();
        if (version > 0) Restore(rows, new RestoredKey(Origin.Key, hasValue ? [new(new byte[] { 9 })] : [], version));
        var after = Restore(rows, Origin, replaces);
        Assert.Equal((hasValue && !replaces ? 9 : 1, expected), after);
        Assert.Equal(after, Restore(rows, Origin, replaces));
    }

    [Fact]
    public void A_deleted_strong_key_brings_its_version_and_deletes_nothing()
    {
        var deleted = Origin with { Values = [] };
        var rows = new StrongRows();
        Assert.True(Restore(new StrongRows(), deleted) is (null, 7));
        var own = Restore(rows, Origin with { Version = 2 });
        Assert.Equal(own, Restore(rows, deleted, replaces: true));
    }

    [Fact]
    public void Restored_keys_keep_their_versions_and_later_writes_continue_above_the_floor()
    {
        var rows = new StrongRows();
        foreach (var floor in (ulong[])[1000, 500])
        {
            var batch = new RestoreBatch([new RestoredKey(Origin.Key, [], floor)], Replaces: false) { RaisesFloor = true };
            rows.Run(new StrongRestore(LogWorld.Bucket.Name, batch));
        }
        Assert.True(Restore(rows, Origin) is (1, 7));
        Assert.Equal((1001UL, 1002UL, 1001UL), (rows.Put("k", 2), rows.Put("k", 3), rows.Put("new", 1)));
    }

    [Fact]
    public void A_bucket_refuses_keys_of_another_policy_and_values_above_its_limit()
    {
        var bucket = BucketDefinition.Default(3);
        Assert.Null(new RestoreBatch([Cart], false).ProblemIn(bucket, 1));
        Assert.NotNull(new RestoreBatch([Cart], false).ProblemIn(bucket, 0));
        Assert.NotNull(new RestoreBatch([Cart], false).ProblemIn(bucket with { Policy = BucketPolicy.LastWriterWins }, 1));
        Assert.NotNull(new RestoreBatch([Origin], false).ProblemIn(bucket, 1));
    }

    private static void AssertIsCart(SiblingSet state)
    {
        Assert.Equal(
            Cart.Values,
            SiblingView.Shown(state, ConflictPolicy.Siblings, Now)
                .Select(shown => new RestoredValue(shown.Value, shown.ExpiresAt)));
        Assert.Equal(2, KeyContent.Of(state, ConflictPolicy.Siblings, Now).Bytes.Span[0]);
    }

    private static SiblingSet At(NodeId leader, SiblingSet held, RestoreOutcome expected, bool replaces = false)
    {
        var effects = new List<ReplicaEffect>();
        var time = new ReplicaTime(TimeSpan.Zero, Now);
        var replica = new Replica(
            Partition, ReplicaMeta.New with { Fence = RingEpoch.First }, stoppedCleanly: false, new HashTree(1),
            new ReplicaOptions());
        var call = new BatchCall(new RequestId(1, 1), new RestoreBatch([Cart], replaces), TimeSpan.MaxValue);
        var bucket = BucketDefinition.Default(3) with { DefaultTtl = TimeSpan.FromHours(1) };
        replica.OnIncarnationBegun(FirstOf(leader), 1000, time, effects);
        replica.OnBatch(new CallId(1), RingEpoch.First, new CommandBatch([new BatchKey(SomeKey)], bucket, [call]), time, effects);
        replica.OnLoaded(SomeKey, new LoadResult(held), time, effects);
        Assert.Equal(expected, (RestoreOutcome)call.Answer.Span[0]);
        return effects.OfType<ReplicaEffect.Store>().SingleOrDefault()?.Set ?? held;
    }

    private static (int? Value, ulong Version) Restore(StrongRows rows, RestoredKey key, bool replaces = false)
    {
        rows.Run(new StrongRestore(LogWorld.Bucket.Name, new RestoreBatch([key], replaces)));
        return rows.Get("k");
    }
}
