using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Transactions;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Coordination;

public sealed class GetOperationSpec
{
    private static readonly ReadOptions Plain = new() { Deadline = TimeSpan.FromSeconds(5) };
    private static readonly SiblingSet Old = Single(A, 1);
    private static readonly SiblingSet New = Old.Update(Old.Context, Value(A, 2));

    private readonly List<GetEffect> _effects = [];

    [Fact]
    public void A_read_answers_at_R_then_repairs_stale_replicas()
    {
        var get = Started(Quorum.Default);
        get.OnAnswer(A, Found(New), _effects);
        Assert.Empty(Replies());
        get.OnAnswer(B, Found(Old), _effects);
        Assert.True(Assert.Single(Replies()).State.StateEquals(New));
        Assert.DoesNotContain(_effects, effect => effect is GetEffect.Repair);
        get.OnAnswer(C, ReadReply.NotFound, _effects);
        Assert.Equal([B, C], _effects.OfType<GetEffect.Repair>().Select(repair => repair.Node));
        Assert.IsType<GetEffect.Finish>(_effects[^1]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_read_does_not_keep_a_large_value_for_a_slow_replica(bool isStale)
    {
        var large = Old.Update(Old.Context, Sibling.OfValue(Dot(A, 2), new byte[8192]));
        var get = Started(Quorum.Default);
        get.OnAnswer(A, Found(large), _effects);
        get.OnAnswer(B, Found(isStale ? Old : large), _effects);
        Assert.True(Assert.Single(Replies()).State.StateEquals(large));
        Assert.Equal(isStale ? [B] : [], _effects.OfType<GetEffect.Repair>().Select(repair => repair.Node));
        Assert.IsType<GetEffect.Finish>(_effects[^1]);
    }

    [Fact]
    public void Not_found_from_a_fallback_never_outvotes_the_only_live_primary()
    {
        var get = Started(Quorum.Default, Without(B, C));
        get.OnAnswer(D, ReadReply.NoInformation, _effects);
        get.OnAnswer(E, ReadReply.NoInformation, _effects);
        Assert.Empty(Replies());
        get.OnAnswer(A, Found(New), _effects);
        var outcome = Assert.Single(Replies());
        Assert.True(outcome.State.StateEquals(New));
        Assert.Equal((1, 2), (outcome.Tally.Primaries, outcome.Tally.Fallbacks));
    }

    [Fact]
    public void A_fallback_does_not_count_while_a_majority_is_reachable_however_slow()
    {
        var get = Started(Quorum.Default, Without(B));
        get.OnAnswer(A, Found(Old), _effects);
        get.OnAnswer(D, ReadReply.Found(Old, provisional: true), _effects);
        Assert.Empty(Replies());
        get.OnTimeout(_effects);
        Assert.Equal(GetResult.Timeout, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void An_incomplete_primary_does_not_count_while_a_complete_majority_is_reachable()
    {
        var get = Started(Quorum.Default);
        get.OnAnswer(A, ReadReply.Found(Old, provisional: true), _effects);
        get.OnAnswer(B, Found(Old), _effects);
        Assert.Empty(Replies());
        get.OnAnswer(C, Found(New), _effects);
        Assert.True(Assert.Single(Replies()).State.StateEquals(New));
    }

    [Theory]
    [InlineData(nameof(Refusal.Unreachable), true)]
    [InlineData(nameof(Refusal.Unreadable), true)]
    [InlineData(nameof(Refusal.Busy), false)]
    [InlineData(nameof(Refusal.NotReady), false)]
    public void A_fallback_counts_for_a_lost_copy_but_not_for_a_busy_one(string refusal, bool isDone)
    {
        var get = Started(Quorum.Default, Without(B));
        get.OnAnswer(A, Found(Old), _effects);
        get.OnAnswer(D, ReadReply.Found(Old, provisional: true), _effects);
        get.OnRefused(C, Enum.Parse<Refusal>(refusal), RingEpoch.None, _effects);
        get.OnAnswer(E, ReadReply.NoInformation, _effects);
        Assert.Equal(isDone ? GetResult.Done : GetResult.QuorumImpossible, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void Fallbacks_alone_cannot_say_not_found()
    {
        var get = Started(Quorum.Default, Without(A, B, C));
        get.OnAnswer(D, ReadReply.NoInformation, _effects);
        get.OnAnswer(E, ReadReply.NoInformation, _effects);
        Assert.Equal(GetResult.QuorumImpossible, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void An_unreadable_copy_does_not_count_as_a_reply_and_is_repaired()
    {
        var get = Started(Quorum.Default);
        get.OnAnswer(A, ReadReply.Unreadable, _effects);
        get.OnAnswer(B, Found(New), _effects);
        Assert.Empty(Replies());
        get.OnAnswer(C, Found(New), _effects);
        get.OnAnswer(D, ReadReply.NoInformation, _effects);
        Assert.Equal(GetResult.Done, Assert.Single(Replies()).Result);
        Assert.Equal(A, Assert.Single(_effects.OfType<GetEffect.Repair>()).Node);
    }

    [Fact]
    public void A_strict_read_asks_no_fallback_and_counts_no_replica_that_is_not_filled()
    {
        var get = Started(Quorum.Create(3, 2, 2, sloppy: false), Without(C));
        Assert.Equal([A, B], _effects.OfType<GetEffect.SendRead>().Select(ask => ask.Node));
        get.OnAnswer(A, Found(New), _effects);
        get.OnAnswer(B, ReadReply.Found(Old, provisional: true), _effects);
        Assert.Equal(GetResult.QuorumImpossible, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void A_monotonic_read_answers_only_when_enough_primaries_hold_what_it_returns()
    {
        var get = Started(Quorum.Default, options: Plain with { Monotonic = true });
        get.OnAnswer(A, Found(New), _effects);
        get.OnAnswer(B, Found(Old), _effects);
        Assert.Empty(Replies());
        Assert.Equal(B, Assert.Single(_effects.OfType<GetEffect.Repair>()).Node);
        get.OnRepaired(B, _effects);
        Assert.True(Assert.Single(Replies()).State.StateEquals(New));
    }

    [Fact]
    public void A_monotonic_read_whose_repairs_are_refused_fails_at_once_without_retrying()
    {
        var get = Started(Quorum.Default, options: Plain with { Monotonic = true });
        get.OnAnswer(A, Found(New), _effects);
        get.OnAnswer(B, Found(Old), _effects);
        get.OnAnswer(C, Found(Old), _effects);
        get.OnRefused(B, Refusal.Busy, RingEpoch.None, _effects);
        Assert.Empty(Replies());
        get.OnRefused(C, Refusal.Busy, RingEpoch.None, _effects);
        Assert.Equal(GetResult.QuorumImpossible, Assert.Single(Replies()).Result);
        Assert.Equal([B, C], _effects.OfType<GetEffect.Repair>().Select(repair => repair.Node));
    }

    [Fact]
    public void A_read_asks_R_replicas_and_hedges_a_slow_one_with_one_more()
    {
        var get = Started(Quorum.Default, options: Plain with { InitialFanout = 2, HedgeAfter = TimeSpan.FromMilliseconds(20) });
        Assert.Equal([A, B], _effects.OfType<GetEffect.SendRead>().Select(ask => ask.Node));
        get.OnAnswer(A, Found(New), _effects);
        get.OnHedge(_effects);
        get.OnAnswer(C, Found(New), _effects);
        Assert.Equal(GetResult.Done, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void If_all_asked_replicas_are_slow_a_read_asks_the_other_primaries_and_then_fallbacks()
    {
        var options = Plain with
        {
            InitialFanout = 1,
            HedgeAfter = TimeSpan.FromMilliseconds(20),
            ReplaceAfter = TimeSpan.FromMilliseconds(100),
        };
        var get = Started(Quorum.Create(3, 1, 3), options: options);
        _effects.Clear();
        get.OnHedge(_effects);
        Assert.Equal([B, C], _effects.OfType<GetEffect.SendRead>().Select(ask => ask.Node));
        Assert.Equal(TimeSpan.FromMilliseconds(80), Assert.Single(_effects.OfType<GetEffect.StartHedgeTimer>()).After);

        _effects.Clear();
        get.OnHedge(_effects);
        Assert.Equal([D, E], _effects.OfType<GetEffect.SendRead>().Select(ask => ask.Node));
        get.OnAnswer(D, Found(New), _effects);
        Assert.Empty(Replies());
        get.OnAnswer(C, Found(Old), _effects);
        Assert.True(Assert.Single(Replies()).State.StateEquals(New));
    }

    [Fact]
    public void A_silent_fallback_is_replaced_too()
    {
        var options = Plain with
        {
            InitialFanout = 2,
            HedgeAfter = TimeSpan.FromMilliseconds(20),
            ReplaceAfter = TimeSpan.FromMilliseconds(100),
        };
        var get = Started(Quorum.Default, Without(A, B), options);
        Assert.Equal([C, D], _effects.OfType<GetEffect.SendRead>().Select(ask => ask.Node));
        get.OnAnswer(C, Found(New), _effects);
        get.OnHedge(_effects);
        get.OnAnswer(E, Found(New), _effects);
        Assert.Equal(GetResult.Done, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void The_nearest_primary_is_among_the_first_replicas_asked()
    {
        Started(Quorum.Default, options: Plain with { InitialFanout = 2, Nearest = C });
        Assert.Equal([C, A], _effects.OfType<GetEffect.SendRead>().Select(ask => ask.Node));
        _effects.Clear();
        Started(Quorum.Default, options: Plain with { InitialFanout = 2, Nearest = D });
        Assert.Equal([A, B], _effects.OfType<GetEffect.SendRead>().Select(ask => ask.Node));
    }

    [Theory]
    [InlineData(1, 50)]
    [InlineData(2, 70)]
    [InlineData(3, 130)]
    public void A_read_asks_the_nearest_sites_and_hedges_after_their_round_trip(int r, int hedgeAfter)
    {
        var ms = TimeSpan.FromMilliseconds(1);
        var distances = new Distances(new() { [A] = new(80 * ms), [B] = new(20 * ms) });
        var quorum = Quorum.Create(3, r, 2);
        Started(quorum, options: Plain with { InitialFanout = r, HedgeAfter = 50 * ms, Distances = distances });
        var round = new ReadRound(D) { Distances = distances };
        Assert.True(round.TryAdd(Settled(), quorum, AllReachable));

        NodeId[] byDistance = [C, B, A];
        Assert.Equal(byDistance[..r], _effects.OfType<GetEffect.SendRead>().Select(ask => ask.Node));
        Assert.Equal(hedgeAfter * ms, Assert.Single(_effects.OfType<GetEffect.StartHedgeTimer>()).After);
        Assert.Equal(byDistance[..r], round.AskedOf(0).Reverse());
        Assert.Equal((hedgeAfter - 50) * ms, round.AllowanceOf(0));
    }

    [Fact]
    public void If_the_first_R_replicas_agree_no_other_is_asked()
    {
        var get = Started(Quorum.Default, options: Plain with { InitialFanout = 2 });
        get.OnAnswer(A, Found(New), _effects);
        get.OnAnswer(B, Found(New), _effects);
        Assert.Equal([A, B], _effects.OfType<GetEffect.SendRead>().Select(ask => ask.Node));
        Assert.IsType<GetEffect.Finish>(_effects[^1]);
    }

    [Fact]
    public void If_two_replicas_differ_the_rest_are_asked_after_the_reply_and_stale_ones_are_repaired()
    {
        var get = Started(Quorum.Default, options: Plain with { InitialFanout = 2 });
        get.OnAnswer(A, Found(Old), _effects);
        get.OnAnswer(B, Found(New), _effects);
        Assert.True(Assert.Single(Replies()).State.StateEquals(New));
        Assert.Equal([A, B, C], _effects.OfType<GetEffect.SendRead>().Select(ask => ask.Node));
        get.OnAnswer(C, ReadReply.NotFound, _effects);
        Assert.Equal([A, C], _effects.OfType<GetEffect.Repair>().Select(repair => repair.Node));
        Assert.IsType<GetEffect.Finish>(_effects[^1]);
    }

    [Fact]
    public void A_replica_known_to_be_stale_is_repaired_even_if_another_never_answers()
    {
        var get = Started(Quorum.Default, options: Plain with { InitialFanout = 2 });
        get.OnAnswer(A, Found(Old), _effects);
        get.OnAnswer(B, Found(New), _effects);
        get.OnTimeout(_effects);
        Assert.Equal(A, Assert.Single(_effects.OfType<GetEffect.Repair>()).Node);
        Assert.IsType<GetEffect.Finish>(_effects[^1]);
    }

    [Fact]
    public void A_reply_that_does_not_count_makes_the_read_ask_the_other_replicas()
    {
        var get = Started(Quorum.Create(3, 2, 2, sloppy: false), options: Plain with { InitialFanout = 2 });
        get.OnAnswer(A, Found(New), _effects);
        get.OnAnswer(B, ReadReply.Found(Old, provisional: true), _effects);
        Assert.Empty(Replies());
        get.OnAnswer(C, Found(New), _effects);
        Assert.Equal(GetResult.Done, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void A_monotonic_read_asks_as_many_replicas_as_must_hold_its_result()
    {
        Started(Quorum.Create(3, 1, 3), options: Plain with { InitialFanout = 1, Monotonic = true });
        Assert.Equal([A, B, C], _effects.OfType<GetEffect.SendRead>().Select(ask => ask.Node));
    }

    [Fact]
    public void A_monotonic_read_while_the_partition_moves_is_held_by_enough_of_the_next_primaries_too()
    {
        var preferenceList = new PreferenceList(
            new RingEpoch(1, 2), Partition, 3, MovePhase.WriteBothReadOld, [A, B, C, D, E], [A, D, E, B, C]);
        var get = new GetOperation(preferenceList, Quorum.Default, AllReachable, Plain with { Monotonic = true });
        get.Start(_effects);
        get.OnAnswer(A, Found(New), _effects);
        get.OnAnswer(B, Found(New), _effects);
        Assert.Empty(Replies());
        Assert.Equal([D, E], _effects.OfType<GetEffect.Repair>().Select(repair => repair.Node));
        get.OnRepaired(E, _effects);
        Assert.True(Assert.Single(Replies()).State.StateEquals(New));
    }

    [Fact]
    public void A_stale_epoch_fetches_the_ring_and_asks_the_new_primaries()
    {
        var get = Started(Quorum.Default);
        get.OnRefused(A, Refusal.StaleEpoch, new RingEpoch(1, 3), _effects);
        get.OnRefused(B, Refusal.StaleEpoch, new RingEpoch(1, 3), _effects);
        Assert.Single(_effects.OfType<GetEffect.RefreshRing>());
        _effects.Clear();
        get.OnPreferenceList(Moving(3, MovePhase.WriteBothReadNew), _effects);
        Assert.Equal([A, B, D], _effects.OfType<GetEffect.SendRead>().Select(ask => ask.Node));
    }

    [Fact]
    public void A_single_primary_suffices_for_a_read_until_a_second_serves_and_then_both_are_asked()
    {
        var get = new GetOperation(Few(1, MovePhase.None, [A], [A]), Quorum.Create(3, 3, 2, pr: 2), AllReachable, Plain);
        get.Start(_effects);
        get.OnRefused(A, Refusal.StaleEpoch, new RingEpoch(1, 3), _effects);
        get.OnPreferenceList(Few(3, MovePhase.WriteBothReadNew, [A], [A, B]), _effects);
        get.OnAnswer(A, Found(New), _effects);
        Assert.Empty(Replies());
        get.OnAnswer(B, Found(New), _effects);
        Assert.Equal((GetResult.Done, 2), (Assert.Single(Replies()).Result, Replies()[0].Tally.Primaries));
    }

    [Fact]
    public void The_result_of_a_monotonic_read_is_held_by_both_of_two_primaries_since_a_third_may_come()
    {
        var get = new GetOperation(
            Few(1, MovePhase.None, [A, B], [A, B]), Quorum.Default, AllReachable, Plain with { Monotonic = true });
        get.Start(_effects);
        get.OnAnswer(A, Found(New), _effects);
        get.OnAnswer(B, Found(Old), _effects);
        Assert.Empty(Replies());
        get.OnRepaired(B, _effects);
        Assert.Equal(GetResult.Done, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void A_reply_from_a_former_primary_does_not_count_for_the_new_one()
    {
        var get = Started(Quorum.Create(3, 3, 3));
        get.OnAnswer(C, Found(Old), _effects);
        _effects.Clear();
        get.OnPreferenceList(Moving(3, MovePhase.WriteBothReadNew), _effects);
        Assert.Equal([A, B, D], _effects.OfType<GetEffect.SendRead>().Select(ask => ask.Node));
        get.OnAnswer(A, Found(New), _effects);
        get.OnAnswer(B, Found(New), _effects);
        Assert.Empty(Replies());
        get.OnAnswer(D, Found(New), _effects);
        Assert.Equal(GetResult.Done, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void Too_few_answers_in_time_is_a_timeout()
    {
        var get = Started(Quorum.Default);
        get.OnAnswer(A, Found(New), _effects);
        get.OnTimeout(_effects);
        var outcome = Assert.Single(Replies());
        Assert.Equal(GetResult.Timeout, outcome.Result);
        Assert.True(outcome.State.IsEmpty);
    }

    [Fact]
    public void A_slow_primary_is_asked_last_even_if_it_is_the_nearest()
    {
        var get = Started(
            Quorum.Default.Strict, options: Plain with { InitialFanout = 2, Nearest = A, IsSlow = node => node == A });
        Assert.Equal([B, C], _effects.OfType<GetEffect.SendRead>().Select(ask => ask.Node));
        get.OnRefused(B, Refusal.Busy, new RingEpoch(1, 1), _effects);
        Assert.Equal([B, C, A], _effects.OfType<GetEffect.SendRead>().Select(ask => ask.Node));
    }

    [Fact]
    public void A_fallback_supplies_the_rest_of_an_R_above_the_majority()
    {
        var get = Started(Quorum.Create(3, 3, 1), Without(C));

        get.OnAnswer(A, Found(New), _effects);
        get.OnAnswer(B, Found(New), _effects);
        get.OnAnswer(D, ReadReply.NoInformation, _effects);

        Assert.Equal(GetResult.Done, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void The_empty_reply_of_a_fallback_does_not_replace_a_primary_that_may_still_reply()
    {
        var get = Started(Quorum.Create(3, 3, 1));
        get.OnAnswer(A, ReadReply.NotFound, _effects);
        get.OnAnswer(B, ReadReply.NotFound, _effects);
        get.OnHedge(_effects);

        get.OnAnswer(D, ReadReply.NoInformation, _effects);
        get.OnAnswer(C, Found(New), _effects);

        Assert.True(Assert.Single(Replies()).State.StateEquals(New));
    }

    [Fact]
    public void An_unreadable_copy_does_not_count_toward_a_sloppy_quorum()
    {
        var get = Started(Quorum.Default, Without(C, D, E));

        get.OnAnswer(A, ReadReply.NotFound, _effects);
        get.OnAnswer(B, ReadReply.Unreadable, _effects);

        Assert.Equal(GetResult.QuorumImpossible, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void R_does_not_shrink_with_the_ring_if_the_read_could_then_miss_a_write()
    {
        var get = Started(Quorum.Create(3, 3, 1));
        get.OnAnswer(A, ReadReply.NotFound, _effects);
        get.OnAnswer(B, ReadReply.NotFound, _effects);

        get.OnPreferenceList(Few(5, MovePhase.None, [A, B], [A, B]), _effects);

        Assert.Equal(GetResult.QuorumImpossible, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void A_monotonic_read_of_an_absent_key_needs_no_second_primary()
    {
        var get = Started(Quorum.Default, Without(B, C), Plain with { Monotonic = true });

        get.OnAnswer(A, ReadReply.NotFound, _effects);
        get.OnAnswer(D, ReadReply.NoInformation, _effects);

        Assert.Equal(GetResult.Done, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void A_monotonic_read_does_not_return_a_newer_state_that_arrives_during_its_repair()
    {
        var get = Started(Quorum.Default, options: Plain with { Monotonic = true });
        get.OnAnswer(A, Found(New), _effects);
        get.OnAnswer(B, Found(Old), _effects);

        get.OnAnswer(C, Found(New.Update(New.Context, Value(C, 1))), _effects);
        get.OnRepaired(B, _effects);

        Assert.True(Assert.Single(Replies()).State.StateEquals(New));
    }

    [Fact]
    public void A_replica_that_is_sent_two_large_states_does_not_confirm_a_monotonic_read_with_one()
    {
        var get = Started(Quorum.Create(3, 3, 1), options: Plain with { Monotonic = true });
        get.OnAnswer(A, Found(LargeSetOf(A)), _effects);
        get.OnAnswer(B, Found(LargeSetOf(B)), _effects);
        get.OnAnswer(C, ReadReply.NotFound, _effects);

        get.OnRepaired(C, _effects);
        Assert.Empty(Replies());

        get.OnRepaired(A, _effects);
        Assert.Equal(GetResult.Done, Assert.Single(Replies()).Result);
    }

    [Theory]
    [InlineData("the third has it")]
    [InlineData("the repair is stored")]
    [InlineData("the repair is refused")]
    [InlineData("the wait is too long")]
    [InlineData("the deadline passes")]
    public void A_read_that_prefers_to_be_monotonic_returns_a_write_of_one_primary_once(string end)
    {
        var get = Started(Quorum.Default, options: Plain with { PrefersMonotonic = true });
        get.OnAnswer(A, Found(New), _effects);
        get.OnAnswer(B, Found(Old), _effects);
        Assert.Empty(Replies());

        switch (end)
        {
            case "the third has it":
                get.OnAnswer(C, Found(New), _effects);
                break;
            case "the repair is stored":
                get.OnRepaired(B, _effects);
                break;
            case "the repair is refused":
                get.OnRefused(B, Refusal.Busy, RingEpoch.None, _effects);
                get.OnRefused(C, Refusal.Unreachable, RingEpoch.None, _effects);
                break;
            case "the wait is too long":
                get.OnHedge(_effects);
                break;
            default:
                get.OnTimeout(_effects);
                break;
        }

        var outcome = Assert.Single(Replies());
        Assert.Equal(GetResult.Done, outcome.Result);
        Assert.True(outcome.State.StateEquals(New));
    }

    private static SiblingSet LargeSetOf(NodeId writer)
    {
        var members = Enumerable.Range(0, 1000).Aggregate(Members.Empty(ObjectType.Set), (all, i) => all.With(Counter.TextOf(i)));
        var replica = new PartReplica(writer);
        replica.Run(new TestPart(_ => new KeyContent(true, default, 0) { Members = members }));
        return replica.State;
    }

    private static ReadReply Found(SiblingSet set) => ReadReply.Found(set, provisional: false);

    private GetOperation Started(Quorum quorum, Func<NodeId, bool>? isReachable = null, ReadOptions? options = null)
    {
        var get = new GetOperation(Settled(), quorum, isReachable ?? AllReachable, options ?? Plain);
        get.Start(_effects);
        return get;
    }

    private List<GetOutcome> Replies() => [.. _effects.OfType<GetEffect.Reply>().Select(reply => reply.Outcome)];
}
