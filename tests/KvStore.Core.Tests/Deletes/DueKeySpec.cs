using KvStore.Core.Causality;
using KvStore.Core.Objects;
using KvStore.Core.Tests.Objects;
using static KvStore.Core.Tests.Nodes;
using static KvStore.Core.Tests.Objects.ObjectOperations;

namespace KvStore.Core.Tests.Deletes;

public sealed class DueKeySpec
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(5000, 5)]
    [InlineData(5001, 6)]
    [InlineData(long.MaxValue, long.MaxValue / 1000 + 1)]
    public void A_value_is_due_at_the_first_whole_second_at_which_it_has_expired(long expiresAt, long second) =>
        Assert.Equal(second, SecondOf(Expiring(1, expiresAt)));

    [Fact]
    public void Siblings_are_due_with_the_last_of_them()
    {
        Assert.Equal(9, SecondOf(Expiring(1, 9000), Expiring(2, 2000), Sibling.Tombstone(Dot(A, 3))));
        Assert.Null(SecondOf(Expiring(1, 9000), Value(A, 2)));
        Assert.Equal(0, SecondOf(Sibling.Tombstone(Dot(A, 1))));
        Assert.Null(SecondOf());
    }

    [Fact]
    public void A_counter_is_due_at_its_expiry_also_if_an_increment_outlives_a_delete()
    {
        var (primaries, a, b) = new TestReplicaSet();
        b.Merge(a.Run(IncrBy(1), ExpireAt(9_000_000)));
        Assert.Equal(9000, DueKey.Of(SomeKey, a.State)?.Second);
        Assert.Equal(0, DueKey.Of(SomeKey, a.Run(Del))?.Second);
        b.Run(IncrBy(1));
        Assert.Equal("1", primaries.Heal());
        Assert.Equal(9000, DueKey.Of(SomeKey, a.State)?.Second);
    }

    [Fact]
    public void A_hash_that_concurrent_removals_have_emptied_is_due_at_once()
    {
        var (primaries, a, b) = new TestReplicaSet();
        b.Merge(a.Run(HSet(["f", "g"], "1")));
        Assert.Null(DueKey.Of(SomeKey, a.Run(HDel("f"))));
        b.Run(HDel("g"));
        Assert.Null(primaries.Heal());
        Assert.Equal(0, DueKey.Of(SomeKey, a.State)?.Second);
    }

    private static Sibling Expiring(ulong counter, long at) => Value(A, counter).With(default, default, at);

    private static long? SecondOf(params Sibling[] siblings) =>
        DueKey.Of(SomeKey, siblings.Aggregate(SiblingSet.Empty, (state, sibling) => state.Update(VersionVector.Empty, sibling)))
            ?.Second;
}
