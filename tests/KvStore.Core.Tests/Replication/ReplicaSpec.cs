using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Replication;

public sealed class ReplicaSpec
{
    private static readonly RingEpoch Epoch = new(1, 1);
    private static readonly ReplicaTime Now = new(TimeSpan.FromSeconds(1), 1_000_000);

    private readonly List<ReplicaEffect> _effects = [];
    private long _calls;

    [Fact]
    public void A_write_is_loaded_minted_stored_and_then_acknowledged()
    {
        var replica = Ready();
        var call = Coordinate(replica, new WriteRequest { Value = new byte[] { 1 } });
        Assert.Equal(SomeKey, Assert.Single(Of<ReplicaEffect.Load>()).Key);
        replica.OnLoaded(SomeKey, LoadResult.Absent, Now, _effects);
        var store = Assert.Single(Of<ReplicaEffect.Store>());
        Assert.Empty(Of<ReplicaEffect.Minted>());
        replica.OnLogged(store.Ticket, _effects);
        Assert.Equal(Dot(A, 1), Assert.Single(Of<ReplicaEffect.Minted>()).Dot);
        Assert.Empty(Of<ReplicaEffect.Stored>());
        replica.OnStored(store.Ticket, Now, _effects);
        Assert.Equal(call, Assert.Single(Of<ReplicaEffect.Stored>()).Call);
        Assert.Equal(1, replica.Tree.Keys);
    }

    [Fact]
    public void Writes_that_arrive_meanwhile_share_the_next_store()
    {
        var replica = Ready();
        Coordinate(replica, new WriteRequest { Mode = WriteMode.Overwrite });
        replica.OnLoaded(SomeKey, LoadResult.Absent, Now, _effects);
        for (var i = 0; i < 5; i++)
            Coordinate(replica, new WriteRequest { Mode = WriteMode.Overwrite });
        Assert.Single(Of<ReplicaEffect.Store>());
        StoreAll(replica);
        Assert.Equal(2, Of<ReplicaEffect.Store>().Count);
        Assert.Equal(6, Of<ReplicaEffect.Stored>().Count);
        Assert.Equal(1, Of<ReplicaEffect.Store>()[^1].Set.Count);
        Assert.Equal(0, replica.PendingCalls);
    }

    [Fact]
    public void A_write_that_expires_in_the_queue_is_not_started_but_a_repeated_one_is_still_answered()
    {
        var replica = Ready();
        var request = new WriteRequest { Request = new RequestId(4, 1), StartBy = Now.Now + TimeSpan.FromSeconds(5) };
        Coordinate(replica, request);
        replica.OnLoaded(SomeKey, LoadResult.Absent, Now with { Now = request.StartBy + TimeSpan.FromTicks(1) }, _effects);
        Assert.Equal(Refusal.Expired, Assert.Single(Of<ReplicaEffect.Refused>()).Refusal);
        Assert.Empty(Of<ReplicaEffect.Store>());

        Write(replica, request);
        _effects.Clear();
        Write(replica, request with { StartBy = Now.Now - TimeSpan.FromTicks(1) });
        Assert.Equal(Dot(A, 1), Assert.Single(Of<ReplicaEffect.Minted>()).Dot);
    }

    [Fact]
    public void A_read_bypasses_the_queue_unless_its_key_has_a_write_in_flight_or_its_epoch_differs()
    {
        var replica = Ready();
        Assert.True(replica.CanReadDirectly(Epoch, SomeKey));
        Assert.False(replica.CanReadDirectly(new RingEpoch(1, 2), SomeKey));
        Assert.Equal(ReadReply.NotFound, replica.ReadReplyOf(default, SiblingSet.Empty));
        Coordinate(replica, new WriteRequest());
        Assert.False(replica.CanReadDirectly(Epoch, SomeKey));
        Assert.True(replica.CanReadDirectly(Epoch, SomeKey with { Key = Key.Of("other") }));
    }

    [Fact]
    public void Without_a_context_a_write_becomes_a_sibling_and_with_it_the_successor()
    {
        var replica = Ready();
        Write(replica, new WriteRequest());
        var two = Write(replica, new WriteRequest());
        Assert.Equal(2, two.Count);
        Assert.Equal(1, Write(replica, new WriteRequest { Context = CausalContext.Of(two) }).Count);
    }

    [Fact]
    public void A_repeated_request_is_applied_once_even_after_it_was_superseded()
    {
        var replica = Ready();
        var request = new RequestId(4, 1);
        var first = Write(replica, new WriteRequest { Request = request, Mode = WriteMode.Overwrite });
        Assert.True(Write(replica, new WriteRequest { Request = request, Mode = WriteMode.Overwrite }).StateEquals(first));
        var next = Write(replica, new WriteRequest { Request = new RequestId(4, 2), Mode = WriteMode.Overwrite });
        Assert.True(Write(replica, new WriteRequest { Request = request, Mode = WriteMode.Overwrite }).StateEquals(next));
    }

    [Fact]
    public void A_repeated_request_is_applied_once_after_the_replica_has_restarted()
    {
        var request = new RequestId(4, 1);
        var before = Write(Ready(), new WriteRequest { Request = request });
        _effects.Clear();
        var restarted = Ready();
        Coordinate(restarted, new WriteRequest { Request = request });
        Settle(restarted, before);
        Assert.Equal(Dot(A, 1), Assert.Single(Of<ReplicaEffect.Minted>()).Dot);
        Assert.Empty(Of<ReplicaEffect.Store>());
        Assert.Single(Of<ReplicaEffect.Stored>());
    }

    /// <summary>
    /// A first attempt that is recorded only on disk must be remembered when it is superseded (simulator seed 10029).
    /// </summary>
    [Fact]
    public void A_repeated_request_is_applied_once_if_it_was_superseded_after_the_replica_had_restarted()
    {
        var request = new RequestId(4, 1);
        var first = Sibling.OfValue(Dot(B, 1), new byte[] { 1 }).With(request, HybridTimestamp.None, 0);
        var restarted = Ready();
        _disk[restarted] = SiblingSet.Empty.Update(VersionVector.Empty, first);
        var next = Write(restarted, new WriteRequest { Request = new RequestId(4, 2), Mode = WriteMode.Overwrite });
        Assert.True(Write(restarted, new WriteRequest { Request = request }).StateEquals(next));
    }

    [Fact]
    public void A_fallback_has_no_tree_that_could_be_compared_until_it_becomes_a_primary()
    {
        var replica = Ready(ReplicaRole.Fallback, isWhole: false);
        Assert.False(replica.Tree.IsComplete);
        replica.Tree.CompleteScan();
        Assert.False(replica.Tree.IsComplete);
        replica.OnFence(NextCall(), new RingEpoch(1, 2), ReplicaRole.Primary, _effects);
        Assert.Single(Of<ReplicaEffect.RebuildTree>()).Tree.CompleteScan();
        Assert.True(replica.Tree.IsComplete);
        replica.OnFence(NextCall(), new RingEpoch(1, 3), ReplicaRole.Fallback, _effects);
        Assert.False(replica.Tree.IsComplete);
    }

    [Fact]
    public void A_read_returns_stored_data_and_not_pending_writes()
    {
        var replica = Ready();
        replica.OnMerge(NextCall(), Epoch, SomeKey, Single(B, 1), null, Now, _effects);
        replica.OnRead(NextCall(), Epoch, SomeKey, Now, _effects);
        replica.OnLoaded(SomeKey, LoadResult.Absent, Now, _effects);
        Assert.Equal(ReadReplyKind.NotFound, Assert.Single(Of<ReplicaEffect.Answered>()).Answer.Kind);
        StoreAll(replica);
        Assert.Equal(0, replica.PendingCalls);
    }

    [Fact]
    public void A_merge_that_brings_nothing_new_is_acknowledged_without_a_store()
    {
        var replica = Ready();
        var held = Write(replica, new WriteRequest());
        _effects.Clear();
        replica.OnMerge(NextCall(), Epoch, SomeKey, held, null, Now, _effects);
        replica.OnLoaded(SomeKey, new LoadResult(held), Now, _effects);
        Assert.Empty(Of<ReplicaEffect.Store>());
        Assert.Null(Assert.Single(Of<ReplicaEffect.Stored>()).Held);
    }

    [Fact]
    public void A_merge_replies_with_the_stored_state_when_that_is_newer_than_what_was_sent()
    {
        var replica = Ready();
        var held = Write(replica, new WriteRequest());
        replica.OnMerge(NextCall(), Epoch, SomeKey, Single(B, 1), null, Now, _effects);
        replica.OnLoaded(SomeKey, new LoadResult(held), Now, _effects);
        StoreAll(replica);
        Assert.Equal(2, Of<ReplicaEffect.Stored>()[^1].Held!.Count);
    }

    [Fact]
    public void Older_epochs_are_refused_once_a_fence_is_up_and_it_is_confirmed_when_durable_and_drained()
    {
        var replica = Ready();
        Coordinate(replica, new WriteRequest());
        var fence = NextCall();
        replica.OnFence(fence, new RingEpoch(1, 2), ReplicaRole.Primary, _effects);
        replica.OnFenceSaved(new RingEpoch(1, 2), _effects);
        Assert.Empty(Of<ReplicaEffect.Fenced>());
        Coordinate(replica, new WriteRequest());
        Assert.Equal(
            (Refusal.StaleEpoch, new RingEpoch(1, 2)),
            (Of<ReplicaEffect.Refused>()[^1].Refusal, Of<ReplicaEffect.Refused>()[^1].Fence));
        replica.OnLoaded(SomeKey, LoadResult.Absent, Now, _effects);
        StoreAll(replica);
        Assert.Equal(fence, Assert.Single(Of<ReplicaEffect.Fenced>()).Call);
    }

    [Fact]
    public void An_epoch_newer_than_the_replica_knows_is_not_accepted_yet()
    {
        var replica = Ready();
        replica.OnMerge(NextCall(), new RingEpoch(1, 2), SomeKey, Single(B, 1), null, Now, _effects);
        Assert.Equal(Refusal.NotReady, Assert.Single(Of<ReplicaEffect.Refused>()).Refusal);
    }

    [Fact]
    public void After_storage_was_lost_pending_writes_are_unknown_and_minting_waits_for_a_new_incarnation()
    {
        var replica = Ready();
        Coordinate(replica, new WriteRequest());
        replica.OnLoaded(SomeKey, LoadResult.Absent, Now, _effects);
        replica.OnStorageLost(replica.Meta, _effects);
        Assert.Equal(Refusal.OutcomeUnknown, Assert.Single(Of<ReplicaEffect.Refused>()).Refusal);
        _effects.Clear();
        Coordinate(replica, new WriteRequest());
        replica.OnLoaded(SomeKey, LoadResult.Absent, Now, _effects);
        Assert.Single(Of<ReplicaEffect.BeginIncarnation>());
        Assert.Empty(Of<ReplicaEffect.Store>());
        replica.OnIncarnationBegun(Incarnation.Of(A, 1, 2), 100, Now, _effects);
        Assert.Equal(Incarnation.Of(A, 1, 2), Assert.Single(Of<ReplicaEffect.Store>()).Set.Siblings[0].Dot.Incarnation);
    }

    [Fact]
    public void A_fallback_that_drops_a_delivered_copy_ends_its_incarnation()
    {
        var replica = Ready(ReplicaRole.Fallback);
        var held = Write(replica, new WriteRequest());
        replica.OnDrop(NextCall(), Epoch, SomeKey, held.Hash, ifRetired: false, Now, _effects);
        replica.OnLoaded(SomeKey, new LoadResult(held), Now, _effects);
        Assert.True(Of<ReplicaEffect.Store>()[^1].Set.IsEmpty);
        Assert.Null(replica.CurrentIncarnation);
    }

    [Fact]
    public void A_fallback_keeps_a_copy_that_changed_since_it_was_delivered()
    {
        var replica = Ready(ReplicaRole.Fallback);
        var held = Write(replica, new WriteRequest());
        replica.OnDrop(NextCall(), Epoch, SomeKey, held.Hash + 1, ifRetired: false, Now, _effects);
        replica.OnLoaded(SomeKey, new LoadResult(held), Now, _effects);
        Assert.NotNull(replica.CurrentIncarnation);
    }

    /// <summary>
    /// Once the replica is filled and claims to have seen the write, other replicas would treat the missing key as reaped
    /// (simulator seed 91949).
    /// </summary>
    [Fact]
    public void A_queued_drop_does_nothing_if_the_fallback_has_become_a_primary()
    {
        var replica = Ready(ReplicaRole.Fallback);
        var held = Write(replica, new WriteRequest());
        replica.OnDrop(NextCall(), Epoch, SomeKey, held.Hash, ifRetired: false, Now, _effects);
        replica.OnFence(NextCall(), new RingEpoch(1, 2), ReplicaRole.Primary, _effects);
        replica.OnLoaded(SomeKey, new LoadResult(held), Now, _effects);
        Assert.DoesNotContain(Of<ReplicaEffect.Store>(), store => store.Set.IsEmpty);
        Assert.NotNull(replica.CurrentIncarnation);
    }

    [Fact]
    public void A_fallback_that_has_minted_since_its_round_keeps_the_copy_until_that_is_confirmed_too()
    {
        var replica = Ready(ReplicaRole.Fallback);
        var held = Write(replica, new WriteRequest());
        replica.OnRetired(replica.ToRetire);
        Assert.True(replica.IsRetired);
        replica.OnCoordinate(NextCall(), Epoch, SomeKey with { Key = Key.Of("other") }, new WriteRequest(), null, Now, _effects);
        replica.OnLoaded(SomeKey with { Key = Key.Of("other") }, LoadResult.Absent, Now, _effects);
        Assert.True(replica.ToRetire.IsEmpty); // it is not stored yet
        Drop(replica, held);
        Assert.NotNull(replica.CurrentIncarnation);
        StoreAll(replica);
        replica.OnRetired(replica.ToRetire);
        Drop(replica, held);
        Assert.Null(replica.CurrentIncarnation);
    }

    [Theory]
    [InlineData(ReplicaRole.Primary, true, ReadReplyKind.NotFound)]
    [InlineData(ReplicaRole.Primary, false, ReadReplyKind.NoInformation)]
    [InlineData(ReplicaRole.Fallback, true, ReadReplyKind.NoInformation)]
    internal void Only_a_complete_primary_says_not_found(ReplicaRole role, bool isWhole, ReadReplyKind expected)
    {
        var replica = Ready(role, isWhole);
        replica.OnRead(NextCall(), Epoch, SomeKey, Now, _effects);
        replica.OnLoaded(SomeKey, LoadResult.Absent, Now, _effects);
        Assert.Equal(expected, Assert.Single(Of<ReplicaEffect.Answered>()).Answer.Kind);
    }

    [Fact]
    public void An_unreadable_key_is_never_reported_absent_and_a_merge_makes_it_complete_under_a_new_incarnation()
    {
        var replica = Ready();
        replica.OnExchangeCompleted(B, new SeenClaim(VersionVector.Of(Dot(B, 5)), VersionVector.Empty), [B, C], _effects);
        replica.OnRead(NextCall(), Epoch, SomeKey, Now, _effects);
        replica.OnLoaded(SomeKey, LoadResult.Unreadable, Now, _effects);
        Assert.Equal(ReadReplyKind.Unreadable, Assert.Single(Of<ReplicaEffect.Answered>()).Answer.Kind);
        replica.OnMerge(NextCall(), Epoch, SomeKey, Single(B, 5), null, Now, _effects);
        replica.OnLoaded(SomeKey, LoadResult.Unreadable, Now, _effects);
        Assert.True(Assert.Single(Of<ReplicaEffect.Store>()).Set.StateEquals(Single(B, 5)));
        Assert.Null(replica.CurrentIncarnation);
        Assert.True(replica.Meta is { IsWhole: false, Watermarks.IsEmpty: true });
        Assert.False(replica.Tree.IsComplete);
    }

    [Fact]
    public void The_tree_is_rebuilt_after_the_store_of_a_key_that_was_found_damaged_while_it_was_loaded()
    {
        var replica = Ready();
        replica.OnMerge(NextCall(), Epoch, SomeKey, Single(B, 5), null, Now, _effects);
        replica.OnLoaded(SomeKey, new LoadResult(SiblingSet.Empty), Now, _effects);
        replica.OnMerge(NextCall(), Epoch, SomeKey, Single(B, 6), null, Now, _effects);
        replica.OnDamageFound(SomeKey, _effects);
        StoreAll(replica);
        Assert.IsType<ReplicaEffect.RebuildTree>(_effects.Last(last => last is ReplicaEffect.Store or ReplicaEffect.RebuildTree));
    }

    [Fact]
    public void A_fill_does_not_make_a_replica_complete_that_has_lost_a_key()
    {
        var replica = Ready(isWhole: false);
        replica.OnDamageFound(SomeKey, _effects);
        Assert.False(replica.OnFilled(fillSuffices: true, _effects));
        Assert.True(replica.Meta is { IsWhole: false, Watermarks.IsEmpty: true });

        replica.OnExchangeCompleted(B, new SeenClaim(VersionVector.Of(Dot(B, 5)), VersionVector.Empty), [B], _effects);
        Assert.True(replica.Meta is { IsWhole: true, MustCompare: false });
        Assert.True(replica.OnFilled(fillSuffices: true, _effects));
    }

    [Fact]
    public void An_incomplete_primary_that_stays_in_a_move_becomes_complete_only_by_exchanges()
    {
        var replica = Ready(isWhole: false);
        Assert.False(replica.OnFilled(fillSuffices: false, _effects));
        Assert.True(replica.Meta is { IsWhole: false, Watermarks.IsEmpty: true });

        replica.OnExchangeCompleted(B, new SeenClaim(VersionVector.Empty, VersionVector.Empty), [B], _effects);
        Assert.True(replica.OnFilled(fillSuffices: false, _effects));
    }

    [Fact]
    public void A_primary_of_a_recovered_ring_is_complete_when_it_has_compared_with_the_others()
    {
        var replica = Ready();
        var recovered = new RingEpoch(Epoch.Generation + 1, Epoch.Number + 7);
        replica.OnFence(NextCall(), recovered, ReplicaRole.Primary, _effects);
        Assert.False(replica.Meta.IsWhole);
        replica.OnFilled(fillSuffices: true, _effects);
        Assert.False(replica.Meta.IsWhole);

        replica.OnExchangeCompleted(B, new SeenClaim(VersionVector.Empty, VersionVector.Empty), [B], _effects);
        Assert.True(replica.Meta.IsWhole);
    }

    [Fact]
    public void A_stream_removes_a_former_fallback_copy_that_the_source_has_forgotten()
    {
        Streamed(held: Single(B, 5), SiblingSet.Empty, seenBySource: Dot(B, 5));
        Assert.Same(SiblingSet.Empty, Assert.Single(Of<ReplicaEffect.Store>()).Set);
    }

    [Fact]
    public void A_fallback_copy_that_the_source_has_never_seen_survives_the_stream()
    {
        Streamed(held: SiblingSet.Sync(Single(B, 5), Single(C, 1)), Single(A, 1), seenBySource: Dot(B, 5));
        var kept = Assert.Single(Of<ReplicaEffect.Store>()).Set;
        Assert.Equal([Dot(A, 1), Dot(C, 1)], kept.Siblings.ToArray().Select(sibling => sibling.Dot));
    }

    [Fact]
    public void A_replica_stays_complete_within_a_generation_and_as_the_only_primary_of_a_recovered_ring()
    {
        var replica = Ready();
        replica.OnFence(NextCall(), Epoch.Next().Next(), ReplicaRole.Primary, _effects);
        Assert.True(replica.Meta.IsWhole);
        replica.OnFence(NextCall(), new RingEpoch(Epoch.Generation + 1, 9), ReplicaRole.Primary, _effects, isOnlyPrimary: true);
        Assert.True(replica.Meta.IsWhole);
    }

    [Fact]
    public void A_late_copy_of_a_reaped_key_is_not_resurrected()
    {
        var replica = Ready();
        var written = Write(replica, new WriteRequest());
        var deleted = Write(replica, new WriteRequest { IsDelete = true, Mode = WriteMode.Overwrite });
        Assert.True(replica.CanReap(deleted, Now));
        replica.OnReap(NextCall(), Epoch, SomeKey, deleted.Hash, Now, _effects);
        Settle(replica, deleted);
        Assert.Equal(0, replica.Tree.Keys);
        _effects.Clear();
        replica.OnMerge(NextCall(), Epoch, SomeKey, written, null, Now, _effects);
        Settle(replica, SiblingSet.Empty);
        Assert.Empty(Of<ReplicaEffect.Store>());
    }

    [Fact]
    public void Too_many_siblings_are_refused_on_the_clients_path_only()
    {
        var replica = Ready(options: new ReplicaOptions { MaxSiblings = 2 });
        Write(replica, new WriteRequest());
        var two = Write(replica, new WriteRequest());
        _effects.Clear();
        Coordinate(replica, new WriteRequest());
        Settle(replica, two);
        Assert.Equal(Refusal.TooManySiblings, Assert.Single(Of<ReplicaEffect.Refused>()).Refusal);
        replica.OnMerge(NextCall(), Epoch, SomeKey, Single(B, 1), null, Now, _effects);
        Settle(replica, two);
        Assert.Equal(3, Of<ReplicaEffect.Store>()[^1].Set.Count);
    }

    [Fact]
    public void A_context_with_dots_that_this_incarnation_has_not_minted_is_refused()
    {
        var replica = Ready();
        Coordinate(replica, new WriteRequest { Context = CausalContext.Of(Single(A, 50)) });
        Settle(replica, SiblingSet.Empty);
        Assert.Equal(Refusal.ContextFromFuture, Assert.Single(Of<ReplicaEffect.Refused>()).Refusal);
    }

    [Fact]
    public void The_claim_of_seen_dots_grows_only_with_stored_writes()
    {
        var replica = Ready();
        Coordinate(replica, new WriteRequest());
        replica.OnLoaded(SomeKey, LoadResult.Absent, Now, _effects);
        Assert.Equal(0UL, replica.Origins[FirstOf(A)]);
        StoreAll(replica);
        Assert.Equal(1UL, replica.Origins[FirstOf(A)]);
    }

    [Fact]
    public void A_timestamp_that_is_far_ahead_does_not_affect_later_writes()
    {
        var replica = Ready();
        var nextDay = HybridTimestamp.AtMilliseconds(Now.WallMilliseconds + TimeSpan.MillisecondsPerDay);
        var ahead = SiblingSet.Empty.Update(VersionVector.Empty, Value(B, 1).With(default, nextDay, 0));
        replica.OnMerge(NextCall(), Epoch, SomeKey, ahead, null, Now, _effects);
        Settle(replica, SiblingSet.Empty);

        var written = Write(replica, new WriteRequest { Mode = WriteMode.Overwrite });

        Assert.Equal(HybridTimestamp.AtMilliseconds(Now.WallMilliseconds), written.Siblings[0].Timestamp);
    }

    [Fact]
    public void An_overwrite_supersedes_a_version_that_only_other_primaries_have_reported()
    {
        var missed = Single(B, 1);

        var deleted = Write(Ready(), new WriteRequest { IsDelete = true, Mode = WriteMode.Overwrite, VersionsRead = missed });

        Assert.False(SiblingSet.Sync(deleted, missed).Contains(Dot(B, 1)));
    }

    [Fact]
    public void A_write_is_refused_while_the_durable_lease_is_exhausted()
    {
        var replica = Ready();
        replica.OnIncarnationBegun(Incarnation.Of(A, 2, 1), leaseEnd: 1, Now, _effects);
        var held = Write(replica, new WriteRequest());
        _effects.Clear();

        Coordinate(replica, new WriteRequest());
        Settle(replica, held);

        Assert.Equal(Refusal.NotReady, Assert.Single(Of<ReplicaEffect.Refused>()).Refusal);
        Assert.Empty(Of<ReplicaEffect.Store>());
    }

    [Fact]
    public void An_unreadable_record_is_not_deleted_while_a_merge_may_restore_it()
    {
        var replica = Ready();
        var idle = SomeKey with { Key = Key.Of("idle") };
        replica.OnDamageFound(SomeKey, _effects);
        replica.OnDamageFound(idle, _effects);
        replica.OnMerge(NextCall(), Epoch, SomeKey, Single(B, 1), null, Now, _effects);

        replica.OnExchangeCompleted(B, new SeenClaim(VersionVector.Empty, VersionVector.Empty), [B], _effects);

        Assert.Equal(idle, Assert.Single(Of<ReplicaEffect.Store>()).Key);
    }

    [Fact]
    public void A_tree_that_was_built_beside_damage_is_rebuilt_when_the_replica_becomes_complete()
    {
        var replica = Ready();
        replica.OnDamageFound(SomeKey, _effects);
        var withHoles = replica.Tree;
        withHoles.CompleteScan();

        replica.OnExchangeCompleted(B, new SeenClaim(VersionVector.Empty, VersionVector.Empty), [B], _effects);

        Assert.True(withHoles.IsRetired);
        Assert.Same(replica.Tree, Of<ReplicaEffect.RebuildTree>().Last().Tree);
    }

    [Fact]
    public void A_changing_key_without_its_encoding_is_not_read_as_absent()
    {
        var replica = Ready();
        Coordinate(replica, new WriteRequest());
        replica.OnLoaded(SomeKey, new LoadResult(Single(B, 1)), Now, _effects);

        Assert.False(replica.TryReadChanging(Epoch, SomeKey, out _));
    }

    [Fact]
    public void A_read_of_a_changing_key_at_an_older_epoch_is_only_refused()
    {
        var replica = Ready();
        Coordinate(replica, new WriteRequest());
        replica.OnLoaded(SomeKey, LoadResult.Absent, Now, _effects);
        replica.OnFence(NextCall(), Epoch.Next(), ReplicaRole.Primary, _effects);
        _effects.Clear();

        replica.OnRead(NextCall(), Epoch, SomeKey, Now, _effects);

        Assert.Equal(Refusal.StaleEpoch, Assert.IsType<ReplicaEffect.Refused>(Assert.Single(_effects)).Refusal);
    }

    [Fact]
    public void Keys_are_not_listed_for_a_ring_that_the_replica_has_yet_to_learn()
    {
        var replica = Ready();

        Assert.Equal(Refusal.None, replica.RefusesListing(Epoch));
        Assert.Equal(Refusal.NotReady, replica.RefusesListing(Epoch.Next()));
    }

    [Fact]
    public void Requests_for_a_promise_do_not_pile_up_while_the_disk_hangs()
    {
        var replica = Ready();

        for (var request = 0; request < 2000; request++)
            replica.OnPromise(NextCall(), new Term(1, B), _effects);

        Assert.Equal(Refusal.Busy, Assert.IsType<ReplicaEffect.Refused>(_effects[^1]).Refusal);
    }

    [Fact]
    public void An_exchange_raises_no_watermark_of_a_fallback()
    {
        var replica = Ready(ReplicaRole.Fallback, isWhole: false);

        replica.OnExchangeCompleted(B, new SeenClaim(VersionVector.Of(Dot(B, 5)), VersionVector.Empty), [B], _effects);

        Assert.True(replica.Meta.Watermarks.IsEmpty);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_exchange_that_raises_no_watermark_is_saved_only_by_an_incomplete_replica(bool isWhole)
    {
        var replica = Ready(isWhole: isWhole);

        replica.OnExchangeCompleted(B, new SeenClaim(VersionVector.Empty, VersionVector.Empty), [B], _effects);

        Assert.True(replica.Meta.IsWhole);
        Assert.Equal(isWhole, _effects.Count == 0);
    }

    private Replica Ready(ReplicaRole role = ReplicaRole.Primary, bool isWhole = true, ReplicaOptions? options = null)
    {
        var meta = ReplicaMeta.New with { Role = role, IsWhole = isWhole, Fence = Epoch };
        var replica = new Replica(Partition, meta, stoppedCleanly: false, new HashTree(1), options ?? new ReplicaOptions());
        replica.Start(_effects);
        Assert.IsType<ReplicaEffect.BeginIncarnation>(Assert.Single(_effects));
        replica.OnIncarnationBegun(FirstOf(A), 1000, Now, _effects);
        _effects.Clear();
        return replica;
    }

    /// <summary>A fallback that holds a key becomes a primary, and a stream delivers the source's state of that key.</summary>
    private void Streamed(SiblingSet held, SiblingSet set, Dot seenBySource)
    {
        var replica = Ready(ReplicaRole.Fallback);
        var next = Epoch.Next();
        replica.OnFence(NextCall(), next, ReplicaRole.Primary, _effects);
        replica.OnFenceSaved(next, _effects);
        replica.OnMergeFromSource(NextCall(), next, SomeKey, set, VersionVector.Of(seenBySource), Now, _effects);
        Settle(replica, held);
    }

    private void Drop(Replica replica, SiblingSet held)
    {
        replica.OnDrop(NextCall(), Epoch, SomeKey, held.Hash, ifRetired: true, Now, _effects);
        replica.OnLoaded(SomeKey, new LoadResult(held), Now, _effects);
    }

    private CallId NextCall() => new(++_calls);

    private CallId Coordinate(Replica replica, WriteRequest write)
    {
        var call = NextCall();
        replica.OnCoordinate(call, replica.Fence > Epoch ? Epoch : replica.Fence, SomeKey, write, null, Now, _effects);
        return call;
    }

    private readonly Dictionary<Replica, SiblingSet> _disk = [];

    private SiblingSet Write(Replica replica, WriteRequest write)
    {
        Coordinate(replica, write);
        Settle(replica, _disk.GetValueOrDefault(replica, SiblingSet.Empty));
        return _disk[replica] = Of<ReplicaEffect.Minted>()[^1].Set;
    }

    private void Settle(Replica replica, SiblingSet onDisk)
    {
        replica.OnLoaded(SomeKey, new LoadResult(onDisk), Now, _effects);
        StoreAll(replica);
    }

    private void StoreAll(Replica replica)
    {
        for (var i = 0; i < _effects.Count; i++)
        {
            if (_effects[i] is ReplicaEffect.Store store)
                replica.OnStored(store.Ticket, Now, _effects);
        }
    }

    private List<T> Of<T>() where T : ReplicaEffect => [.. _effects.OfType<T>()];
}
