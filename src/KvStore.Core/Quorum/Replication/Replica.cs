using System.Collections.Immutable;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Transactions;

namespace KvStore.Core.Replication;

/// <summary>
/// One node's copy of a partition. It assigns write IDs (mints dots: an incarnation and a counter), merges states, serves reads,
/// refuses stale epochs and late copies of purged (reaped) keys, and maintains the hash tree. It does no I/O: its driver executes
/// the load and store effects and reports their completion, one event at a time. Not thread-safe.
/// <para>This class only delegates. A call (a request on a key) waits in <see cref="KeyQueues"/> until
/// <see cref="CallScheduler"/> starts it; <see cref="CallEvaluator"/> computes the key's next state, and
/// <see cref="PendingStores"/> stores it and acknowledges the call. <see cref="ReplicaState"/> holds what concerns the whole
/// partition.</para>
/// <para>Invariants: (1) at most one read-merge-write per key is in flight, and calls that arrive meanwhile are applied together
/// after it; (2) dots reach the log in counter order, so a crash leaves a gapless
/// prefix of an incarnation; (3) the replica begins a new incarnation when it drops data that other nodes still hold or a store's
/// outcome is unknown, and mints no dot until the new one is durable; (4) a call is acknowledged only after the store that
/// contains it, and reads do not see that store earlier; (5) only a complete primary replies "not found"; (6) the tree
/// reflects the states that are stored or being stored; (7) on a full disk, it admits only deletes and the calls that ask for
/// the reserve, from any sender.</para>
/// <para><see cref="PendingStores"/> asserts invariants 1, 2 and 4. The protocol simulator checks 3 and 6 under crashes and
/// damage; see <c>SimulationSpec</c>.</para>
/// <para>Based on Riak KV's vnode. Incarnations prevent a replica that has lost data from minting a dot that it has used before,
/// which other replicas would discard as already seen (see Riak KV issues kv679 and #1643).</para>
/// </summary>
internal sealed class Replica
{
    private readonly bool _stoppedCleanly;
    private readonly ReplicaState _state;
    private readonly RetiredEvents _retired;
    private readonly ClientWrites _writes;
    private readonly KeyQueues _queues;
    private readonly PendingStores _stores;
    private readonly CallScheduler _scheduler;

    /// <param name="partition">The partition.</param>
    /// <param name="meta">The metadata stored with the data.</param>
    /// <param name="stoppedCleanly">
    /// Whether the node stopped cleanly and lost nothing since; if so, the incarnation resumes.
    /// </param>
    /// <param name="tree">The hash tree of the stored data; if none was saved, an incomplete one to fill.</param>
    /// <param name="options">The limits.</param>
    /// <param name="retries">The memory that it shares with the node's other replicas; null for one of its own.</param>
    public Replica(
        PartitionId partition, ReplicaMeta meta, bool stoppedCleanly, HashTree tree, ReplicaOptions options,
        RetryMemory? retries = null)
    {
        retries ??= new RetryMemory();
        Partition = partition;
        _stoppedCleanly = stoppedCleanly;
        _state = new ReplicaState(meta, tree, options, retries.Replies);
        _retired = new RetiredEvents(_state);
        _writes = new ClientWrites(options, retries.Requests);
        _queues = new KeyQueues(_state.Fence, _state.Terms, options.MaxPending);
        _stores = new PendingStores(_state, _queues, options.SmallObjectBytes);
        _scheduler = new CallScheduler(_state, _queues, new CallEvaluator(_state, _queues, _writes, _retired), _stores, options);
    }

    public PartitionId Partition { get; }

    /// <summary>The page store for large objects. Without it, every object is a single record.</summary>
    public IPageStore? Pages
    {
        get => _stores.Pages;
        init => _stores.Pages = value;
    }

    /// <summary>
    /// Returns a key's stored state if it is readable without blocking, so that a single-key call runs at once. If it returns
    /// null, a load effect follows.
    /// </summary>
    public Func<BucketKey, SiblingSet?>? ReadCached
    {
        get => _scheduler.ReadCached;
        init => _scheduler.ReadCached = value;
    }

    /// <summary>Returns whether the disk has only its reserve left.</summary>
    public Func<bool> IsDiskFull { get; init; } = static () => false;

    /// <summary>Returns whether the disk can read a key's record, and its bytes are not a valid state.</summary>
    public Predicate<BucketKey> IsUndecodable { get; init; } = static _ => true;

    /// <summary>Primary or fallback; changes with the ring.</summary>
    public ReplicaRole Role => _state.Role;

    /// <summary>The metadata stored with the data.</summary>
    public ReplicaMeta Meta => _state.Meta;

    /// <summary>The hash tree of the stored data. A fallback's is never complete and is not used in exchanges.</summary>
    public HashTree Tree => _state.Tree.Current;

    /// <summary>Messages of older epochs are refused.</summary>
    public RingEpoch Fence => _state.Fence.Epoch;

    /// <summary>
    /// The highest fence that is on disk and has no older call in flight. Anti-entropy and handoff wait for it.
    /// </summary>
    public RingEpoch ConfirmedFence => _state.Fence.Confirmed;

    /// <summary>Reads and writes of lower terms are refused.</summary>
    public Term Promised => _state.Terms.Promised;

    /// <summary>Whether any change is held back from storage. If so, call <see cref="ExpireProposals"/> periodically.</summary>
    public bool HasProposals => !_stores.Proposals.IsEmpty;

    /// <summary>The current incarnation; null after one has ended, until the next is durable.</summary>
    public Incarnation? CurrentIncarnation => _state.Incarnation.Current;

    /// <summary>The number of calls in flight.</summary>
    public int PendingCalls => _queues.Calls;

    /// <summary>The writes (dots, also called events) that this replica is known to have seen, across all keys.</summary>
    public SeenEvents Seen => _state.Seen;

    /// <summary>For the current and earlier incarnations, the counter up to which all writes are stored here.</summary>
    /// <remarks>
    /// A peer that completes an anti-entropy exchange begun after this was read has received all these writes, and may raise its
    /// watermarks (<see cref="ReplicaMeta.Watermarks"/>) to these counters.
    /// </remarks>
    public VersionVector Origins => _state.Origins;

    /// <summary>The origins and watermarks to send to the peer at the start of an anti-entropy exchange.</summary>
    public SeenClaim SeenClaim => new(Origins, Seen.Watermarks);

    /// <summary>The replies of the commands whose changes are stored here.</summary>
    public ReplyCache CachedReplies => _state.Replies;

    /// <inheritdoc cref="ClientWrites.LatestTimestamp"/>
    public HybridTimestamp LatestTimestamp(ReplicaTime time) => _writes.LatestTimestamp(time);

    /// <summary>The reservations that are stored here. The driver loads them whenever it opens the replica.</summary>
    public HeldParts Reserved => _state.Reserved;

    /// <inheritdoc cref="RetiredEvents.Remaining"/>
    public VersionVector ToRetire => _retired.Remaining;

    /// <inheritdoc cref="RetiredEvents.CoversAll"/>
    public bool IsRetired => _retired.CoversAll;

    /// <summary>Starts the replica, and requests an incarnation or more counters if needed.</summary>
    public void Start(List<ReplicaEffect> effects) => _state.Start(_stoppedCleanly, effects);

    /// <summary>Loads what a read or a write will use into the <see cref="ProcessorCache"/>.</summary>
    public void Prefetch(bool isWrite)
    {
        ProcessorCache.Load(_queues);
        ProcessorCache.Load(_state.Fence);
        ProcessorCache.Load(_state.Meta);
        ProcessorCache.Load(_state.Reserved);
        if (!isWrite)
            return;
        ProcessorCache.Load(_writes);
        ProcessorCache.Load(_scheduler);
        ProcessorCache.Load(_stores.Proposals);
        ProcessorCache.Load(_state.Terms);
        ProcessorCache.Load(_state.Incarnation);
        ProcessorCache.Load(_state.Tree.Current);
    }

    // Calls on keys.

    /// <summary>Coordinates a client's write. Replies with Minted and then Stored, or with Refused.</summary>
    public void OnCoordinate(
        CallId call, RingEpoch epoch, BucketKey key, WriteRequest write, NodeId? fallbackFor, ReplicaTime time,
        List<ReplicaEffect> effects)
    {
        if (IsDiskFull() && !write.IsDelete)
        {
            RefuseForSpace(call, effects);
            return;
        }

        var pending = _queues.NewCall(call, CallKind.Coordinate, epoch);
        pending.Write = write;
        pending.FallbackFor = fallbackFor;
        pending.Term = write.Term;
        var isTermAdmitted = AdmitTerm(pending, effects);
        if (isTermAdmitted)
            _scheduler.Submit(key, pending, time, effects);
    }

    /// <summary>
    /// Runs a batch and stores its change. Replies as for a coordinated write; a batch that changes nothing is answered
    /// immediately, without a dot.
    /// </summary>
    public void OnBatch(CallId call, RingEpoch epoch, CommandBatch batch, ReplicaTime time, List<ReplicaEffect> effects)
    {
        if (IsDiskFull() && batch.MayStoreValue)
        {
            RefuseForSpace(call, effects);
            return;
        }

        var pending = _queues.NewCall(call, CallKind.Coordinate, epoch);
        pending.Batch = batch;
        pending.Term = batch.Mandate?.Term ?? Term.None;
        var isTermAdmitted = AdmitTerm(pending, effects);
        if (!isTermAdmitted)
            return;
        if (batch.Keys is [var only])
        {
            _scheduler.Submit(only.Name, pending, time, effects);
            return;
        }

        // Unlike Submit, EnqueueMultiKey does not check the epoch. A batch of an older one would be acknowledged after a move has
        // copied its keys, and the new primary would lack it.
        var isEpochAdmitted = _queues.Admit(call, epoch, effects);
        if (isEpochAdmitted)
            _scheduler.EnqueueMultiKey(batch.Keys.Select(static key => key.Name), pending, time, effects);
    }

    /// <summary>Merges a state from a write, repair, hint, exchange or handoff. Replies with Stored or Refused.</summary>
    public void OnMerge(
        CallId call, RingEpoch epoch, BucketKey key, SiblingSet set, NodeId? fallbackFor, ReplicaTime time,
        List<ReplicaEffect> effects, Replicated? from = null)
    {
        if (IsDiskFull() && !ReserveRule.Allows(set, from))
        {
            RefuseForSpace(call, effects);
            return;
        }

        var merge = _queues.NewCall(call, CallKind.Merge, epoch);
        merge.Set = set;
        merge.FallbackFor = fallbackFor;
        merge.Term = from?.Term ?? Term.None;
        if (from is { } leader)
        {
            merge.Replies = leader.Replies;
            merge.ReadClocks = leader.ReadClocks;
            merge.LacksValue = leader.LacksValue;
        }

        var isTermAdmitted = AdmitTerm(merge, effects);
        if (isTermAdmitted)
            _scheduler.Submit(key, merge, time, effects);
    }

    /// <summary>Merges the states of several keys atomically. Replies with Stored or Refused.</summary>
    public void OnMergeMultiKey(
        CallId call, RingEpoch epoch, ImmutableArray<KeyState> states, NodeId? fallbackFor, Replicated from,
        ReplicaTime time, List<ReplicaEffect> effects)
    {
        if (IsDiskFull() && !ReserveRule.Allows(states, from))
        {
            RefuseForSpace(call, effects);
            return;
        }

        var merge = new ReplicaCall(call, CallKind.Merge, epoch)
        {
            States = states, FallbackFor = fallbackFor, Replies = from.Replies, Term = from.Term, ReadClocks = from.ReadClocks,
        };
        var isTermAdmitted = AdmitTerm(merge, effects);
        if (!isTermAdmitted)
            return;

        // As for a batch, a change of an older epoch must not be acknowledged behind the fence.
        var isEpochAdmitted = _queues.Admit(call, epoch, effects);
        if (isEpochAdmitted)
            _scheduler.EnqueueMultiKey(states.Select(static state => state.Key), merge, time, effects);
    }

    /// <summary>
    /// Merges the full state that a fill's source held for a key, which may be <see cref="SiblingSet.Empty"/>. Versions left
    /// from this replica's time as a fallback are removed if the source has seen them and no longer holds them. Replies with
    /// Stored or Refused.
    /// </summary>
    public void OnMergeFromSource(
        CallId call, RingEpoch epoch, BucketKey key, SiblingSet set, VersionVector seenBySource, ReplicaTime time,
        List<ReplicaEffect> effects)
    {
        if (IsDiskFull() && !ReserveRule.Allows(set, from: null))
        {
            RefuseForSpace(call, effects);
            return;
        }

        var seen = _scheduler.Fetches.HasCompared(key, set) ? SeenEvents.None : new SeenEvents(seenBySource, default);
        _scheduler.Submit(key, new ReplicaCall(call, CallKind.Merge, epoch) { Set = set, SeenBySender = seen }, time, effects);
    }

    private void RefuseForSpace(CallId call, List<ReplicaEffect> effects) =>
        effects.Add(new ReplicaEffect.Refused(call, Refusal.Busy, Fence));

    /// <summary>Whether a read at this epoch can bypass the queue, as most can.</summary>
    /// <remarks>The driver then only passes the stored state to <see cref="ReadReplyOf"/>.</remarks>
    public bool CanReadDirectly(RingEpoch epoch, BucketKey key)
    {
        // A coordinator with an old ring would count this replica toward a quorum that no longer overlaps the writes.
        if (_queues.RefusalAt(epoch) != Refusal.None)
            return false;

        // Storage may already show a state whose store has not completed, and which a crash can still lose.
        return !HasCalls(key);
    }

    /// <summary>Whether the key's record, or its absence, is the whole reply to a read, unless it is a large object.</summary>
    public bool CanReplyWithBytes(RingEpoch epoch, BucketKey key) => CanReadDirectly(epoch, key) && IsRecordWholeReply(key);

    /// <summary>Like <see cref="CanReplyWithBytes"/> for a key that is being written, whose record is in memory.</summary>
    public bool TryReadChanging(RingEpoch epoch, BucketKey key, out ReadOnlyMemory<byte> stored)
    {
        stored = default;
        if (_queues.Find(key) is not { StoredState: { } held, Storing: not null })
            return false;
        stored = held.Encoded.Bytes;

        // Not every state keeps its encoding. The coordinator would take the empty bytes for "not found".
        if (stored.IsEmpty && !held.IsEmpty)
            return false;
        return _queues.RefusalAt(epoch) == Refusal.None && IsRecordWholeReply(key);
    }

    /// <summary>Whether a reply needs none of the marks that stored bytes cannot carry.</summary>
    private bool IsRecordWholeReply(BucketKey key)
    {
        // Bytes count as a complete primary's reply. One that has lost an acknowledged write would help to outvote it.
        if (!Meta.IsCompletePrimary)
            return false;

        // The reader must wait for the transaction. It may have seen the commit in another partition, and would now read the
        // value from before it.
        return Reserved.MarksOf(key).IsEmpty;
    }

    /// <summary>Returns this replica's reply to a read.</summary>
    public ReadReply ReadReplyOf(BucketKey key, SiblingSet held)
    {
        var reply = _state.ReplyTo(key, held);
        Invariant.Check(reply.Kind != ReadReplyKind.NotFound || Meta.IsCompletePrimary, "only a complete primary denies a key");
        return reply;
    }

    /// <summary>Returns the dot of a recent write that the stored state contains or has superseded, or null.</summary>
    public Dot? DotOf(RequestId request, SiblingSet held)
    {
        if (_writes.RememberedDot(request) is not { } dot)
            return null;

        // An id is remembered before its write is stored. The leader replicates this state in place of the write, so it would
        // acknowledge a write that the state lacks. Below the watermarks, the write was superseded and reaped.
        return held.Context.Covers(dot) || Meta.Watermarks.Covers(dot) ? dot : null;
    }

    /// <summary>
    /// Whether it knows of a write that the stored state lacks, for example because its store has only begun. A reply without the
    /// dot would prove to the leader that there is no such write, and the repetition would get a second dot.
    /// </summary>
    public bool IsInDoubt(RequestId request, SiblingSet held)
    {
        if (_writes.RememberedDot(request) is null)
            return false;
        return DotOf(request, held) is null && SiblingView.FindRequest(held, request) is null;
    }

    /// <summary>
    /// Returns the time for which it has forgotten no plain write that it led or accepted. The reply cache records the events
    /// that affect commands too, such as a restart, a lost proposal or a change of the primaries.
    /// </summary>
    public TimeSpan RequestsIntactFor(TimeSpan now) =>
        TimeSpan.FromTicks(Math.Min(_writes.RequestsIntactFor(now).Ticks, CachedReplies.IntactFor(now).Ticks));

    /// <summary>Reads a key. Replies with Answered or Refused.</summary>
    public void OnRead(CallId call, RingEpoch epoch, BucketKey key, ReplicaTime time, List<ReplicaEffect> effects)
    {
        if (_queues.Find(key)?.StoredState is not { } held)
        {
            _scheduler.Submit(key, new ReplicaCall(call, CallKind.Read, epoch), time, effects);
            return;
        }

        // The read neither waits for the key's write in flight nor sees it. That write may be a proposal, which can stay
        // undecided for seconds and then be discarded.
        var isEpochAdmitted = _queues.Admit(call, epoch, effects);
        if (isEpochAdmitted)
            effects.Add(new ReplicaEffect.Answered(call, ReadReplyOf(key, held)));
    }

    /// <summary>
    /// Returns the reason to refuse a key listing at this epoch, if any. Like "not found", a listing may come only from a
    /// complete primary.
    /// </summary>
    public Refusal RefusesListing(RingEpoch epoch)
    {
        if (epoch < Fence)
            return Refusal.StaleEpoch;

        // The replica does not know its role in a newer ring, and may still hold keys of a bucket that has been emptied there.
        if (epoch > Fence)
            return Refusal.NotReady;
        return Meta.IsCompletePrimary ? Refusal.None : Refusal.NotReady;
    }

    /// <summary>
    /// Drops a fallback's copy if it is still the state that was delivered, and ends the incarnation, because a later write's
    /// version vector would otherwise supersede the dropped writes. The caller has just checked that no hint for the key is
    /// undelivered. With
    /// <paramref name="ifRetired"/>, the copy stays unless <see cref="IsRetired"/> still holds. Replies with Stored or Refused.
    /// </summary>
    public void OnDrop(
        CallId call, RingEpoch epoch, BucketKey key, ulong deliveredHash, bool ifRetired, ReplicaTime time,
        List<ReplicaEffect> effects) =>
        _scheduler.Submit(
            key, new ReplicaCall(call, CallKind.Drop, epoch) { Hash = deliveredHash, IfRetired = ifRetired }, time, effects);

    /// <inheritdoc cref="ReplicaState.CanReap"/>
    public bool CanReap(SiblingSet set, ReplicaTime time) => _state.CanReap(set, time);

    /// <summary>Whether this replica agrees to reap a key. A reserved one stays, because a result may build on it.</summary>
    public bool CanReap(BucketKey key, SiblingSet set, ReplicaTime time) => Reserved.MarksOf(key).IsEmpty && CanReap(set, time);

    /// <summary>Removes a deleted or expired key that all primaries agreed to reap, if its state is unchanged.</summary>
    /// <remarks>The incarnation continues: the key's clock is below the watermarks. Replies with Stored or Refused.</remarks>
    public void OnReap(
        CallId call, RingEpoch epoch, BucketKey key, ulong agreedHash, ReplicaTime time, List<ReplicaEffect> effects) =>
        _scheduler.Submit(key, new ReplicaCall(call, CallKind.Reap, epoch) { Hash = agreedHash }, time, effects);

    /// <summary>Removes a key that another primary has reaped, if its state is unchanged.</summary>
    /// <remarks>That primary has seen every event of the state and holds nothing. Replies with Stored or Refused.</remarks>
    public void OnForget(
        CallId call, RingEpoch epoch, BucketKey key, ulong shownHash, ReplicaTime time, List<ReplicaEffect> effects) =>
        _scheduler.Submit(key, new ReplicaCall(call, CallKind.Forget, epoch) { Hash = shownHash }, time, effects);

    // Terms.

    /// <summary>Promises to refuse lower terms. Replies with Promised or Refused.</summary>
    public void OnPromise(CallId call, Term term, List<ReplicaEffect> effects)
    {
        _state.Promise(term, effects);

        // While the disk hangs, no promise becomes durable, and candidates keep repeating their requests.
        if (_state.Terms.IsFull)
            effects.Add(new ReplicaEffect.Refused(call, Refusal.Busy, Fence));
        else
            _state.Terms.Await(call, term, effects);
    }

    /// <summary>Whether a leader may read in this term: it is promised, and nothing of a lower term is in flight.</summary>
    public bool IsConfirmed(Term term) => _state.Terms.IsConfirmed(term);

    /// <summary>A promise is durable.</summary>
    public void OnTermSaved(Term term, List<ReplicaEffect> effects) => _state.Terms.OnSaved(term, effects);

    /// <inheritdoc cref="CallScheduler.OnVerdict"/>
    public void OnVerdict(Proposal proposal, ProposalVerdict verdict, ReplicaTime time, List<ReplicaEffect> effects) =>
        _scheduler.OnVerdict(proposal, verdict, time, effects);

    /// <summary>Discards the proposals whose coordinators have failed to decide on them.</summary>
    public void ExpireProposals(ReplicaTime time, List<ReplicaEffect> effects)
    {
        foreach (var proposal in _stores.Proposals.Overdue(time.Now))
        {
            // A coordinator that has failed sends no verdict, so the key and all later writes would wait forever. It may have
            // sent the write first, so the proposal counts as unanswered, and not as rejected.
            proposal.Undecided = 1;
            OnVerdict(proposal, ProposalVerdict.Unanswered, time, effects);
        }
    }

    /// <summary>Refuses a call of a superseded term, and returns false. A higher term is promised implicitly.</summary>
    private bool AdmitTerm(ReplicaCall call, List<ReplicaEffect> effects)
    {
        // This replica has missed the election. Unless it promises now, it would store the new leader's write, and then still
        // accept one of the deposed leader.
        _state.Promise(call.Term, effects);

        // The new leader has found no trace of an attempt here, and has run it again. If this replica now accepted the old
        // leader's delayed write, the request would take effect twice.
        if (!_state.Terms.Refuses(call.Term))
            return true;
        effects.Add(new ReplicaEffect.Refused(call.Id, Refusal.StaleTerm, Fence));
        return false;
    }

    // Storage.

    /// <inheritdoc cref="CallScheduler.OnLoaded"/>
    public void OnLoaded(BucketKey key, LoadResult result, ReplicaTime time, List<ReplicaEffect> effects) =>
        _scheduler.OnLoaded(key, result, time, effects);

    public bool HasCalls(BucketKey key) => _queues.Find(key) is not null;

    /// <summary>Whether a state of the key is being stored. Other nodes may have received it already.</summary>
    public bool IsStoring(BucketKey key) => _queues.Find(key)?.Storing is not null;

    /// <inheritdoc cref="PendingStores.OnLogged"/>
    public void OnLogged(StoreTicket ticket, List<ReplicaEffect> effects) => _stores.OnLogged(ticket, effects);

    /// <inheritdoc cref="CallScheduler.OnStored"/>
    public void OnStored(StoreTicket ticket, ReplicaTime time, List<ReplicaEffect> effects) =>
        _scheduler.OnStored(ticket, time, effects);

    /// <inheritdoc cref="ReplicaState.OnDamageFound"/>
    public void OnDamageFound(BucketKey key, List<ReplicaEffect> effects) => _state.OnDamageFound(key, effects);

    /// <summary>Ends all calls after storage failed and was reopened; <c>meta</c> was read after reopening.</summary>
    /// <remarks>Writes in flight may or may not have been stored, and pending loads are lost.</remarks>
    public void OnStorageLost(ReplicaMeta meta, List<ReplicaEffect> effects)
    {
        _queues.RefuseAll(effects);

        // A late verdict would otherwise store a proposal whose calls have ended.
        _stores.Clear();
        _scheduler.Fetches.ForgetComparisons();

        // The retry of a write that was lost would count as a duplicate, and never be applied.
        _writes.ClearRecentRequests();
        _state.OnStorageLost(meta, effects);

        // A lost write may exist on other nodes. A later dot of the same incarnation would cover it, and they would discard it.
        Invariant.Check(CurrentIncarnation is null, "an incarnation ends when the outcome of a store is unknown");
    }

    /// <summary>
    /// Called after storage has deleted the keys of dropped buckets, with no call in flight and before the fence is raised. The
    /// caller subtracts those keys from the <see cref="Tree"/>, or calls <see cref="RebuildTree"/>.
    /// </summary>
    public void OnBucketsGone(TimeSpan now)
    {
        Invariant.Check(_queues.Calls == 0 && _stores.IsEmpty);
        _queues.Clear();
        _writes.ForgetRecentRequests(now);
        _state.OnBucketsGone();
    }

    /// <summary>Replaces the tree with one for about this many keys, which a scan fills. That ends its exchanges.</summary>
    public void RebuildTree(long keys, List<ReplicaEffect> effects) => _state.Tree.Rebuild(Role, effects, keys);

    // Large objects.

    /// <inheritdoc cref="PendingFetches.OnFetched"/>
    public void OnFetched(CellFetch fetch, ReplicaTime time, List<ReplicaEffect> effects) =>
        _scheduler.Fetches.OnFetched(fetch, time, effects);

    /// <inheritdoc cref="PendingFetches.OnFailed"/>
    public void OnFetchFailed(CellFetch fetch, ReplicaTime time, List<ReplicaEffect> effects) =>
        _scheduler.Fetches.OnFailed(fetch, time, effects);

    /// <inheritdoc cref="PendingFetches.OnSlow"/>
    public void OnFetchSlow(CellFetch fetch, ReplicaTime time, List<ReplicaEffect> effects) =>
        _scheduler.Fetches.OnSlow(fetch, time, effects);

    /// <summary>
    /// Discards an object that has lost a page. Its record would otherwise still match those of the other primaries, and they
    /// would never repair it.
    /// </summary>
    public void OnPageLost(BucketKey key, ReplicaTime time, List<ReplicaEffect> effects) =>
        _scheduler.EnqueueMultiKey([key], new ReplicaCall(CallId.None, CallKind.Discard, Fence), time, effects);

    // Incarnations and watermarks.

    /// <summary>
    /// Called when a new incarnation and its first lease are durable. A lease is a range of dot counters that is reserved on
    /// disk, here 1 to <paramref name="leaseEnd"/>.
    /// </summary>
    public void OnIncarnationBegun(Incarnation incarnation, ulong leaseEnd, ReplicaTime time, List<ReplicaEffect> effects)
    {
        _state.OnIncarnationBegun(incarnation, leaseEnd);
        _scheduler.ResumeAll(time, effects);
    }

    /// <inheritdoc cref="ReplicaState.EndIncarnation"/>
    public void EndIncarnation(List<ReplicaEffect> effects) => _state.EndIncarnation(effects);

    /// <summary>Requests an incarnation if the replica has none.</summary>
    public void RequestIncarnation(List<ReplicaEffect> effects)
    {
        if (CurrentIncarnation is null)
            _state.Incarnation.RequestNew(effects);
    }

    /// <inheritdoc cref="ReplicaState.OnLeaseExtended"/>
    public void OnLeaseExtended(Incarnation incarnation, ulong end) => _state.OnLeaseExtended(incarnation, end);

    /// <inheritdoc cref="ReplicaState.OnRecovered"/>
    public void OnRecovered(Incarnation earlier, ulong counter, List<ReplicaEffect> effects) =>
        _state.OnRecovered(earlier, counter, effects);

    /// <inheritdoc cref="ReplicaState.AdoptOrigins"/>
    public void AdoptOrigins(VersionVector origins, List<ReplicaEffect> effects) => _state.AdoptOrigins(origins, effects);

    /// <summary>
    /// Raises the watermarks to the peer's origins at the start of an exchange whose results are all stored. Only this and
    /// <see cref="OnFilled"/> raise a watermark. An incomplete replica becomes complete after doing so with every other primary.
    /// </summary>
    public void OnExchangeCompleted(
        NodeId peer, SeenClaim byPeer, IEnumerable<NodeId> otherPrimaries, List<ReplicaEffect> effects)
    {
        // A fallback drops keys that are still live, so it cannot claim to have seen a range of dots.
        if (Role != ReplicaRole.Primary)
            return;

        // An incomplete replica must record even an exchange that raises no watermark, or it would never become complete.
        if (Meta.IsWhole && Meta.Watermarks.Covers(byPeer.Origins))
            return;

        // No other primary has replaced the records that are still unreadable. Each scan would find them again, and make the
        // replica incomplete again.
        var hasBecomeComplete = _state.RecordExchange(peer, byPeer, otherPrimaries);
        if (hasBecomeComplete)
            _stores.DeleteUnreadable(IsUndecodable, effects);
        _state.Save(effects);
    }

    /// <inheritdoc cref="RetiredEvents.OnSeenRequest"/>
    public (Incarnation PrimaryIncarnation, VersionVector Seen)? OnSeenRequest(RingEpoch epoch, List<ReplicaEffect> effects) =>
        _retired.OnSeenRequest(epoch, effects);

    /// <inheritdoc cref="RetiredEvents.TryAdopt"/>
    public bool TryAdopt(RingEpoch epoch, Incarnation primaryIncarnation, VersionVector origins, List<ReplicaEffect> effects) =>
        _retired.TryAdopt(epoch, primaryIncarnation, origins, effects);

    /// <inheritdoc cref="RetiredEvents.Add"/>
    public void OnRetired(VersionVector origins) => _retired.Add(origins);

    // Ring changes.

    /// <inheritdoc cref="ReplicaState.OnFence"/>
    public void OnFence(
        CallId call, RingEpoch epoch, ReplicaRole role, List<ReplicaEffect> effects, bool isOnlyPrimary = false)
    {
        // A fallback may be sent reaped versions again.
        if (role != Role)
            _scheduler.Fetches.ForgetComparisons();
        _state.OnFence(call, epoch, role, isOnlyPrimary, effects);
    }

    /// <summary>A fence is durable.</summary>
    public void OnFenceSaved(RingEpoch epoch, List<ReplicaEffect> effects)
    {
        _state.Fence.OnSaved(epoch);
        _state.Fence.Confirm(effects);
    }

    /// <inheritdoc cref="ReplicaState.OnFilled"/>
    public bool OnFilled(bool fillSuffices, List<ReplicaEffect> effects) => _state.OnFilled(fillSuffices, effects);
}
