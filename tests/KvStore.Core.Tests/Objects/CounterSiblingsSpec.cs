using KvStore.Core.Causality;
using static KvStore.Core.Tests.Objects.ObjectOperations;

namespace KvStore.Core.Tests.Objects;

/// <summary>A write with a context replaces a counter exactly if its client has seen every increment.</summary>
public sealed class CounterSiblingsSpec
{
    private readonly TestReplicaSet _primaries = new();

    private TestReplica A => _primaries.All[0];

    private TestReplica B => _primaries.All[1];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_counter_beside_a_sibling_is_replaced_by_a_client_that_has_read_it(bool isSiblingMerged)
    {
        A.Run(IncrBy(5));
        var read = A.Run(IncrBy(2));
        AddSibling("100", isSiblingMerged);
        Assert.Equal(["100", "7"], Values());

        A.Put("new", read);

        Assert.Equal(["100", "new"], Values());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_counter_beside_a_sibling_survives_the_clients_that_have_missed_an_increment(bool isSiblingMerged)
    {
        var stale = A.Run(IncrBy(5));
        A.Run(IncrBy(2));
        AddSibling("100", isSiblingMerged);

        A.Put("stale", stale);
        A.Put("blind", SiblingSet.Empty);

        Assert.Equal(["100", "7", "blind", "stale"], Values());
        A.Put("all", A.State);
        Assert.Equal(["all"], Values());
    }

    [Fact]
    public void A_counter_that_has_outlived_a_delete_keeps_its_value_beside_a_sibling()
    {
        B.Merge(A.Run(IncrBy(5)));
        B.Run(Del);
        A.Run(IncrBy(2));
        Assert.Equal(["2"], Values());

        A.Put("100", SiblingSet.Empty);

        Assert.Equal(["100", "2"], Values());
    }

    [Fact]
    public void An_increment_continues_from_the_latest_sibling()
    {
        A.Run(IncrBy(5));
        A.Put("100", SiblingSet.Empty);

        A.Run(IncrBy(1));

        Assert.Equal(["101"], Values());
    }

    [Theory]
    [InlineData("text", true, "100 text")]
    [InlineData("text", false, "100 text")]
    [InlineData("7", true, "100 7")]
    [InlineData("7", false, "107")]
    [InlineData(null, true, "100")]
    [InlineData(null, false, "100")]
    public void Increments_survive_a_write_at_a_replica_that_lacks_them(string? value, bool isWriteLater, string expected)
    {
        B.Merge(A.Run(IncrBy(5)));
        if (isWriteLater) A.Run(IncrBy(100));
        B.Put(value, B.State);
        if (!isWriteLater) A.Run(IncrBy(100));

        Assert.Equal(expected.Split(' '), Values());
    }

    [Fact]
    public void Increments_without_their_base_are_replaced_only_by_a_client_that_has_read_them()
    {
        var stale = SeparateIncrementsFromBase();

        A.Put("other", stale);
        Assert.Equal(["100", "other"], Values());
        Assert.Equal("other", A.Shown);

        A.Put("all", A.State);
        Assert.Equal(["all"], Values());
    }

    [Fact]
    public void Increments_without_their_base_remain_a_counter_when_their_sibling_is_deleted()
    {
        var stale = SeparateIncrementsFromBase();

        A.Put(null, stale);
        A.Run(IncrBy(1));

        Assert.Equal(["101"], Values());
    }

    [Fact]
    public void Increments_without_their_base_expire_with_the_key()
    {
        SeparateIncrementsFromBase();

        A.Run(ExpireAt(_primaries.Wall + 1000));
        Assert.Equal(["100", "text"], Values());

        _primaries.Wall += 1000;
        Assert.Empty(Values());
    }

    [Fact]
    public void The_increments_of_two_leaders_add_to_a_number_that_was_written_between_them()
    {
        B.Merge(A.Run(IncrBy(5)));
        A.Run(IncrBy(100));
        B.Put("7", B.State);
        var next = _primaries.All[2];
        next.Merge(A.State);
        next.Run(IncrBy(1));

        Assert.Equal(["108"], Values());
    }

    [Theory]
    [InlineData("10", "11")]
    [InlineData(null, "1")]
    public void A_string_stays_beside_a_counter_that_began_later(string? start, string count)
    {
        B.Merge(A.Run(IncrBy(5)));
        B.Put("text", B.State);
        A.Put(start);
        A.Run(IncrBy(1));

        Assert.Equal([count, "text"], Values());
        Assert.Equal(count, A.Shown);
    }

    [Theory]
    [InlineData(true, "new", "new text")]
    [InlineData(true, null, "text")]
    [InlineData(false, "new", "11 new")]
    [InlineData(false, null, "11")]
    public void A_write_replaces_only_the_counter_or_the_string_that_it_has_seen(bool sawCounter, string? value, string expected)
    {
        B.Put("text");
        var text = B.State;
        A.Put("10");
        var counter = A.Run(IncrBy(1));
        _primaries.Heal();

        A.Put(value, sawCounter ? counter : text);

        Assert.Equal(expected.Split(' '), Values());
    }

    [Fact]
    public void Increments_stay_with_their_base_beside_a_concurrent_number()
    {
        A.Put("1000");
        A.Run(IncrBy(1));
        B.Put("7");
        A.Run(IncrBy(1));

        Assert.Equal(["1002", "7"], Values());
        Assert.Equal("1002", A.Shown);
    }

    [Theory]
    [InlineData("1000", "1510")]
    [InlineData(null, "510")]
    public void A_number_that_is_put_beside_a_counter_gets_none_of_its_increments(string? start, string count)
    {
        if (start is not null) A.Put(start);
        B.Merge(A.Run(IncrBy(500)));
        B.Put("7", SiblingSet.Empty);
        A.Run(IncrBy(10));

        Assert.Equal([count, "7"], Values());
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public void Increments_outlive_a_concurrent_number_that_had_expired_before_them(bool hasSeenCounter, bool isInTransaction)
    {
        if (hasSeenCounter) B.Merge(A.Run(IncrBy(5)));
        var expiry = _primaries.Wall + 2000;
        if (isInTransaction) B.Run(Set("7"), ExpireAt(expiry));
        else B.Put("7", expiresAt: expiry);
        _primaries.Wall += 15_000;
        A.Run(IncrBy(100));

        Assert.Equal(["100"], Values());
        Assert.Equal(("100", 0), (A.Shown, A.Content.ExpiresAt));
        A.Run(IncrBy(1));
        Assert.Equal(["101"], Values());
    }

    [Theory]
    [InlineData(false, 0, 5000, 0)]
    [InlineData(true, 0, 5000, 0)]
    [InlineData(false, 9000, 5000, 9000)]
    [InlineData(false, 5000, 9000, 9000)]
    public void A_concurrent_expiry_does_not_shorten_the_life_of_a_number_that_takes_over_increments(
        bool isInTransaction, long ofNumber, long ofIncrements, long expected)
    {
        var start = _primaries.Wall;
        B.Merge(A.Run(IncrBy(5)));
        if (isInTransaction) B.Run(Set("7"));
        else B.Put("7", expiresAt: At(ofNumber));
        A.Run(IncrBy(100), ExpireAt(At(ofIncrements)));

        Assert.Equal(["107"], Values());
        Assert.Equal(At(expected), A.Content.ExpiresAt);

        B.Run(IncrBy(1));
        Assert.Equal(["108"], Values());
        Assert.Equal(At(expected), A.Content.ExpiresAt);

        A.Run(ExpireAt(At(1000)));
        Assert.Equal(["108"], Values());
        Assert.Equal(At(1000), B.Content.ExpiresAt);

        long At(long delay) => delay == 0 ? 0 : start + delay;
    }

    [Theory]
    [InlineData(true, "7")]
    [InlineData(false, "1002")]
    public void Increments_stay_with_their_base_beside_a_number_from_a_transaction(bool isNumberLatest, string shown)
    {
        A.Put("1000");
        A.Run(IncrBy(1));
        if (isNumberLatest) A.Run(IncrBy(1));
        B.Run(Set("7"));
        if (!isNumberLatest) A.Run(IncrBy(1));

        Assert.Equal(["1002", "7"], Values());
        Assert.Equal(shown, A.Shown);
    }

    [Fact]
    public void Numbers_from_concurrent_transactions_are_both_shown()
    {
        A.Run(Set("1"));
        B.Run(Set("2"));

        Assert.Equal(["1", "2"], Values());
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_counter_wins_over_a_hash_that_was_created_before_its_last_increment(bool hasBase, bool hasExpired)
    {
        if (hasBase) A.Put("0");
        B.Run(HSet("f", "v"), ExpireAt(_primaries.Wall + (hasExpired ? 1000 : 100_000)));
        _primaries.Wall += 15_000;
        A.Run(IncrBy(500));

        Assert.Equal(["500"], Values());
        B.Run(IncrBy(1));
        Assert.Equal(["501"], Values());
    }

    [Fact]
    public void A_hash_wins_over_a_counter_that_was_last_incremented_before_it()
    {
        A.Run(IncrBy(500));
        B.Run(HSet("f", "v"));
        _primaries.Heal();

        Assert.Equal("f=v", A.Shown);
    }

    [Theory]
    [InlineData("number", "103")]
    [InlineData("delete", "3")]
    [InlineData("counter", "17")]
    public void A_merged_counter_beside_a_sibling_is_replaced_only_by_a_client_that_has_read_all_of_it(string other, string count)
    {
        A.Run(IncrBy(10));
        if (other != "counter") B.Merge(A.State);
        if (other == "counter") B.Run(IncrBy(4));
        else B.Put(other == "number" ? "100" : null);
        var stale = other == "delete" ? A.State : A.Run(IncrBy(3));
        if (other == "delete") A.Run(IncrBy(3));
        Assert.Equal([count], Values());
        var read = A.State;
        A.Put("z", SiblingSet.Empty);

        A.Put(null, stale);
        Assert.Equal([count, "z"], Values());

        B.Put(null, read);
        Assert.Equal(["z"], Values());
    }

    [Fact]
    public void A_zero_that_a_transaction_has_set_stays_beside_a_counter()
    {
        B.Run(Set("0"));
        A.Put("10");
        A.Run(IncrBy(1));

        Assert.Equal(["0", "11"], Values());
    }

    [Fact]
    public void Two_leaders_that_begin_one_counter_leave_no_sibling()
    {
        A.Run(IncrBy(1));
        B.Run(IncrBy(2));

        Assert.Equal(["3"], Values());
    }

    /// <summary>Leaves "text" beside 100, and returns the state that the writer of the text has seen.</summary>
    private SiblingSet SeparateIncrementsFromBase()
    {
        A.Put("5");
        B.Merge(A.State);
        A.Run(IncrBy(100));
        B.Put("text", B.State);
        var written = B.State;
        _primaries.Heal();
        return written;
    }

    /// <summary>Writes without a context, at a replica that has the counter or at one that learns of it later.</summary>
    private void AddSibling(string value, bool isMerged)
    {
        (isMerged ? B : A).Put(value, SiblingSet.Empty);
        _primaries.Heal();
    }

    private string[] Values()
    {
        _primaries.Heal();
        var shown = SiblingView.Shown(A.State, ConflictPolicy.Siblings, _primaries.Wall);
        return [.. shown.Select(version => TestReplica.Text(version.Value)).Order(StringComparer.Ordinal)];
    }
}
