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
/// </para>
/// </summary>
internal sealed class PendingStores(ReplicaState state, KeyQueues queues, int smallObjectBytes)
{
    private readonly Dictionary<StoreTicket, PendingKey> _stores = [];
    private long _lastTicket;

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
        int[] changed = [.. Enumerable.Range(0, keys.Length)
            .Where(i => call.FallbackFor is not null || !ReferenceEquals(next[i], keys[i].StoredState))];
        if (changed.Length == 0 && call.ProposesMessages)
            changed = [0];
        var last = keys[changed.LastOrDefault()];
        last.InFlight.Add(call);
        if (changed.Length == 0)
        {
            AcknowledgeUnchanged(last, time, effects);
            return;
        }

        last.StoredWith = [.. changed[..^1].Select(i => keys[i])];
        foreach (var i in changed)
            keys[i].Storing = next[i];
        Issue(last, mintedBefore, effects);
    }

    /// <summary>Passes the accepted proposals at the head of the queue to storage.</summary>
    public void StoreAccepted(List<ReplicaEffect> effects)
    {
        while (Proposals.TakeAccepted() is { } accepted)
        {
            Invariant.Check(_stores.ContainsKey(accepted.Ticket), "a discarded proposal is never stored");
            Write(accepted.Ticket, accepted.Key, effects);
        }
    }

    /// <summary>Refuses the calls of a proposal that will not be stored. Returns the keys that it frees.</summary>
    public PendingKey[] Discard(Proposal proposal, List<ReplicaEffect> effects)
    {
        Invariant.Check(!proposal.IsAccepted, "an accepted proposal is stored");
        var pending = proposal.Key;
        PendingKey[] keys = [.. pending.StoredWith, pending];
        _stores.Remove(proposal.Ticket);
        state.Incarnation.OnStored(proposal.Ticket);
        (pending.IsMintReported, pending.StoredWith) = (false, []);
        foreach (var key in keys)
        {
            key.Storing = null;
            TrackReservations(key);
        }

        foreach (var call in pending.InFlight)
            queues.Refuse(call, proposal.MayHaveSpread ? Refusal.OutcomeUnknown : Refusal.NotReady, effects);
        pending.InFlight.Clear();
        return keys;
    }

    /// <summary>Completes the calls in flight at a key without a store, because they changed nothing.</summary>
    public void AcknowledgeUnchanged(PendingKey pending, ReplicaTime time, List<ReplicaEffect> effects)
    {
        foreach (var call in pending.InFlight)
        {
            if (call.Kind == CallKind.Coordinate)
                effects.Add(new ReplicaEffect.Minted(call.Id, call.Result, pending.StoredState!));
            Acknowledge(call, pending.StoredState!, time, effects);
        }

        pending.InFlight.Clear();
        if (pending.Waiting.Count == 0)
            queues.Remove(pending);
        state.Fence.Confirm(effects);
    }

    /// <summary>A store is in the log, and will be as durable as configured unless the node dies first.</summary>
    public void OnLogged(StoreTicket ticket, List<ReplicaEffect> effects)
    {
        if (_stores.TryGetValue(ticket, out var pending) && !pending.IsMintReported)
            Announce(pending, proposal: null, effects);
    }

    /// <summary>Acknowledges the calls of a durable store. Returns the keys that it frees; null for an unknown ticket.</summary>
    public (PendingKey Last, PendingKey[] Others)? Complete(StoreTicket ticket, ReplicaTime time, List<ReplicaEffect> effects)
    {
        if (!_stores.Remove(ticket, out var pending))
            return null;
        if (!pending.IsMintReported)
            Announce(pending, proposal: null, effects);
        state.Incarnation.OnStored(ticket);
        var (stored, others) = (pending.Storing!, pending.StoredWith);
        (pending.StoredState, pending.Storing, pending.IsMintReported, pending.StoredWith) = (stored, null, false, []);
        foreach (var other in others)
        {
            (other.StoredState, other.Storing) = (other.Storing, null);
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

    /// <summary>Deletes the records that are still unreadable and idle after exchanges with all other primaries.</summary>
    /// <remarks>No primary has these keys, so they were reaped.</remarks>
    public void DeleteUnreadable(List<ReplicaEffect> effects)
    {
        foreach (var key in state.ClearAllDamage().Where(key => queues.Find(key) is null).Order())
            effects.Add(new ReplicaEffect.Store(new StoreTicket(++_lastTicket), key, SiblingSet.Empty, [])
            {
                Pages = PageBatch.DeletingBeyond(CellMap.None),
            });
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
        var ticket = new StoreTicket(++_lastTicket);
        _stores.Add(ticket, pending);
        state.Incarnation.OnIssued(ticket, mintedBefore);
        TrackReservations(pending);
        foreach (var other in pending.StoredWith)
            TrackReservations(other);
        var hasEffect = state.Incarnation.LastMinted > mintedBefore || pending.InFlight is [{ ProposesMessages: true }];
        var isProposal = hasEffect && pending.InFlight is [{ IsProposal: true }, ..];
        if (!(hasEffect || MayOvertakePart(pending)) || (!isProposal && Proposals.IsEmpty))
        {
            Write(ticket, pending, effects);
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

    /// <summary>Whether a merge may bring the result of a part whose own store, or one of lower dots, is held back.</summary>
    private bool MayOvertakePart(PendingKey last) =>
        !Proposals.IsEmpty && !state.Reserved.Parts.IsEmpty && (IsPreparing(last) || Array.Exists(last.StoredWith, IsPreparing));

    private bool IsPreparing(PendingKey key) => state.Reserved.Parts.IsPreparing(key.Key);

    private void TrackReservations(PendingKey key)
    {
        if (TransactionKeys.Contains(key.Key))
            state.Reserved.Update(key.Key, key.StoredState, key.Storing);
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

    private void Write(StoreTicket ticket, PendingKey last, List<ReplicaEffect> effects)
    {
        state.Tree.Grow(state.Role, effects);
        _isTreeUncertain = false;
        var fallbackFor = last.FallbackFor;
        foreach (var other in last.StoredWith)
            effects.Add(StoreOf(ticket, other, fallbackFor) with { HasMoreInBatch = true });
        effects.Add(StoreOf(ticket, last, fallbackFor));
        if (_isTreeUncertain)
            state.Tree.Rebuild(state.Role, effects);
    }

    private ReplicaEffect.Store StoreOf(StoreTicket ticket, PendingKey pending, IReadOnlyList<NodeId> fallbackFor)
    {
        var (before, next) = (state.ClearDamage(pending.Key) ? null : pending.StoredState, pending.Storing!);
        var pages = ToStoredForm(pending, ref next, wasDamaged: before is null);
        pending.Storing = next;
        state.Tree.Update(pending.Key, pending.StoredState!.Hash, next.Hash);
        _isTreeUncertain |= before is null && !pending.StoredState.IsEmpty;
        return new ReplicaEffect.Store(ticket, pending.Key, next, fallbackFor)
        {
            Before = before,
            Pages = pages,
            AwaitsLogged = !pending.IsMintReported && pending.InFlight.Exists(call => call.Kind == CallKind.Coordinate),
        };
    }

    /// <summary>Converts a state to the form stored in its record, and returns the resulting page changes, or null.</summary>
    private PageBatch? ToStoredForm(PendingKey pending, ref SiblingSet next, bool wasDamaged)
    {
        var (stored, cells) = (pending.StoredState!.Cells, next.Cells);
        if (Pages is null || !(wasDamaged || stored.IsLarge || cells.IsLarge || cells.Bytes > smallObjectBytes))
            return null;
        var pages = wasDamaged ? PageBatch.DeletingBeyond(cells) : new PageBatch();
        pages.EndsStaging |= pending.Fetch is { HasStagedPages: true };
        next = Open(pending.Key, next.With(pages.ToStoredForm(stored, cells, smallObjectBytes, Pages.Holder)));
        return pages;
    }

    private void Acknowledge(ReplicaCall call, SiblingSet stored, ReplicaTime time, List<ReplicaEffect> effects)
    {
        if ((call.Batch?.Answers ?? call.Replies) is { IsEmpty: false } replies)
            state.Replies.Remember(replies, time.Now);
        var differs = call.Set is { } sent && !stored.StateEquals(sent);
        queues.End(call, new ReplicaEffect.Stored(call.Id, differs ? stored : null), effects);
    }
}
