using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Coordination;

public sealed class PutOperationSpec
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(5);
    private static readonly SiblingSet Set = Single(A, 1);

    private readonly List<PutEffect> _effects = [];

    [Fact]
    public void A_put_with_W_acks_replies_once_and_ends_when_all_have_answered()
    {
        var put = Minted(Quorum.Default);
        put.OnAck(A, durable: true, _effects);
        Assert.Empty(Replies());
        put.OnAck(B, durable: true, _effects);
        var outcome = Assert.Single(Replies());
        Assert.Equal(
            (RequestResult.Done, 2, 0, 2),
            (outcome.Result, outcome.Tally.Primaries, outcome.Tally.Fallbacks, outcome.Tally.Durable));
        Assert.DoesNotContain(_effects, effect => effect is PutEffect.Finish);
        put.OnAck(C, durable: true, _effects);
        Assert.Single(Replies());
        Assert.IsType<PutEffect.Finish>(_effects[^1]);
    }

    [Fact]
    public void Other_replicas_get_the_write_only_after_its_dot_is_minted()
    {
        var put = Put(Quorum.Default);
        put.Start(_effects);
        Assert.Equal(new PutEffect.Mint(new RingEpoch(1, 1), null), _effects[^1]);
        Assert.Empty(Sends());
        put.OnMinted(Dot(A, 1), Set, _effects);
        Assert.Equal([B, C], Sends().Select(send => send.Node));
    }

    [Fact]
    public void One_replica_that_acknowledges_twice_counts_once()
    {
        var put = Minted(Quorum.Default);
        put.OnAck(B, durable: true, _effects);
        put.OnAck(B, durable: true, _effects);
        Assert.Empty(Replies());
    }

    [Fact]
    public void A_fallback_substitutes_for_an_unreachable_primary_and_the_tally_says_so()
    {
        var put = Minted(Quorum.Default, Without(B, C));
        Assert.Contains(Sends(), send => send.Node == D && send.FallbackFor == B);
        put.OnAck(A, durable: true, _effects);
        put.OnAck(D, durable: true, _effects);
        var outcome = Assert.Single(Replies());
        Assert.Equal((RequestResult.Done, 1, 1), (outcome.Result, outcome.Tally.Primaries, outcome.Tally.Fallbacks));
    }

    [Fact]
    public void With_primaries_first_a_fallback_does_not_count_while_W_primaries_are_there()
    {
        var put = new PutOperation(A, Settled(), Quorum.Default, AllReachable, Deadline, TimeSpan.FromSeconds(1))
        {
            PrimariesFirst = true,
        };
        put.Start(_effects);
        put.OnMinted(Dot(A, 1), Set, _effects);
        put.OnAck(A, durable: true, _effects);
        put.OnRefused(B, Refusal.Unreachable, default, _effects);
        put.OnAck(D, durable: true, _effects);
        Assert.Empty(Replies());
        put.OnAck(C, durable: true, _effects);
        Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void With_primaries_first_fallbacks_count_as_soon_as_fewer_than_W_primaries_are_left()
    {
        var put = new PutOperation(A, Settled(), Quorum.Default, Without(B), Deadline, TimeSpan.FromSeconds(1))
        {
            PrimariesFirst = true,
        };
        put.Start(_effects);
        put.OnMinted(Dot(A, 1), Set, _effects);
        put.OnAck(A, durable: true, _effects);
        put.OnAck(D, durable: true, _effects);
        Assert.Empty(Replies());
        put.OnRefused(C, Refusal.Unreachable, default, _effects);
        Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
    }

    /// <summary>A later read or overwrite asks only R primaries.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void In_any_reply_order_a_reachable_majority_has_an_acknowledged_write(bool primariesFirst) =>
        Assert.True(Enumerable.Range(1, 200).All(seed =>
        {
            var random = new Random(seed);
            var answered = new HashSet<NodeId>();
            var reachable = random.GetItems<Func<NodeId, bool>>([AllReachable, Without(B), Without(C)], 1)[0];
            var put = new PutOperation(A, Settled(), Quorum.Default, reachable, Deadline, TimeSpan.FromSeconds(1))
            {
                PrimariesFirst = primariesFirst,
            };
            _effects.Clear();
            put.Start(_effects);
            put.OnMinted(Dot(A, 1), Set, _effects);
            while (!_effects.OfType<PutEffect.Reply>().Any())
            {
                if (random.Next(3) == 0) put.OnHedge(_effects);
                var node = random.GetItems<NodeId>([A, .. _effects.OfType<PutEffect.Send>().Select(send => send.Node)], 1)[0];
                if (answered.Add(node)) put.OnAck(node, durable: true, _effects);
            }
            Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
            return Settled().Primaries.Except(answered).Count() < Quorum.Default.R;
        }));

    [Fact]
    public void PW_counts_primaries_only()
    {
        var put = Minted(Quorum.Create(3, 2, 2, pw: 2), Without(B));
        put.OnAck(A, durable: true, _effects);
        put.OnAck(D, durable: true, _effects);
        Assert.Empty(Replies());
        put.OnAck(C, durable: true, _effects);
        Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void DW_waits_for_acks_from_disk()
    {
        var put = Minted(Quorum.Create(3, 2, 2, dw: 2));
        put.OnAck(A, durable: false, _effects);
        put.OnAck(B, durable: true, _effects);
        Assert.Empty(Replies());
        put.OnAck(C, durable: true, _effects);
        Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void A_strict_write_without_enough_primaries_is_not_done_and_mints_nothing()
    {
        var put = Put(Quorum.Create(3, 2, 2, sloppy: false), Without(B, C));
        put.Start(_effects);
        Assert.Equal((RequestResult.NotDone, PutReason.QuorumImpossible), (Replies()[0].Result, Replies()[0].Reason));
        Assert.DoesNotContain(_effects, effect => effect is PutEffect.Mint);
    }

    [Fact]
    public void A_strict_write_does_not_count_its_coordinator_unless_it_is_a_primary()
    {
        var quorum = Quorum.Create(3, 2, 2, sloppy: false);
        var put = new PutOperation(D, Settled(), quorum, Without(A), Deadline, TimeSpan.Zero);
        put.Start(_effects);
        put.OnMinted(Dot(D, 1), Single(D, 1), _effects);
        put.OnAck(D, durable: true, _effects);
        put.OnAck(B, durable: true, _effects);
        Assert.Empty(Replies());
        put.OnAck(C, durable: true, _effects);
        Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void A_write_that_can_no_longer_meet_W_is_unknown_at_once()
    {
        var put = Minted(Quorum.Create(3, 2, 3, sloppy: false));
        put.OnRefused(B, Refusal.Busy, default, _effects);
        Assert.Equal((RequestResult.Unknown, PutReason.QuorumImpossible), (Replies()[0].Result, Replies()[0].Reason));
    }

    [Fact]
    public void A_refusal_by_the_local_replica_before_minting_means_not_done()
    {
        var put = Put(Quorum.Default);
        put.Start(_effects);
        put.OnRefused(A, Refusal.TooManySiblings, default, _effects);
        Assert.Equal((RequestResult.NotDone, Refusal.TooManySiblings), (Replies()[0].Result, Replies()[0].Refusal));
        Assert.IsType<PutEffect.Finish>(_effects[^1]);
    }

    [Fact]
    public void A_failing_primary_is_replaced_and_without_a_fallback_left_the_coordinator_keeps_the_hint()
    {
        var put = Minted(Quorum.Default, Without(E));
        put.OnRefused(B, Refusal.Unreachable, default, _effects);
        Assert.Contains(Sends(), send => send.Node == D && send.FallbackFor == B);
        put.OnRefused(C, Refusal.Unreachable, default, _effects);
        Assert.Contains(_effects, effect => effect is PutEffect.LeaveHint hint && hint.Primary == C);
        put.OnAck(A, durable: true, _effects);
        Assert.Empty(Replies());
        put.OnAck(D, durable: true, _effects);
        Assert.Equal(1, Assert.Single(Replies()).Tally.Hints);
    }

    [Fact]
    public void A_silent_primary_is_hedged_and_marked_dirty_at_the_deadline_if_no_fallback_took_the_write()
    {
        var unreachable = new HashSet<NodeId>();
        var put = Minted(Quorum.Default, node => !unreachable.Contains(node), hedge: TimeSpan.FromMilliseconds(50));
        put.OnAck(A, durable: true, _effects);
        put.OnHedge(_effects);
        Assert.Equal([(D, (NodeId?)B), (E, (NodeId?)C)], Sends().Skip(2).Select(send => (send.Node, send.FallbackFor)));
        put.OnAck(D, durable: true, _effects);
        Assert.Empty(Replies());
        unreachable.UnionWith([B, C]);
        put.OnHedge(_effects);
        put.OnTimeout(_effects);
        Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
        Assert.Equal(C, Assert.Single(_effects.OfType<PutEffect.MarkDirty>()).Primary);
    }

    [Fact]
    public void A_timeout_is_unknown_and_what_comes_later_is_ignored()
    {
        var put = Minted(Quorum.Default);
        put.OnTimeout(_effects);
        Assert.Equal((RequestResult.Unknown, PutReason.Timeout), (Replies()[0].Result, Replies()[0].Reason));
        var count = _effects.Count;
        put.OnAck(B, durable: true, _effects);
        Assert.Equal(count, _effects.Count);
    }

    [Fact]
    public void During_a_move_W_is_met_among_the_old_and_among_the_new_primaries()
    {
        var put = new PutOperation(
            A, Moving(2, MovePhase.WriteBothReadOld), Quorum.Create(3, 2, 3), AllReachable, Deadline, TimeSpan.Zero);
        put.Start(_effects);
        put.OnMinted(Dot(A, 1), Set, _effects);
        Assert.Equal([B, C, D], Sends().Select(send => send.Node));
        put.OnAck(A, durable: true, _effects);
        put.OnAck(B, durable: true, _effects);
        put.OnAck(C, durable: true, _effects);
        Assert.Empty(Replies());
        put.OnAck(D, durable: true, _effects);
        Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void A_single_primary_suffices_for_a_write_until_a_second_joins_and_then_both_are_needed()
    {
        var put = new PutOperation(
            A, Few(1, MovePhase.None, [A], [A]), Quorum.Create(3, 2, 2, pw: 2, dw: 2), AllReachable, Deadline, TimeSpan.Zero);
        put.Start(_effects);
        put.OnMinted(Dot(A, 1), Set, _effects);
        put.OnPreferenceList(Few(2, MovePhase.WriteBothReadOld, [A], [A, B]), _effects);
        put.OnAck(A, durable: true, _effects);
        Assert.Empty(Replies());
        put.OnAck(B, durable: true, _effects);
        Assert.Equal((RequestResult.Done, 1), (Assert.Single(Replies()).Result, Replies()[0].Tally.Primaries));
    }

    [Fact]
    public void An_unreachable_primary_counts_toward_the_quorum_size_however_few_there_are()
    {
        var put = new PutOperation(
            A, Few(1, MovePhase.None, [A, B], [A, B]), Quorum.Default, Without(B), Deadline, TimeSpan.Zero);
        put.Start(_effects);
        Assert.Equal((RequestResult.NotDone, PutReason.QuorumImpossible), (Replies()[0].Result, Replies()[0].Reason));
    }

    [Fact]
    public void A_stale_epoch_fetches_the_ring_once_and_goes_on_with_the_new_primaries()
    {
        var put = Minted(Quorum.Default);
        put.OnAck(A, durable: true, _effects);
        put.OnRefused(B, Refusal.StaleEpoch, new RingEpoch(1, 2), _effects);
        put.OnRefused(C, Refusal.StaleEpoch, new RingEpoch(1, 2), _effects);
        Assert.Single(_effects.OfType<PutEffect.RefreshRing>());
        Assert.Empty(Replies());
        _effects.Clear();
        put.OnPreferenceList(Moving(2, MovePhase.WriteBothReadOld), _effects);
        Assert.Equal([B, C, D], Sends().Select(send => send.Node));
        Assert.All(Sends(), send => Assert.Equal(new RingEpoch(1, 2), send.Epoch));
        put.OnAck(B, durable: true, _effects);
        Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void A_coordinator_that_is_not_a_primary_keeps_its_copy_for_the_unreachable_one()
    {
        var put = new PutOperation(D, Settled(), Quorum.Default, Without(A, B, C), Deadline, TimeSpan.Zero);
        put.Start(_effects);
        Assert.Equal(new PutEffect.Mint(new RingEpoch(1, 1), A), _effects[^1]);
        put.OnMinted(Dot(D, 1), Single(D, 1), _effects);
        put.OnAck(D, durable: true, _effects);
        put.OnAck(E, durable: true, _effects);
        var outcome = Assert.Single(Replies());
        Assert.Equal((RequestResult.Done, 0, 2), (outcome.Result, outcome.Tally.Primaries, outcome.Tally.Fallbacks));
    }

    /// <summary>It takes part in no exchange, so a dirty mark at the deadline would repair nothing.</summary>
    [Fact]
    public void A_coordinator_that_is_not_a_primary_has_hints_for_silent_nodes_before_it_replies()
    {
        var put = new PutOperation(D, Settled(), Quorum.Default, Without(A, B), Deadline, TimeSpan.Zero);
        put.Start(_effects);
        put.OnMinted(Dot(D, 1), Single(D, 1), _effects);
        Assert.Equal([B, C], _effects.OfType<PutEffect.LeaveHint>().Select(hint => hint.Primary));

        put.OnAck(D, durable: true, _effects);
        put.OnAck(E, durable: true, _effects);
        put.OnTimeout(_effects);
        Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
        Assert.Empty(_effects.OfType<PutEffect.MarkDirty>());
    }

    [Fact]
    public void A_fallback_that_becomes_a_primary_counts_once()
    {
        var put = new PutOperation(A, Settled(), Quorum.Default, Without(C), Deadline, TimeSpan.Zero);
        put.Start(_effects);
        put.OnMinted(Dot(A, 1), Set, _effects);
        put.OnAck(D, durable: true, _effects);
        put.OnPreferenceList(
            new PreferenceList(new RingEpoch(1, 2), Partition, 3, MovePhase.WriteBothReadOld, [A, B, C, D, E], [B, C, D, A, E]),
            _effects);
        put.OnAck(A, durable: true, _effects);
        Assert.Empty(Replies());
        put.OnAck(B, durable: true, _effects);
        Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void A_copy_that_the_coordinator_holds_as_a_fallback_still_counts_under_the_next_ring()
    {
        var put = new PutOperation(D, Settled(), Quorum.Default, Without(A, C), Deadline, TimeSpan.Zero);
        put.Start(_effects);
        put.OnMinted(Dot(D, 1), Single(D, 1), _effects);
        put.OnAck(D, durable: true, _effects);
        put.OnPreferenceList(Settled(epoch: 2), _effects);
        put.OnAck(B, durable: true, _effects);
        Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_fallback_completes_a_W_above_the_majority_while_a_primary_is_down(bool hasTerm)
    {
        var put = new PutOperation(A, Settled(), Quorum.Create(3, 2, 3), Without(C), Deadline, TimeSpan.Zero)
        {
            HasTerm = hasTerm,
        };
        put.Start(_effects);
        put.OnMinted(Dot(A, 1), Single(A, 1), _effects);

        put.OnAck(B, durable: true, _effects);
        put.OnAck(A, durable: true, _effects);
        put.OnAck(D, durable: true, _effects);

        Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void A_write_that_lacks_durable_primaries_gets_a_reply()
    {
        var quorum = Quorum.Create(n: 3, r: 2, w: 1, dw: 2, sloppy: false);
        var put = new PutOperation(D, Settled(), quorum, Without(A), Deadline, TimeSpan.Zero);
        put.Start(_effects);
        put.OnMinted(Dot(D, 1), Single(D, 1), _effects);
        put.OnAck(D, durable: true, _effects);
        put.OnAck(B, durable: true, _effects);
        put.OnRefused(C, Refusal.Busy, RingEpoch.None, _effects);
        Assert.Equal(RequestResult.Unknown, Assert.Single(Replies()).Result);
    }

    [Fact]
    public void A_coordinator_that_stops_being_a_primary_does_not_count_its_copy_as_a_hinted_one()
    {
        var put = Minted(Quorum.Default, Without(D));
        put.OnPreferenceList(
            new PreferenceList(new RingEpoch(1, 2), Partition, 3, MovePhase.None, [B, C, D, A, E], [B, C, D, A, E]), _effects);
        Assert.Contains(Sends(), send => send.Node == E && send.FallbackFor == D);
    }

    [Fact]
    public void A_coordinator_whose_own_store_has_failed_marks_its_copy()
    {
        var put = Minted(Quorum.Default, Without(D, E));
        put.OnRefused(A, Refusal.OutcomeUnknown, RingEpoch.None, _effects);
        put.OnAck(B, durable: true, _effects);
        put.OnAck(C, durable: true, _effects);

        Assert.Equal(RequestResult.Done, Assert.Single(Replies()).Result);
        Assert.Equal(A, Assert.Single(_effects.OfType<PutEffect.MarkDirty>()).Primary);
    }

    [Fact]
    public void The_coordinator_is_the_first_reachable_node()
    {
        Assert.Equal(B, CoordinatorChoice.Of(Settled(), Without(A)));
        Assert.Equal(D, CoordinatorChoice.Of(Settled(), Without(A, B, C)));
        Assert.Null(CoordinatorChoice.Of(Settled(), Without(A, B, C, D, E)));
    }

    private static PutOperation Put(Quorum quorum, Func<NodeId, bool>? isReachable = null, TimeSpan hedge = default) =>
        new(A, Settled(), quorum, isReachable ?? AllReachable, Deadline, hedge);

    private PutOperation Minted(Quorum quorum, Func<NodeId, bool>? isReachable = null, TimeSpan hedge = default)
    {
        var put = Put(quorum, isReachable, hedge);
        put.Start(_effects);
        put.OnMinted(Dot(A, 1), Set, _effects);
        return put;
    }

    private List<PutOutcome> Replies() => [.. _effects.OfType<PutEffect.Reply>().Select(reply => reply.Outcome)];

    private List<PutEffect.Send> Sends() => [.. _effects.OfType<PutEffect.Send>()];
}
