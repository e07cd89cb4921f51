using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using static KvStore.Core.Tests.Objects.ObjectOperations;

namespace KvStore.Core.Tests.Objects;

/// <summary>Minimal scenarios that could lose or resurrect part of an object, each for inline and for paged storage.</summary>
public sealed class DivergedObjectsSpec
{
    [Fact]
    public void A_write_with_a_context_changes_no_object() => InBothForms((primaries, a, b) =>
    {
        b.Merge(a.Run(HSet("f", "1")));
        a.Put("text", read: b.Run(HSet("g", "2")));
        Assert.Equal(Refusal.WrongType, a.Refusal);
        Assert.Equal("f=1 g=2", primaries.Heal());
    });

    [Fact]
    public void An_emptied_object_stays_empty() => InBothForms((primaries, a, b) =>
    {
        a.Merge(b.Run(HSet(["f", "g"], "1")));
        a.Run(HDel("f", "g"));
        Assert.Null(primaries.Heal());
    });

    [Fact]
    public void Sides_that_each_remove_the_others_last_field_leave_no_key() => InBothForms((primaries, a, b) =>
    {
        b.Merge(a.Run(HSet(["f", "g"], "1")));
        a.Run(HDel("f"));
        b.Run(HDel("g"));
        Assert.Null(primaries.Heal());
        Assert.True(a.State.IsDeadAt(primaries.Wall));
    });

    [Fact]
    public void One_of_the_fields_of_one_write_can_be_removed() => InBothForms((primaries, a, b) =>
    {
        b.Merge(a.Run(HSet(["f", "g"], "1")));
        a.Run(HDel("f"));
        b.Run(HSet("h", "2"));
        Assert.Equal("g=1 h=2", primaries.Heal());
        Assert.Equal(2, a.Content.Members!.Count);
    });

    [Fact]
    public void A_field_survives_a_delete_that_has_not_seen_it() => InBothForms((primaries, a, b) =>
    {
        b.Merge(a.Run(HSet("f", "1")));
        b.Run(HSet("g", "2"));
        a.Run(Del);
        Assert.Equal("g=2", primaries.Heal());
    });

    [Fact]
    public void The_later_type_is_shown_and_the_other_goes_with_the_next_change() => InBothForms((primaries, a, b) =>
    {
        primaries.All[2].Run(Set("text"));
        b.Run(RPush("x", 1));
        a.Run(HSet("f", "1"));
        Assert.Equal("f=1", primaries.Heal());
        a.Run(HSet("g", "2"));
        Assert.Equal(("f=1 g=2", 0L), (primaries.Heal(), b.State.Cells.CountOf(ObjectType.List)));
    });

    [Fact]
    public void A_replica_whose_clock_is_ahead_empties_nothing() => InBothForms((primaries, a, b) =>
    {
        b.ClockAhead = 2000;
        b.Merge(a.Run(HSet("f", "1"), ExpireAt(primaries.Wall + 1000)));
        Assert.Null(b.Shown);
        b.Merge(a.Run(ExpireAt(0)));
        Assert.Equal("f=1", b.Shown);
    });

    [Fact]
    public void A_later_field_on_the_other_side_does_not_bring_an_expiry_back() => InBothForms((primaries, a, b) =>
    {
        b.Merge(a.Run(HSet("f", "1"), ExpireAt(primaries.Wall + 1000)));
        a.Run(ExpireAt(0));
        b.Run(HSet("g", "2"));
        primaries.Wall += 2000;
        Assert.Equal("f=1 g=2", primaries.Heal());
    });

    [Fact]
    public void Elements_that_are_pushed_on_both_sides_are_all_there() => InBothForms((primaries, a, b) =>
    {
        b.Merge(a.Run(RPush("w", 9)));
        a.Run(RPush("x", 1));
        b.Run(RPush("y", 2));
        Assert.Equal("w x y", primaries.Heal());
    });

    [Fact]
    public void A_primary_that_has_missed_the_end_of_an_expired_object_shows_nothing_of_it_again() =>
        InBothForms((primaries, a, b) =>
    {
        b.Merge(a.Run(HSet("old", "1")));
        b.Run(ExpireAt(primaries.Wall + 1));
        Assert.Null(primaries.Heal());
        b.Reap();
        Assert.Empty(b.Pages);
        a.Merge(b.Run(HSet("new", "2")));
        Assert.Equal("new=2", a.Shown);
    });

    [Fact]
    public void A_late_copy_of_a_reaped_object_is_not_resurrected() => InBothForms((primaries, a, _) =>
    {
        primaries.Fallback.Merge(a.Run(HSet(Fields(0, 50), "1")));
        a.Run(Del);
        a.Reap();
        a.Merge(primaries.Fallback.State);
        Assert.True(a.State.IsEmpty);
        Assert.Empty(a.Pages);
    });

    [Fact]
    public void Increments_count_from_the_value_that_was_set() => InBothForms((primaries, a, b) =>
    {
        b.Merge(a.Run(IncrBy(5)));
        a.Run(Set("100"));
        a.Run(IncrBy(1));
        b.Run(IncrBy(-3));
        primaries.All[2].Run(IncrBy(10));
        Assert.Equal("108", primaries.Heal());
    });

    [Fact]
    public void A_value_that_is_set_at_a_primary_that_was_down_replaces_the_increments_before_it() =>
        InBothForms((primaries, a, b) =>
    {
        b.Run(IncrBy(57));
        a.Put("0");
        Assert.Equal("0", primaries.Heal());
        b.Run(IncrBy(1));
        Assert.Equal("1", primaries.Heal());
    });

    [Fact]
    public void Increments_count_after_a_value_that_was_set_by_a_clock_far_ahead() => InBothForms((primaries, a, b) =>
    {
        a.ClockAhead = 1_000_000_000;
        a.Put("10");
        b.Merge(a.State);
        b.Run(IncrBy(1));
        Assert.Equal("11", primaries.Heal());
    });

    [Fact]
    public void A_count_that_a_writer_has_not_seen_stays_as_a_sibling() => InBothForms((primaries, a, _) =>
    {
        var read = a.Run(IncrBy(5));
        a.Run(IncrBy(1));
        a.Put("50", read);
        Assert.Equal(
            ["6", "50"],
            SiblingView.Shown(a.State, ConflictPolicy.Siblings, primaries.Wall)
                .Select(sibling => TestReplica.Text(sibling.Value)));
        Assert.Equal(SiblingSetCodec.Format, TestReplica.Encode(ObjectView.Flatten(a.State))[0]);
    });

    [Fact]
    public void A_count_that_has_lost_to_a_later_string_is_its_sibling() => InBothForms((primaries, a, b) =>
    {
        b.Run(Set("5"));
        b.Run(IncrBy(2));
        a.Put("text");
        Assert.Equal("text", primaries.Heal());
        Assert.Equal(
            ["7", "text"],
            SiblingView.Shown(a.State, ConflictPolicy.Siblings, primaries.Wall).Select(sibling => TestReplica.Text(sibling.Value))
                .Order());
    });

    [Fact]
    public void A_number_that_outlives_a_delete_gets_none_of_the_deleted_increments() => InBothForms((primaries, a, b) =>
    {
        a.Run(Set("42"));
        b.Run(IncrBy(1));
        b.Run(Del);
        Assert.Equal("42", primaries.Heal());
    });

    [Fact]
    public void The_answers_of_increments_that_did_not_know_of_each_other_are_not_given_again() => InBothForms((_, a, b) =>
    {
        b.Merge(a.Run(IncrBy(1)));
        Assert.Null(b.Replica.CachedReplies.RecentConflicts.AgeOf(Nodes.SomeKey, b.Now.Now));
        b.Run(IncrBy(1));
        b.Merge(a.Run(IncrBy(1)));
        Assert.NotNull(b.Replica.CachedReplies.RecentConflicts.AgeOf(Nodes.SomeKey, b.Now.Now));
    });

    [Fact]
    public void The_reply_to_a_renewal_that_a_concurrent_write_supersedes_is_not_given_again() => InBothForms((_, a, b) =>
    {
        b.Merge(a.Run(Set("first")));
        b.Merge(a.Run(ExpireAt(a.Now.WallMilliseconds + 1000)));
        Assert.Null(b.Replica.CachedReplies.RecentConflicts.AgeOf(Nodes.SomeKey, b.Now.Now));
        var renewed = a.Run(ExpireAt(a.Now.WallMilliseconds + 2000));
        var taken = b.Run(Set("second"));
        a.Merge(taken);
        b.Merge(renewed);
        Assert.Equal(1, a.State.HeadCount);
        Assert.All([a, b], one => Assert.NotNull(one.Replica.CachedReplies.RecentConflicts.AgeOf(Nodes.SomeKey, one.Now.Now)));
    });

    [Fact]
    public void A_counter_gets_no_more_totals_when_other_buckets_are_emptied() => InBothForms((_, a, _) =>
    {
        var first = a.Run(IncrBy(1));
        a.Step(_ => a.Replica.OnBucketsGone(a.Now.Now));
        Assert.Equal((first.Count, "2"), (a.Run(IncrBy(1)).Count, a.Shown));
    });

    [Fact]
    public void A_monotonic_read_after_a_network_partition_brings_two_primaries_all_cells() => InBothForms((primaries, a, b) =>
    {
        foreach (var primary in primaries.All) primary.Merge(a.Run(HSet("f", "1")));
        a.Run(HSet("g", "2"));
        b.Run(HSet("h", "3"));
        var options = new ReadOptions { Deadline = TimeSpan.FromSeconds(5), Monotonic = true };
        var read = new GetOperation(Nodes.Settled(), Quorum.Default, Nodes.AllReachable, options);
        var effects = new List<GetEffect>();
        read.Start(effects);
        for (var i = 0; i < effects.Count; i++)
        {
            if (effects[i] is GetEffect.SendRead ask)
                read.OnAnswer(ask.Node, ReadReply.Found(primaries.Named(ask.Node).State, provisional: false), effects);
            if (effects[i] is not GetEffect.Repair repair) continue;
            primaries.Named(repair.Node).Merge(repair.Set);
            Assert.Equal(Refusal.None, primaries.Named(repair.Node).Refusal);
            read.OnRepaired(repair.Node, effects);
        }
        Assert.Equal(GetResult.Done, effects.OfType<GetEffect.Reply>().Single().Outcome.Result);
        Assert.All([a, b], primary => Assert.Equal("f=1 g=2 h=3", primary.Shown));
    });

    [Fact]
    public void A_monotonic_read_repairs_a_joining_primary_that_it_has_not_asked() => InBothForms((_, a, _) =>
    {
        a.Run(HSet("f", "1"));
        var moving = Nodes.Few(epoch: 2, MovePhase.WriteBothReadOld, [Nodes.A, Nodes.B, Nodes.C], [Nodes.A, Nodes.C, Nodes.D]);
        var options = new ReadOptions { Deadline = TimeSpan.FromSeconds(5), Monotonic = true };
        var read = new GetOperation(moving, Quorum.Default, Nodes.AllReachable, options);
        var effects = new List<GetEffect>();
        read.Start(effects);
        read.OnAnswer(Nodes.A, ReadReply.Found(a.State, provisional: false), effects);
        read.OnAnswer(Nodes.B, ReadReply.Found(a.State, provisional: false), effects);
        Assert.Equal(Nodes.D, Assert.Single(effects.OfType<GetEffect.Repair>()).Node);
    });

    [Fact]
    public void A_deleted_counter_begins_at_zero_while_it_is_reaped_and_after() => InBothForms((primaries, a, b) =>
    {
        b.Merge(a.Run(IncrBy(3)));
        b.Run(Del);
        primaries.Heal();
        b.Reap();
        a.Run(IncrBy(1));
        b.Run(IncrBy(10));
        Assert.Equal("11", primaries.Heal());
        a.Run(Del);
        for (var round = 0; round < 2; round++)
        {
            primaries.Heal();
            foreach (var primary in primaries.All) primary.Reap();
        }
        Assert.True(a.State.IsEmpty);
        a.Run(IncrBy(1));
        Assert.Equal("1", primaries.Heal());
    });

    [Fact]
    public void A_sum_beyond_64_bits_is_shown_as_it_is() => InBothForms((primaries, a, b) =>
    {
        a.Run(Set($"{long.MinValue}"));
        a.Run(IncrBy(long.MaxValue), IncrBy(long.MaxValue));
        b.Run(IncrBy(10));
        Assert.Equal("9223372036854775816", primaries.Heal());
    });

    private static void InBothForms(Action<TestReplicaSet, TestReplica, TestReplica> story) =>
        Assert.All([new TestReplicaSet(), new TestReplicaSet(TestReplicaSet.Paged)],
            primaries => story(primaries, primaries.All[0], primaries.All[1]));
}
