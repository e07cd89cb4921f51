using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Counting;
using KvStore.Core.Objects;
using KvStore.Core.Strong;
using KvStore.Core.Tests.Strong;
using static KvStore.Core.Tests.Objects.ObjectOperations;
using static KvStore.Core.Tests.Objects.TestReplica;

namespace KvStore.Core.Tests.Objects;

/// <summary>Tests how the expiries of a hash's fields are stored, merged and reaped.</summary>
public sealed class FieldExpirySpec
{
    private const long Soon = 2_000_000, Later = 3_000_000;

    [Fact]
    public void A_hash_ends_with_its_last_field_and_is_reaped() => InBothForms((primaries, a, _) =>
    {
        a.Run(HSet(["x", "y"], "1"), HExpireAt(Soon, "x"));
        Assert.Null(DueKey.Of(Nodes.SomeKey, a.State));
        a.Run(HExpireAt(Later, "y"));
        Assert.Equal(Later / 1000, DueKey.Of(Nodes.SomeKey, a.State)?.Second);
        Assert.Equal(Later, CountedKey.Of(Nodes.SomeKey.Key, a.State, ConflictPolicy.Siblings).ExpiresAt);
        Assert.Equal((0, false, true), (a.Content.ExpiresAt, a.State.IsDeadAt(Later - 1), a.State.IsDeadAt(Later)));

        primaries.Wall = Later;
        Assert.Null(primaries.Heal());
        a.Reap();
        Assert.Equal((true, 0), (a.State.Cells.IsEmpty, a.Pages.Count));
    });

    [Fact]
    public void The_later_write_of_a_field_decides_its_value_and_its_expiry() => InBothForms((primaries, a, b) =>
    {
        b.Merge(a.Run(HSet(["x", "y", "z"], "1")));
        a.Run(HExpireAt(Soon, "x", "z"), HSet("y", "2"));
        b.Run(HSet("x", "3"), HExpireAt(Later, "y"), HDel("z"));
        Assert.Equal("x=3 y=1 z=1", primaries.Heal());
        Assert.Equal([0, Later, Soon], a.Content.Members!.From(0).Select(field => field.ExpiresAt));
    });

    [Fact]
    public void A_field_from_the_other_side_keeps_a_hash_alive() => InBothForms((primaries, a, b) =>
    {
        b.Merge(a.Run(HSet("x", "1"), HExpireAt(Soon, "x")));
        a.Run(HExpireAt(Soon + 1, "x"));
        b.Run(HSet("y", "2"));
        primaries.Wall = Later;
        Assert.Equal((null, false), (a.Shown, SiblingSet.Sync(a.State, b.State).IsDeadAt(Later)));
        primaries.Heal();
        Assert.Equal((2, 1), (a.Content.Members!.Count, a.Content.Members.CountExpired(Later)));
    });

    [Fact]
    public void A_leader_with_a_fast_clock_does_not_replace_a_hash() => InBothForms((primaries, a, _) =>
    {
        a.Run(HSet("x", "1"), HExpireAt(Soon, "x"));
        a.ClockAhead = Later;
        a.Majority = MajorityTime.Unknown;
        a.Run(HSet("y", "2"));
        Assert.Equal(Refusal.NotReady, a.Refusal);
        a.Majority = new MajorityTime { Reached = primaries.Wall };
        a.Run(HSet("y", "2"));
        a.ClockAhead = 0;
        Assert.Equal("x=1 y=2", a.Shown);
    });

    [Fact]
    public void A_hash_without_expiries_returns_to_the_short_format() => InBothForms((_, a, _) =>
    {
        Assert.True(a.Run(HSet("x", "1"), HExpireAt(Soon, "x")).Cells.IsExtended);
        Assert.False(a.Run(HExpireAt(0, "x")).Cells.IsExtended);
    });

    [Theory]
    [InlineData(2)]
    [InlineData(2000)]
    public void A_strong_hash_is_swept_when_its_last_field_expires(int count)
    {
        var rows = new StrongRows();
        var hash = Members.OfSorted(
            ObjectType.Hash,
            Enumerable.Range(1, count).Select(i => new Member(Bytes($"{i:D4}"), Bytes("v")) { ExpiresAt = rows.Wall + i }));
        rows.Run(new Edit(["k"], _ => [new StrongValue(0, Exists: true) { Members = hash }]));
        rows.Wait(TimeSpan.FromMilliseconds(count - 1));
        Assert.Equal(1, rows.Count());
        rows.Run(new Edit(["k"], found =>
        {
            Assert.Equal((count - 1, rows.Wall + 1), (found[0].Members!.CountExpired(rows.Wall), found[0].EndsAt));
            return [];
        }));

        rows.Wait(TimeSpan.FromMilliseconds(1));
        Assert.Equal((0, (null, 2UL)), (rows.Count(), rows.Get("k")));
        Assert.Empty(rows.PagesUnder("k"));
    }

    private static void InBothForms(Action<TestReplicaSet, TestReplica, TestReplica> story) =>
        Assert.All(
            [new TestReplicaSet(), new TestReplicaSet(TestReplicaSet.Paged)],
            primaries => story(primaries, primaries.All[0], primaries.All[1]));
}
