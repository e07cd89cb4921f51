using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Deletes;
using KvStore.Core.Tests.Objects;
using static KvStore.Core.Tests.Nodes;
using static KvStore.Core.Tests.Objects.ObjectOperations;

namespace KvStore.Core.Tests.Deletes;

/// <summary>A clock only hides a value. Removing it takes a reap round in which every primary agrees.</summary>
public sealed class ExpirySpec
{
    private const long Hour = 3_600_000;

    private readonly TestReplicaSet _primaries = new();

    public static TheoryData<string> Types => ["string", "counter", "hash"];

    private TestReplica First => _primaries.All[0];

    private TestReplica Second => _primaries.All[1];

    private TestReplica Third => _primaries.All[2];

    [Theory]
    [MemberData(nameof(Types))]
    public void A_replica_with_a_fast_clock_stores_and_sends_the_value_unchanged(string type)
    {
        Second.ClockAhead = 2 * Hour;
        Second.Merge(First.Run(Create(type), ExpireAt(_primaries.Wall + Hour)));
        Assert.Null(Second.Shown);
        Assert.Equal(TestReplica.Encode(First.State), TestReplica.Encode(Second.State));

        Third.Merge(Second.State);
        Second.ClockAhead = 0;
        Assert.NotNull(_primaries.Heal());
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void A_key_is_removed_only_when_it_has_expired_by_the_slowest_clock(string type)
    {
        Replicate(type);
        First.ClockAhead = 2 * Hour;
        Second.ClockAhead = 2 * Hour;
        Assert.Equal(0, Reap(First, Second, Third));
        First.ClockAhead = 0;
        Second.ClockAhead = 0;
        Assert.NotNull(_primaries.Heal());

        _primaries.Wall += 2 * Hour;
        Assert.Equal(1, Reap(First, Second, Third));
        _primaries.Heal();
        // An object or a counter becomes a tombstone first.
        Assert.Equal(type == "string" ? 0 : 1, Reap(First, Second, Third));
        Assert.All(_primaries.All, primary => Assert.True(primary.State.IsEmpty));
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void A_write_that_races_the_removal_of_an_expired_key_survives(string type)
    {
        Replicate(type);
        _primaries.Wall += 2 * Hour;
        var agreed = First.State.Hash;
        First.Put("new");
        foreach (var primary in _primaries.All) Commit(primary, agreed);

        Assert.Equal("new", _primaries.Heal());
        Assert.Equal(
            "new"u8, Assert.Single(SiblingView.Shown(First.State, ConflictPolicy.LastWriterWins, _primaries.Wall)).Value.Span);
    }

    [Fact]
    public void A_hash_that_was_made_persistent_in_a_network_partition_keeps_its_fields()
    {
        Replicate("hash");
        _primaries.Fallback.Merge(First.Run(ExpireAt(0)));
        _primaries.Wall += 2 * Hour;

        Assert.Equal(0, Reap(Second, Third));
        Assert.Equal(0, Reap(Second, Third, First));
        Assert.Equal("f=1", _primaries.Heal());
    }

    [Fact]
    public void A_counter_that_was_incremented_in_a_network_partition_still_expires()
    {
        Replicate("counter");
        First.Run(IncrBy(1));
        _primaries.Wall += 2 * Hour;

        Assert.Equal(0, Reap(Second, Third));
        Assert.Equal(0, Reap(Second, Third, First));
        Assert.Null(_primaries.Heal());
        Second.Run(IncrBy(1));
        Assert.Equal("1", _primaries.Heal());
    }

    [Fact]
    public void A_number_that_a_fast_clock_has_hidden_still_counts_under_a_concurrent_increment()
    {
        Second.ClockAhead = 2 * Hour;
        Second.Merge(First.Run(Set("100"), ExpireAt(_primaries.Wall + Hour)));
        Second.Merge(First.Run(IncrBy(1)));
        Second.ClockAhead = 0;
        Assert.Equal("101", _primaries.Heal());
    }

    [Theory]
    [InlineData("counter", "101")]
    [InlineData("hash", "f=1 g=2")]
    public void A_command_on_a_leader_with_a_fast_clock_finds_what_the_majority_still_shows(string type, string expected)
    {
        Replicate(type);
        First.ClockAhead = 2 * Hour;
        First.Majority = new MajorityTime { Reached = _primaries.Wall };
        First.Run(type == "hash" ? HSet("g", "2") : IncrBy(1));
        First.ClockAhead = 0;
        Assert.Equal(expected, _primaries.Heal());
    }

    [Fact]
    public void A_write_with_a_context_does_not_replace_a_hash_that_only_a_fast_clock_hides()
    {
        Replicate("hash");
        First.ClockAhead = 2 * Hour;
        First.Majority = new MajorityTime { Reached = _primaries.Wall };
        First.Put("text", read: SiblingSet.Empty);
        Assert.Equal(Refusal.WrongType, First.Refusal);
    }

    [Fact]
    public void Until_the_other_clocks_are_known_only_writes_that_meet_an_expired_value_are_refused()
    {
        Replicate("hash");
        First.Majority = MajorityTime.Unknown;
        First.Run(HSet("g", "2"));
        First.ClockAhead = 2 * Hour;
        First.Batch(HSet("h", "3"));
        Assert.Equal(Refusal.NotReady, First.Refusal);
        First.Put("text", read: SiblingSet.Empty);
        Assert.Equal(Refusal.NotReady, First.Refusal);
        First.ClockAhead = 0;
        Assert.Equal("f=1 g=2", _primaries.Heal());
    }

    private static Func<KeyContent, KeyContent?> Create(string type) => type switch
    {
        "string" => Set("value"),
        "counter" => IncrBy(100),
        _ => HSet("f", "1"),
    };

    private static void Commit(TestReplica primary, ulong hash) =>
        primary.Step(call => primary.Replica.OnReap(call, TestReplica.Epoch, SomeKey, hash, primary.Now, primary.Effects));

    /// <summary>Every primary holds a key that expires in an hour.</summary>
    private void Replicate(string type)
    {
        First.Run(Create(type), ExpireAt(_primaries.Wall + Hour));
        _primaries.Heal();
    }

    /// <summary>Runs one round and returns the number of keys that it removed. A primary that is not listed times out.</summary>
    private int Reap(TestReplica proposer, params TestReplica[] reachable)
    {
        var effects = new List<ReapEffect>();
        var hash = proposer.State.Hash;
        bool Agrees(TestReplica primary) => primary.State.Hash == hash && primary.Replica.CanReap(primary.State, primary.Now);
        var others = _primaries.All.Where(primary => primary != proposer).Select(primary => primary.Holder);
        var round = new ReapRound(TestReplica.Epoch, others, Agrees(proposer) ? [new KeyHash(SomeKey, hash)] : []);
        round.Start(effects);
        foreach (var primary in reachable) round.OnAgreed(primary.Holder, Agrees(primary) ? [SomeKey] : [], effects);
        if (effects.Exists(effect => effect is ReapEffect.Reap)) Commit(proposer, hash);
        foreach (var commit in effects.OfType<ReapEffect.Commit>()) Commit(_primaries.Named(commit.Node), hash);
        return effects.OfType<ReapEffect.End>().SingleOrDefault()?.Reaped ?? 0;
    }
}
