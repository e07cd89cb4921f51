using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;

namespace KvStore.Core.Replication;

/// <summary>
/// Issues a replica's writes to storage, tracks them until they are durable, and acknowledges the calls that they contain. Owned
/// by one <see cref="Replica"/>; not thread-safe.
/// <para>
/// Invariants: (1) the tickets and store effects of minted writes are in the order of their dots; (2) a new state becomes visible
/// to reads, and its calls are acknowledged, only when its store has completed; (3) the hash tree changes with the store effect.
/// Only a scan can check the last one: every run of the protocol simulator compares the tree with the data.
/// </para>
/// </summary>
internal sealed class PendingStores(ReplicaState state, KeyQueues queues, int smallObjectBytes)
{
    private readonly Dictionary<StoreTicket, PendingKey> _stores = [];
    private long _lastTicket;

    /// <summary>The last ticket that went to storage among those that must keep their order.</summary>
    private long _lastOrderedTicket;

    /// <summary>Whether a key was found damaged after it was loaded, so that the tree may or may not contain it.</summary>
    private bool _isTreeUncertain;

    public IPageStore? Pages { get; set; }

    public ProposalQueue Proposals { get; } = new();

    public bool IsEmpty => _stores.Count == 0;

    /// <summary>Connects the record of a large object to its pages.</summary>
    public SiblingSet Open(BucketKey key, SiblingSet set) => set.Cells.IsLarge ? set.With(set.Cells.On(Pages!, key)) : set;

    /// <summary>Stores the next state of a key, which completes its calls in flight.</summary>
    public void Store(PendingKey pending, SiblingSet next, ulong mintedBefore, List<ReplicaEffect> effects)
    {
        Invariant.Check(pending.Storing is null, "a key has at most one store in flight");
        pending.Storing = next;
        Issue(pending, mintedBefore, effects);
    }

    /// <summary>
    /// Stores the changed keys atomically. The call is attached to the last key, whose store effect submits the writes of all
    /// keys as one storage batch.
    /// </summary>
    public void StoreMultiKey(
        ReplicaCall call, SiblingSet[] next, ulong mintedBefore, ReplicaTime time, List<ReplicaEffect> effects)
    {
        var keys = call.Keys!;
        foreach (var key in keys)
            Invariant.Check(key.Storing is null, "a call on several keys runs only when all are free");

        List<PendingKey> changed = new(keys.Length);
        for (var i = 0; i < keys.Length; i++)
        {
            // A fallback stores even an unchanged key, because the store records its hint. The copy would otherwise count toward
            // the quorum, and might never be delivered to that primary.
            if (call.FallbackFor is null && ReferenceEquals(next[i], keys[i].StoredState))
                continue;
            keys[i].Storing = next[i];
            changed.Add(keys[i]);
        }

        // A script that only publishes must be proposed too. A deposed leader would otherwise deliver its messages, and the new
        // leader would deliver them again.
        if (changed.Count == 0 && call.ProposesMessages)
        {
            keys[0].Storing = next[0];
            changed.Add(keys[0]);
        }

        var last = changed.Count == 0 ? keys[0] : changed[^1];
        last.InFlight.Add(call);
        if (changed.Count == 0)
        {
            AcknowledgeUnchanged(last, time, effects);
            return;
        }

        changed.RemoveAt(changed.Count - 1);
        last.StoredWith = [.. changed];
        Issue(last, mintedBefore, effects);
    }

    /// <summary>Passes the accepted proposals at the head of the queue to storage.</summary>
    public void StoreAccepted(List<ReplicaEffect> effects)
    {
        while (Proposals.TakeAccepted() is { } accepted)
        {
            Invariant.Check(_stores.ContainsKey(accepted.Ticket), "a discarded proposal is never stored");
            WriteInOrder(accepted.Ticket, accepted.Key, effects);
        }
    }

    /// <summary>Refuses the calls of a proposal that will not be stored. Returns the keys that it frees.</summary>
    public PendingKey[] Discard(Proposal proposal, List<ReplicaEffect> effects)
    {
        Invariant.Check(!proposal.IsAccepted, "an accepted proposal is stored");
        var pending = proposal.Key;
        PendingKey[] keys = [.. pending.StoredWith, pending];
        _stores.Remove(proposal.Ticket);

        // The origins stop below the dots of every store in flight. They would never pass this one, and no later tombstone of the
        // incarnation would be reaped. If the dots may exist elsewhere, the incarnation has already ended.
        state.Incarnation.OnStored(proposal.Ticket);
        pending.IsMintReported = false;
        pending.StoredWith = [];
        foreach (var key in keys)
        {
            key.Storing = null;
            TrackReservations(key);
        }

        // A primary has stored the write, and its acknowledgment is lost. After an ordinary refusal, the origin would retry it as
        // a first attempt, and both would take effect.
        var refusal = proposal.MayHaveSpread ? Refusal.OutcomeUnknown : Refusal.NotReady;
        foreach (var call in pending.InFlight)
            queues.Refuse(call, refusal, effects);
        pending.InFlight.Clear();
        return keys;
    }

    /// <summary>Completes the calls in flight at a key without a store, because they changed nothing.</summary>
    public void AcknowledgeUnchanged(PendingKey pending, ReplicaTime time, List<ReplicaEffect> effects)
    {
        Invariant.Check(pending.Storing is null, "no call is acknowledged ahead of its key's store");
        foreach (var call in pending.InFlight)
        {
            if (call.Kind == CallKind.Coordinate)
                effects.Add(new ReplicaEffect.Minted(call.Id, call.Result, pending.StoredState!));
            Acknowledge(call, pending.StoredState!, time, effects);
        }

        pending.InFlight.Clear();
        if (pending.Waiting.Count == 0)
            queues.Remove(pending);

        // These may have been the last calls of an older epoch. No store follows to confirm the fence, and a move would wait.
        state.Fence.Confirm(effects);
    }

    /// <summary>A store is in the log, and will be as durable as configured unless the node dies first.</summary>
    public void OnLogged(StoreTicket ticket, List<ReplicaEffect> effects)
    {
        // A proposal was announced when it was issued, and its coordinators have already replicated it.
        if (_stores.TryGetValue(ticket, out var pending) && !pending.IsMintReported)
            Announce(pending, proposal: null, effects);
    }

    /// <summary>Acknowledges the calls of a durable store. Returns the keys that it frees; null for an unknown ticket.</summary>
    public (PendingKey Last, PendingKey[] Others)? Complete(StoreTicket ticket, ReplicaTime time, List<ReplicaEffect> effects)
    {
        // The deletion of an unreadable record has no calls, and those of a lost store were refused.
        if (!_stores.Remove(ticket, out var pending))
            return null;
        var stored = pending.Storing;
        Invariant.Check(stored is not null, "a key holds its new state until the store completes");

        // OnLogged is optional. A coordinator that was not told the dot would ignore the acknowledgment, and time out.
        if (!pending.IsMintReported)
            Announce(pending, proposal: null, effects);
        state.Incarnation.OnStored(ticket);

        // Only now do reads see the state. Any earlier, they could return a value that a crash or a verdict then discards.
        var others = pending.StoredWith;
        pending.StoredState = stored;
        pending.Storing = null;
        pending.IsMintReported = false;
        pending.StoredWith = [];
        foreach (var other in others)
        {
            other.StoredState = other.Storing;
            other.Storing = null;
            TrackReservations(other);
        }

        TrackReservations(pending);
        foreach (var call in pending.InFlight)
        {
            Acknowledge(call, stored, time, effects);
            queues.Recycle(call);
        }

        pending.InFlight.Clear();
        return (pending, others);
    }

    /// <summary>Deletes the idle records that cannot be decoded after exchanges with all other primaries.</summary>
    /// <remarks>No primary has these keys, so they were reaped.</remarks>
    public void DeleteUnreadable(Predicate<BucketKey> isUndecodable, List<ReplicaEffect> effects)
    {
        var unreadable = state.ClearAllDamage();
        foreach (var key in unreadable.Order())
        {
            // A merge may be restoring the key. The deletion would follow its store in the log, and erase an acknowledged write.
            if (queues.Find(key) is not null)
                continue;

            // After a read that failed only once, the record is intact. The exchanges found no difference, and left it.
            if (!isUndecodable(key))
                continue;
            var ticket = NextTicket();
            var pages = Pages is null ? null : new PageBatch(Pages, key);
            pages?.DeleteRemains(CellMap.None);
            effects.Add(new ReplicaEffect.Store(ticket, key, SiblingSet.Empty, []) { Pages = pages });
        }

        // The last scan has skipped what it could not read, which may be readable again.
        if (unreadable.Length > 0)
            state.Tree.Rebuild(state.Role, effects);
    }

    /// <summary>Forgets the stores in flight, whose outcome is unknown.</summary>
    public void Clear()
    {
        _stores.Clear();
        Proposals.Clear();
    }

    /// <summary>
    /// Assigns a ticket (ID) to the storage write of this key's calls. A write that has minted dots is queued if it is a proposal
    /// or if proposals are pending, so that dots reach the commit log in order. Any other write goes to storage at once.
    /// </summary>
    private void Issue(PendingKey pending, ulong mintedBefore, List<ReplicaEffect> effects)
    {
        var ticket = NextTicket();
        _stores.Add(ticket, pending);
        state.Incarnation.OnIssued(ticket, mintedBefore);

        // A reservation counts from now on, because other nodes may get it before it is stored here. A plain write that ran
        // meanwhile would change a reserved key.
        TrackReservations(pending);
        foreach (var other in pending.StoredWith)
            TrackReservations(other);

        var hasMinted = state.Incarnation.LastMinted > mintedBefore;
        var hasEffect = hasMinted || pending.InFlight is [{ ProposesMessages: true }];

        // A merge mints nothing, so it need not wait. A deposed leader's undecided proposal would otherwise delay its
        // acknowledgments of the new leader's writes to other keys.
        if (!hasEffect && !MayOvertakePart(pending))
        {
            Write(ticket, pending, effects);
            return;
        }

        // A proposal waits for its verdict. If a deposed leader stored a write that the others refuse, anti-entropy would spread
        // it, beside the repetition at the new leader.
        var isProposal = hasEffect && pending.InFlight is [{ IsProposal: true }, ..];

        // Any other write waits behind the proposals. Dot 5 is proposed, and another primary stores it. If dot 6 were logged
        // first and this node crashed, it would count 5 as seen, and discard that write as a late copy of a reaped key.
        if (!isProposal && Proposals.IsEmpty)
        {
            WriteInOrder(ticket, pending, effects);
            return;
        }

        var proposal = new Proposal(pending, ticket, state.Incarnation.Current, mintedBefore)
        {
            IsAccepted = !isProposal,
            Undecided = pending.InFlight.Count,
        };
        Proposals.Add(proposal);
        if (isProposal)
            Announce(pending, proposal, effects);
    }

    private StoreTicket NextTicket()
    {
        _lastTicket++;
        return new StoreTicket(_lastTicket);
    }

    /// <summary>
    /// Whether a merge may bring the result of a part whose own store, or one of lower dots, is held back. That result has dots
    /// of this replica, which would reach the log before the lower ones.
    /// </summary>
    private bool MayOvertakePart(PendingKey last)
    {
        if (Proposals.IsEmpty || state.Reserved.IsEmpty)
            return false;
        return IsPreparing(last) || Array.Exists(last.StoredWith, IsPreparing);
    }

    private bool IsPreparing(PendingKey key) => state.Reserved.IsPreparing(key.Key);

    private void TrackReservations(PendingKey key)
    {
        if (!PartKeys.IsRecord(key.Key))
            return;
        var transaction = PartKeys.TransactionOf(key.Key);
        state.Reserved.Update(transaction, key.StoredState ?? SiblingSet.Empty, key.Storing ?? SiblingSet.Empty);
    }

    private static void Announce(PendingKey pending, Proposal? proposal, List<ReplicaEffect> effects)
    {
        pending.IsMintReported = true;
        foreach (var call in pending.InFlight)
        {
            if (call.Kind == CallKind.Coordinate)
                effects.Add(new ReplicaEffect.Minted(call.Id, call.Result, pending.Storing!, proposal));
        }
    }

    private void WriteInOrder(StoreTicket ticket, PendingKey last, List<ReplicaEffect> effects)
    {
        Invariant.Check(ticket.Value > _lastOrderedTicket, "minted writes reach storage in the order of their dots");
        _lastOrderedTicket = ticket.Value;
        Write(ticket, last, effects);
    }

    private void Write(StoreTicket ticket, PendingKey last, List<ReplicaEffect> effects)
    {
        // The tree grows before the batch. If it grew between two keys, its scan would not see the first one's store, whose
        // update has gone to the old tree.
        state.Tree.Grow(state.Role, effects);
        _isTreeUncertain = false;
        var fallbackFor = last.FallbackFor;
        var taken = TakenNames(last);

        // The keys form one storage batch. A crash between them would otherwise leave half of a command.
        foreach (var other in last.StoredWith)
            effects.Add(StoreOf(ticket, other, fallbackFor, taken) with { HasMoreInBatch = true });
        effects.Add(StoreOf(ticket, last, fallbackFor, taken));

        // A key is loaded and then found damaged, so the next scan skips it. This store has subtracted its old hash all the same,
        // and the tree would never match those of the other primaries.
        if (_isTreeUncertain)
            state.Tree.Rebuild(state.Role, effects);
    }

    /// <summary>Returns the names of the pages that a store passes from one of its keys to another, or null.</summary>
    private static HashSet<Key>? TakenNames(PendingKey last)
    {
        if (last.StoredWith.Length == 0)
            return null;
        HashSet<Key>? taken = null;
        foreach (var pending in last.StoredWith.Append(last))
        {
            var storedName = pending.StoredState!.Cells.Layout?.NameAt(pending.Key.Key);
            if (pending.Storing!.Cells.Layout?.Name is not { } name || name == storedName)
                continue;
            taken ??= [];
            var isFirst = taken.Add(name);
            Invariant.Check(isFirst, "pages pass to only one key");
        }

        return taken;
    }

    private ReplicaEffect.Store StoreOf(
        StoreTicket ticket, PendingKey pending, IReadOnlyList<NodeId> fallbackFor, HashSet<Key>? taken)
    {
        var wasDamaged = state.ClearDamage(pending.Key);
        var held = pending.StoredState!;
        var next = pending.Storing!;
        var cells = next.Cells;
        var pages = ToStoredForm(pending, ref next, wasDamaged, taken);
        pending.Storing = next;
        state.Tree.Update(pending.Key, held.Hash, next.Hash);
        _isTreeUncertain |= wasDamaged && !held.IsEmpty;
        return new ReplicaEffect.Store(ticket, pending.Key, next, fallbackFor)
        {
            Before = wasDamaged ? null : held,
            Pages = pages,
            ChangedCells = cells,
            AwaitsLogged = !pending.IsMintReported && pending.HasCoordinatedCall,
        };
    }

    /// <summary>Converts a state to the form stored in its record, and returns the resulting page changes, or null.</summary>
    private PageBatch? ToStoredForm(PendingKey pending, ref SiblingSet next, bool wasDamaged, HashSet<Key>? taken)
    {
        if (Pages is null)
            return null;
        var stored = pending.StoredState!.Cells;
        var cells = next.Cells;
        var endsStaging = pending.EndsStaging;
        pending.EndsStaging = false;
        var mayChangePages = wasDamaged || endsStaging || stored.IsLarge || cells.IsLarge || cells.Bytes > smallObjectBytes;
        if (!mayChangePages)
            return null;

        var pages = new PageBatch(Pages, pending.Key) { EndsStaging = endsStaging };
        var isRenamed = stored.Layout is { } layout && taken?.Contains(layout.NameAt(pending.Key.Key)) == true;

        // An unreadable record does not tell which pages it had. Unless all others are deleted, they stay on disk forever.
        if (wasDamaged && !isRenamed)
            pages.DeleteRemains(cells);
        next = Open(pending.Key, next.With(pages.ToStoredForm(stored, cells, smallObjectBytes, isRenamed)));
        return pages;
    }

    private void Acknowledge(ReplicaCall call, SiblingSet stored, ReplicaTime time, List<ReplicaEffect> effects)
    {
        // A reply is cached only now. Any earlier, a retry could be answered as done although the change is then discarded. Any
        // later, this replica could acknowledge a command, and then report to a new leader that it has never run.
        if (!call.Replies.IsEmpty)
            state.Replies.Remember(call.Replies, time.Now);
        var differs = call.Set is { } sent && !stored.StateEquals(sent);
        queues.End(call, new ReplicaEffect.Stored(call.Id, differs ? stored : null), effects);
    }
}
