using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>
/// Issues a replica's writes to storage, tracks them until they are durable, and acknowledges the calls that they contain. Owned
/// by one <see cref="Replica"/>; not thread-safe.
/// <para>Invariants: (1) tickets increase in the order of the store effects; (2) a new state becomes visible to reads, and its
/// calls are acknowledged, only when its store has completed; (3) the hash tree changes when the store is issued.</para>
/// </summary>
internal sealed class PendingStores(ReplicaState state, KeyQueues queues, int smallObjectBytes)
{
    private readonly Dictionary<StoreTicket, PendingKey> _stores = [];
    private long _lastTicket;

    public IPageStore? Pages { get; set; }

    public bool IsEmpty => _stores.Count == 0;

    /// <summary>Connects the record of a large object to its pages.</summary>
    public SiblingSet Open(BucketKey key, SiblingSet set) => set.Cells.IsLarge ? set.With(set.Cells.On(Pages!, key)) : set;

    /// <summary>Stores the next state of a key, which completes its calls in flight.</summary>
    public void Store(
        PendingKey pending, SiblingSet next, IReadOnlyList<NodeId> fallbackFor, ulong mintedBefore,
        List<ReplicaEffect> effects) =>
        effects.Add(StoreOf(Issue(pending, mintedBefore, effects), pending, next, fallbackFor));

    /// <summary>
    /// Stores the changed keys atomically. The call is attached to the last key, whose store effect submits the writes of all
    /// keys as one storage batch.
    /// </summary>
    public void StoreTogether(
        PendingCall call, SiblingSet[] next, ulong mintedBefore, ReplicaTime time, List<ReplicaEffect> effects)
    {
        var keys = call.Keys!;
        int[] changed = [.. Enumerable.Range(0, keys.Length)
            .Where(i => call.FallbackFor is not null || !ReferenceEquals(next[i], keys[i].Held))];
        var last = keys[changed.LastOrDefault()];
        last.InFlight.Add(call);
        if (changed.Length == 0)
        {
            AcknowledgeUnchanged(last, time, effects);
            return;
        }

        last.StoredWith = [.. changed[..^1].Select(i => keys[i])];
        var ticket = Issue(last, mintedBefore, effects);
        foreach (var i in changed)
            effects.Add(StoreOf(ticket, keys[i], next[i], last.FallbackFor) with { HasMoreInBatch = keys[i] != last });
    }

    /// <summary>Completes the calls in flight at a key without a store, because they changed nothing.</summary>
    public void AcknowledgeUnchanged(PendingKey pending, ReplicaTime time, List<ReplicaEffect> effects)
    {
        foreach (var call in pending.InFlight)
        {
            if (call.Kind == CallKind.Coordinate)
                effects.Add(new ReplicaEffect.Minted(call.Id, call.Result, pending.Held!));
            Acknowledge(call, pending.Held!, time, effects);
        }

        pending.InFlight.Clear();
        if (pending.Waiting.Count == 0)
            queues.Remove(pending);
        state.Fence.Confirm(effects);
    }

    /// <summary>Whether a store contains a coordinated write, which is replicated as soon as it is logged.</summary>
    public bool AwaitsLogged(StoreTicket ticket) =>
        _stores.TryGetValue(ticket, out var pending) && pending.InFlight.Exists(call => call.Kind == CallKind.Coordinate);

    /// <summary>A store is in the log, and will be as durable as configured unless the node dies first.</summary>
    public void OnLogged(StoreTicket ticket, List<ReplicaEffect> effects)
    {
        if (!_stores.TryGetValue(ticket, out var pending) || pending.Logged)
            return;
        pending.Logged = true;
        foreach (var call in pending.InFlight)
        {
            if (call.Kind == CallKind.Coordinate)
                effects.Add(new ReplicaEffect.Minted(call.Id, call.Result, pending.Storing!));
        }
    }

    /// <summary>Acknowledges the calls of a durable store. Returns the keys that it frees; null for an unknown ticket.</summary>
    public (PendingKey Last, PendingKey[] Others)? Complete(StoreTicket ticket, ReplicaTime time, List<ReplicaEffect> effects)
    {
        OnLogged(ticket, effects);
        if (!_stores.Remove(ticket, out var pending))
            return null;
        state.Incarnation.OnStored(ticket);
        var (stored, others) = (pending.Storing!, pending.StoredWith);
        (pending.Held, pending.Storing, pending.Logged, pending.StoredWith) = (stored, null, false, []);
        foreach (var other in others)
            (other.Held, other.Storing) = (other.Storing, null);
        foreach (var call in pending.InFlight)
            Acknowledge(call, stored, time, effects);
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
    public void Clear() => _stores.Clear();

    /// <summary>Issues the ticket of a storage batch that completes this key's calls.</summary>
    private StoreTicket Issue(PendingKey pending, ulong mintedBefore, List<ReplicaEffect> effects)
    {
        var ticket = new StoreTicket(++_lastTicket);
        _stores.Add(ticket, pending);
        state.Incarnation.OnIssued(ticket, mintedBefore);
        state.Tree.Grow(state.Role, effects);
        return ticket;
    }

    private ReplicaEffect.Store StoreOf(
        StoreTicket ticket, PendingKey pending, SiblingSet next, IReadOnlyList<NodeId> fallbackFor)
    {
        var before = state.ClearDamage(pending.Key) ? null : pending.Held;
        var pages = ToStoredForm(pending, ref next, wasDamaged: before is null);
        pending.Storing = next;
        state.Tree.Update(pending.Key, pending.Held!.Hash, next.Hash);
        return new ReplicaEffect.Store(ticket, pending.Key, next, fallbackFor) { Before = before, Pages = pages };
    }

    /// <summary>Converts a state to the form stored in its record, and returns the resulting page changes, or null.</summary>
    private PageBatch? ToStoredForm(PendingKey pending, ref SiblingSet next, bool wasDamaged)
    {
        var (stored, cells) = (pending.Held!.Cells, next.Cells);
        if (Pages is null || !(wasDamaged || stored.IsLarge || cells.IsLarge || cells.Bytes > smallObjectBytes))
            return null;
        var pages = wasDamaged ? PageBatch.DeletingBeyond(cells) : new PageBatch();
        pages.EndsStaging |= pending.Fetch is { HasStagedPages: true };
        next = Open(pending.Key, next.With(pages.Settle(stored, cells, smallObjectBytes, Pages.Holder)));
        return pages;
    }

    private void Acknowledge(PendingCall call, SiblingSet stored, ReplicaTime time, List<ReplicaEffect> effects)
    {
        state.Replies.Remember(call.Batch?.Answers ?? call.Replies, time.Now);
        var differs = call.Set is { } sent && !stored.StateEquals(sent);
        queues.End(call, new ReplicaEffect.Stored(call.Id, differs ? stored : null), effects);
    }
}
