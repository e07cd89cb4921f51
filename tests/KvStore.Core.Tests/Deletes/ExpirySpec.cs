using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Coordination;
using KvStore.Core.Deletes;
using KvStore.Core.Homes;
using KvStore.Core.Tests.Objects;
using static KvStore.Core.Tests.Nodes;
using static KvStore.Core.Tests.Objects.Orders;

namespace KvStore.Core.Tests.Deletes;

/// <summary>A clock only hides a value. Removing it takes a reap round in which every primary agrees.</summary>
public sealed class ExpirySpec
{
    private const long Hour = 3_600_000;

    private readonly Owners _owners = new();

    public static TheoryData<string> Types => ["string", "counter", "hash"];

    private Owner First => _owners.All[0];

    private Owner Second => _owners.All[1];

    private Owner Third => _owners.All[2];

    [Theory]
    [MemberData(nameof(Types))]
    public void A_replica_with_a_fast_clock_stores_and_sends_the_value_unchanged(string type)
    {
        Second.ClockAhead = 2 * Hour;
        Second.Merge(First.Run(Create(type), ExpireAt(_owners.Wall + Hour)));
        Assert.Null(Second.Shown);
        Assert.Equal(Owner.Encode(First.State), Owner.Encode(Second.State));

        Third.Merge(Second.State);
        Second.ClockAhead = 0;
        Assert.NotNull(_owners.Heal());
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void A_key_is_removed_only_when_it_has_expired_by_the_slowest_clock(string type)
    {
        Replicate(type);
        (First.ClockAhead, Second.ClockAhead) = (2 * Hour, 2 * Hour);
        Assert.Equal(0, Reap(First, Second, Third));
        (First.ClockAhead, Second.ClockAhead) = (0, 0);
        Assert.NotNull(_owners.Heal());

        _owners.Wall += 2 * Hour;
        Assert.Equal(1, Reap(First, Second, Third));
        _owners.Heal();
        // An object or a counter becomes a tombstone first.
        Assert.Equal(type == "string" ? 0 : 1, Reap(First, Second, Third));
        Assert.All(_owners.All, owner => Assert.True(owner.State.IsEmpty));
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void A_write_that_races_the_removal_of_an_expired_key_survives(string type)
    {
        Replicate(type);
        _owners.Wall += 2 * Hour;
        var agreed = First.State.Hash;
        First.Put("new");
        foreach (var owner in _owners.All) Commit(owner, agreed);

        Assert.Equal("new", _owners.Heal());
        Assert.Equal("new"u8, Assert.Single(SiblingView.Shown(First.State, ConflictPolicy.LastWriterWins, _owners.Wall)).Value.Span);
    }

    [Fact]
    public void A_hash_that_was_made_persistent_in_a_network_partition_keeps_its_fields()
    {
        Replicate("hash");
        _owners.StandIn.Merge(First.Run(ExpireAt(0)));
        _owners.Wall += 2 * Hour;

        Assert.Equal(0, Reap(Second, Third));
        Assert.Equal(0, Reap(Second, Third, First));
        Assert.Equal("f=1", _owners.Heal());
    }

    [Fact]
    public void A_counter_that_was_incremented_in_a_network_partition_still_expires()
    {
        Replicate("counter");
        First.Run(IncrBy(1));
        _owners.Wall += 2 * Hour;

        Assert.Equal(0, Reap(Second, Third));
        Assert.Equal(0, Reap(Second, Third, First));
        Assert.Null(_owners.Heal());
        Second.Run(IncrBy(1));
        Assert.Equal("1", _owners.Heal());
    }

    [Fact]
    public void A_number_that_a_fast_clock_has_hidden_still_counts_under_a_concurrent_increment()
    {
        Second.ClockAhead = 2 * Hour;
        Second.Merge(First.Run(Set("100"), ExpireAt(_owners.Wall + Hour)));
        Second.Merge(First.Run(IncrBy(1)));
        Second.ClockAhead = 0;
        Assert.Equal("101", _owners.Heal());
    }

    [Theory]
    [InlineData("counter", "101")]
    [InlineData("hash", "f=1 g=2")]
    public void A_command_on_a_leader_with_a_fast_clock_finds_what_the_majority_still_shows(string type, string expected)
    {
        Replicate(type);
        (First.ClockAhead, First.Majority) = (2 * Hour, new MajorityTime { Reached = _owners.Wall });
        First.Run(type == "hash" ? HSet("g", "2") : IncrBy(1));
        First.ClockAhead = 0;
        Assert.Equal(expected, _owners.Heal());
    }

    [Fact]
    public void A_write_with_a_context_does_not_replace_a_hash_that_only_a_fast_clock_hides()
    {
        Replicate("hash");
        (First.ClockAhead, First.Majority) = (2 * Hour, new MajorityTime { Reached = _owners.Wall });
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
        First.Turn(HSet("h", "3"));
        Assert.Equal(Refusal.NotReady, First.Refusal);
        First.Put("text", read: SiblingSet.Empty);
        Assert.Equal(Refusal.NotReady, First.Refusal);
        First.ClockAhead = 0;
        Assert.Equal("f=1 g=2", _owners.Heal());
    }

    private static Func<KeyContent, KeyContent?> Create(string type) => type switch
    {
        "string" => Set("value"),
        "counter" => IncrBy(100),
        _ => HSet("f", "1"),
    };

    private static void Commit(Owner owner, ulong hash) => owner.Step(call => owner.Replica.OnReap(call, Owner.Epoch, SomeKey, hash, owner.Now, owner.Effects));

    /// <summary>Every primary holds a key that expires in an hour.</summary>
    private void Replicate(string type)
    {
        First.Run(Create(type), ExpireAt(_owners.Wall + Hour));
        _owners.Heal();
    }

    /// <summary>Runs one round and returns the number of keys that it removed. A primary that is not listed times out.</summary>
    private int Reap(Owner proposer, params Owner[] reachable)
    {
        var (effects, hash) = (new List<ReapEffect>(), proposer.State.Hash);
        bool Agrees(Owner owner) => owner.State.Hash == hash && owner.Replica.CanReap(owner.State, owner.Now);
        var others = _owners.All.Where(owner => owner != proposer).Select(owner => owner.Holder);
        var round = new ReapRound(Owner.Epoch, others, Agrees(proposer) ? [new KeyHash(SomeKey, hash)] : []);
        round.Start(effects);
        foreach (var owner in reachable) round.OnAgreed(owner.Holder, Agrees(owner) ? [SomeKey] : [], effects);
        round.OnFailed(effects);
        if (effects.Exists(effect => effect is ReapEffect.Reap)) Commit(proposer, hash);
        foreach (var commit in effects.OfType<ReapEffect.Commit>()) Commit(_owners.Named(commit.Node), hash);
        return effects.OfType<ReapEffect.End>().Single().Reaped;
    }
}
