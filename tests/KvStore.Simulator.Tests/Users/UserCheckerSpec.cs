using KvStore.Simulator.Expectations;
using static KvStore.Simulator.Tests.Users.WrittenHistory;

namespace KvStore.Simulator.Tests.Users;

/// <summary>Most tests accept a history, and then reject it after one more call.</summary>
public sealed class UserCheckerSpec
{
    private readonly WrittenHistory _history = new();

    [Fact]
    public void A_read_may_miss_a_write_only_until_it_is_acknowledged()
    {
        _history.Set(1, "old");
        _history.Set(2, "new");
        _history.Get(2.1, "new");
        _history.Get(2.4, "old");
        _history.IsAccepted();
        _history.Get(3, "old");
        Assert.Equal(
            """
            stale read: k has 'old', which 'new' had replaced
              > 1.000-1.500 s, test at n1: Set k 'old' -> acknowledged
              > 2.000-2.500 s, test at n1: Set k 'new' -> acknowledged
              > 3.000-3.500 s, test at n1: Get k -> [old]
            """.ReplaceLineEndings("\n"),
            Assert.Single(_history.Check()));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_deleted_value_must_not_return(bool isValueShown)
    {
        _history.Set(1, "old");
        _history.Delete(2);
        _history.Get(3, null);
        _history.IsAccepted();
        if (isValueShown) _history.Get(4, "old");
        else _history.Set(4, "new", UserReply.Present, verb: Verb.SetIfAbsent);
        _history.IsRejectedAs("undone delete");
    }

    [Fact]
    public void An_overwritten_value_must_not_return_when_the_newer_expires()
    {
        _history.Set(1, "old");
        _history.Set(2, "new", life: 2);
        _history.Get(5, null);
        _history.IsAccepted();
        _history.Get(6, "old");
        _history.IsRejectedAs("overwritten value returned");
    }

    [Fact]
    public void Only_concurrent_writes_become_siblings()
    {
        _history.Set(1, "a");
        _history.Set(1.2, "b");
        _history.Siblings(2, "a", "b");
        _history.Set(3, "c");
        _history.IsAccepted();
        _history.Siblings(4, "b", "c");
        _history.IsRejectedAs("overwritten value returned");
    }

    [Fact]
    public void The_expiry_of_a_concurrent_version_reveals_the_other_only_as_a_sibling()
    {
        _history.Set(1, "a");
        _history.Set(1.2, "b", life: 3);
        _history.Get(2, "b");
        _history.Siblings(5, "a");
        _history.Get(6, null);
        _history.IsAccepted();
        _history.Get(7, "a");
        _history.IsRejectedAs("overwritten value returned");
    }

    [Fact]
    public void Two_concurrent_writes_do_not_excuse_the_loss_of_both()
    {
        _history.Set(1, "a");
        _history.Set(1.2, "b");
        _history.Siblings(2, "a");
        _history.IsAccepted();
        _history.Siblings(3);
        _history.IsRejectedAs("lost write");
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(3, true)]
    public void A_value_expires_early_only_by_the_skew_of_the_clocks(double skew, bool isAccepted)
    {
        _history.Faults.ClockSkew = Seconds(skew);
        _history.Set(1, "a", life: 5);
        _history.Get(3, null);
        if (isAccepted) _history.IsAccepted();
        else _history.IsRejectedAs("lost write");
    }

    [Fact]
    public void Skewed_clocks_do_not_let_an_expired_value_hide_its_replacement()
    {
        _history.Faults.ClockSkew = Seconds(10);
        _history.Set(1, "a", life: 1);
        _history.Set(3, "b");
        _history.Get(4, null);
        _history.IsRejectedAs("lost write");
    }

    [Theory]
    [InlineData("refused", "refused write took effect")]
    [InlineData("future", "unwritten value")]
    [InlineData("other", "unwritten value")]
    public void Even_a_stale_read_returns_only_what_may_have_been_written(string value, string kind)
    {
        _history.Split();
        _history.Node = 2;
        _history.Set(11, "refused", Refused);
        _history.Get(12, value);
        _history.Set(13, "future");
        _history.IsRejectedAs(kind);
    }

    [Fact]
    public void A_refused_delete_must_not_take_effect()
    {
        _history.Set(1, "a");
        _history.Delete(2, Refused);
        _history.Get(3, null);
        _history.IsRejectedAs("lost write");
    }

    [Fact]
    public void A_write_with_an_unknown_outcome_takes_effect_at_any_later_time_but_once()
    {
        _history.Set(1, "late", Unknown);
        _history.Set(2, "a");
        _history.Get(3, "a");
        _history.Siblings(4, "late");
        _history.Set(5, "b");
        _history.Siblings(6, "late", "b");
        _history.IsAccepted();
        _history.Siblings(7, "late");
        _history.IsRejectedAs("lost write");
    }

    [Fact]
    public void A_delete_with_an_unknown_outcome_explains_one_loss()
    {
        _history.Delete(1, Unknown);
        _history.Set(2, "a");
        _history.Get(3, null);
        _history.Get(4, null);
        _history.Set(5, "b");
        _history.IsAccepted();
        _history.Get(6, null);
        _history.IsRejectedAs("lost write");
    }

    [Theory]
    [InlineData("lost write", "b")]
    [InlineData("overwritten value returned", "a", "unseen", "b")]
    [InlineData(null, "unseen", "b")]
    public void A_write_with_a_context_replaces_exactly_what_was_read(string? kind, params string[] found)
    {
        _history.Set(1, "a");
        var basis = _history.Siblings(2, "a");
        _history.WriteAfter(basis, 3, Verb.SetWithContext, "unseen");
        _history.WriteAfter(basis, 4, Verb.SetWithContext, "b");
        _history.Siblings(5, found);
        if (kind is null) _history.IsAccepted();
        else _history.IsRejectedAs(kind);
    }

    [Fact]
    public void A_delete_with_a_context_also_explains_what_the_deleted_value_had_replaced()
    {
        _history.Set(1, "a");
        _history.Set(2, "b");
        _history.WriteAfter(_history.Siblings(3, "b"), 4, Verb.DeleteWithContext);
        _history.Siblings(5);
        _history.IsAccepted();
    }

    [Theory]
    [InlineData(2, 12, true)]
    [InlineData(3, 21, true)]
    [InlineData(null, 12, true)]
    [InlineData(0, 12, false)]
    [InlineData(2, 23, false)]
    public void Only_a_side_without_the_majority_may_read_stale_values(int? node, double at, bool isAccepted)
    {
        _history.Split();
        _history.Set(1, "old");
        _history.Set(11, "new");
        _history.Node = node;
        _history.Get(at, "old");
        if (isAccepted) _history.IsAccepted();
        else _history.IsRejectedAs("stale read");
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void One_primary_that_is_down_excuses_nothing(bool isAnotherIncomplete, bool isAccepted)
    {
        _history.Faults.Down(Seconds(0), node: 1);
        _history.Faults.Down(Seconds(0), node: 4);
        if (isAnotherIncomplete) _history.Faults.Incomplete(Seconds(2), node: 2);
        _history.Set(1, "a");
        _history.Get(3, null);
        if (isAccepted) _history.IsAccepted();
        else _history.IsRejectedAs("lost write");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_write_without_the_majority_counts_once_healing_has_delivered_it(bool hasAllSiblings)
    {
        _history.Split();
        _history.Set(1, "old");
        _history.Node = 2;
        _history.Set(12, "new");
        _history.Get(25, "old");
        _history.Siblings(31, "old", "new");
        _history.Get(32, "new");
        _history.IsAccepted();
        if (hasAllSiblings) _history.Siblings(33, "old");
        else _history.Get(33, "old");
        _history.IsRejectedAs("lost write");
    }

    [Fact]
    public void A_write_without_the_majority_survives_an_overwrite_only_until_it_counts()
    {
        _history.Split();
        _history.Node = 2;
        _history.Set(12, "minority");
        _history.Set(25, "a");
        _history.Siblings(31, "minority", "a");
        _history.Delete(32);
        _history.IsAccepted();
        _history.Siblings(33, "minority");
        _history.IsRejectedAs("undone delete");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_delete_with_a_fast_clock_hides_a_later_value_only_in_an_lww_bucket(bool isLastWriterWins)
    {
        var history = new WrittenHistory { IsLastWriterWins = isLastWriterWins, Node = 2 };
        history.Split();
        history.Faults.ClockSkew = Seconds(2);
        history.WriteAfter(history.Siblings(11), 12, Verb.DeleteWithContext);
        history.Node = 0;
        history.Set(13, "a");
        history.Siblings(31);
        if (isLastWriterWins) history.IsAccepted();
        else history.IsRejectedAs("lost write");
    }

    [Theory]
    [InlineData(12.2)]
    [InlineData(14)]
    public void A_lock_has_one_holder_across_a_network_partition(double at)
    {
        _history.Split();
        _history.Set(12, "a", life: 60, verb: Verb.SetIfAbsent);
        _history.Node = 2;
        _history.Set(at, "b", life: 60, verb: Verb.SetIfAbsent);
        _history.IsRejectedAs("two winners");
    }

    [Fact]
    public void A_lock_is_free_after_its_release_or_expiry()
    {
        _history.Set(1, "a", verb: Verb.SetIfAbsent);
        _history.Delete(1.1);
        _history.Set(1.2, "b", life: 1, verb: Verb.SetIfAbsent);
        _history.Set(3, "c", verb: Verb.SetIfAbsent);
        _history.Set(4, "d", UserReply.Present, verb: Verb.SetIfAbsent);
        _history.IsAccepted();
    }

    [Theory]
    [InlineData(Verb.SetIfUnchanged)]
    [InlineData(Verb.GetAndDelete)]
    internal void Only_one_conditional_write_takes_a_value(Verb second)
    {
        _history.Set(1, "a");
        var basis = _history.Siblings(2, "a");
        _history.WriteAfter(basis, 3, Verb.SetIfUnchanged, "b");
        _history.IsAccepted();
        if (second == Verb.GetAndDelete) _history.Add(3.1, new UserRequest(second, "k"), UserReply.Latest("a"));
        else _history.WriteAfter(basis, 3.1, second, "c");
        _history.IsRejectedAs("two winners");
    }

    [Theory]
    [InlineData(1, null)]
    [InlineData(1 + 4, null)]
    [InlineData(4, "lost increment")]
    [InlineData(2, "repeated increment")]
    [InlineData(1 + 16, "refused write took effect")]
    [InlineData(1 + 64, "unwritten value")]
    public void A_sum_has_each_acknowledged_increment_once(long sum, string? kind)
    {
        _history.Increment(1, Verb.Increment, 1, UserReply.Latest("1"));
        _history.Increment(2, Verb.Increment, 4, Unknown);
        _history.Increment(3, Verb.Increment, 16, Refused);
        _history.Sum(4, sum);
        if (kind is null) _history.IsAccepted();
        else _history.IsRejectedAs(kind);
    }

    [Theory]
    [InlineData(Verb.Increment)]
    [InlineData(Verb.IncrementField)]
    internal void An_increment_on_a_side_without_the_majority_must_not_miss_an_earlier_one(Verb verb)
    {
        _history.Split();
        _history.Increment(11, verb, 1, UserReply.Latest("1"));
        _history.Node = 2;
        _history.Increment(12, verb, 4, UserReply.Latest("4"));
        _history.Sum(31, 5);
        _history.IsRejectedAs("lost increment");
    }

    [Fact]
    public void A_delete_on_a_side_without_the_majority_must_not_leave_an_earlier_value()
    {
        _history.Split();
        _history.Set(11, "session");
        _history.Node = 2;
        _history.Delete(12);
        _history.Get(31, "session");
        _history.IsRejectedAs("undone delete");
    }
}
