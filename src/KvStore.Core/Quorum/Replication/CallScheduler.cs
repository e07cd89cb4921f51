using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;

namespace KvStore.Core.Replication;

/// <summary>
/// Decides when the queued calls of a replica run: once their key is loaded, and is neither being stored nor fetched. Owned by
/// one <see cref="Replica"/>; not thread-safe.
/// <para>Invariants: (1) a key has at most one store in flight, and the single-key calls that waited for it share the next one;
/// (2) the calls of a key run in order, except that other calls overtake a single-key write that waits for an incarnation; (3) a
/// multi-key call enters the queues of all its keys atomically, runs when it is first in each, and is stored in one batch, so
/// calls cannot deadlock.</para>
/// </summary>
internal sealed class CallScheduler
{
    private readonly ReplicaState _state;
    private readonly KeyQueues _queues;
    private readonly CallEvaluator _evaluator;
    private readonly PendingStores _stores;
    private readonly Queue<PendingKey> _freed = new();
    private bool _isResuming;

    public CallScheduler(
        ReplicaState state, KeyQueues queues, CallEvaluator evaluator, PendingStores stores, ReplicaOptions options)
    {
        _state = state;
        _queues = queues;
        _evaluator = evaluator;
        _stores = stores;
        Fetches = new PendingFetches(state, queues, evaluator, stores, this, options);
    }

    public PendingFetches Fetches { get; }

    /// <inheritdoc cref="Replica.ReadCached"/>
    public Func<BucketKey, SiblingSet?>? ReadCached { get; set; }

    /// <summary>Admits and queues a single-key call, and runs it if its key is free.</summary>
    public void Submit(BucketKey key, ReplicaCall call, ReplicaTime time, List<ReplicaEffect> effects)
    {
        if (!_queues.Admit(call.Id, call.Epoch, effects))
            return;
        _queues.Enter(call);
        if (Append(key, call, ReadCached, effects) is { IsFree: true } pending)
            Run(pending, time, effects);
    }

    /// <summary>Queues an admitted multi-key call, and runs it if its keys are free.</summary>
    public void EnqueueMultiKey(IEnumerable<BucketKey> keys, ReplicaCall call, ReplicaTime time, List<ReplicaEffect> effects)
    {
        _queues.Enter(call);
        call.Keys = [.. keys.Select(key => Append(key, call, readCached: null, effects))];
        RunMultiKey(call, time, effects);
    }

    /// <summary>Handles the result of loading a key.</summary>
    public void OnLoaded(BucketKey key, LoadResult result, ReplicaTime time, List<ReplicaEffect> effects)
    {
        if (_queues.Find(key) is not { StoredState: null } pending)
            return;
        if (result.Set is { } set)
        {
            pending.StoredState = _stores.Open(key, set);
            Run(pending, time, effects);
        }
        else
        {
            OnUnreadable(pending, time, effects);
        }
    }

    /// <summary>A store is as durable as configured.</summary>
    public void OnStored(StoreTicket ticket, ReplicaTime time, List<ReplicaEffect> effects)
    {
        if (_stores.Complete(ticket, time, effects) is not var (pending, others))
            return;
        if (pending.Waiting.Count == 0 && others.Length == 0)
        {
            _queues.Recycle(pending);
            _state.Incarnation.Extend(effects);
        }
        else
        {
            Run(pending, time, effects);
            Resume(others, time, effects);
        }

        _state.Fence.Confirm(effects);
    }

    /// <summary>Stores or discards a proposal, once the verdicts of its coordinators decide it.</summary>
    public void OnVerdict(Proposal proposal, ProposalVerdict verdict, ReplicaTime time, List<ReplicaEffect> effects)
    {
        if (_stores.Proposals.Decide(proposal, verdict))
        {
            _evaluator.OnDiscarded(proposal, time, effects);
            Resume(_stores.Discard(proposal, effects), time, effects);
            _state.Fence.Confirm(effects);
        }

        _stores.StoreAccepted(effects);
    }

    /// <summary>Runs the calls that waited for an incarnation.</summary>
    public void ResumeAll(ReplicaTime time, List<ReplicaEffect> effects)
    {
        foreach (var pending in _queues.Snapshot())
        {
            if (pending.IsFree)
                Run(pending, time, effects);
        }
    }

    /// <summary>
    /// Runs the calls that wait at these keys. Iterates instead of recursing: each call may unblock the next, and there may be
    /// thousands.
    /// </summary>
    public void Resume(ReadOnlySpan<PendingKey> keys, ReplicaTime time, List<ReplicaEffect> effects)
    {
        foreach (var key in keys)
            _freed.Enqueue(key);
        if (_isResuming)
            return;
        _isResuming = true;
        while (_freed.TryDequeue(out var key))
        {
            if (key.IsFree)
                Run(key, time, effects);
        }

        _isResuming = false;
    }

    private PendingKey Append(
        BucketKey key, ReplicaCall call, Func<BucketKey, SiblingSet?>? readCached, List<ReplicaEffect> effects)
    {
        var pending = _queues.Append(key, call, out var isNew);
        if (!isNew)
            return pending;
        if (readCached?.Invoke(key) is { } held)
            pending.StoredState = _stores.Open(key, held);
        else
            effects.Add(new ReplicaEffect.Load(key));
        return pending;
    }

    /// <summary>Applies a key's waiting calls up to the first multi-key call, and issues one store for them.</summary>
    private void Run(PendingKey pending, ReplicaTime time, List<ReplicaEffect> effects)
    {
        var held = pending.StoredState!;
        var incarnation = _state.Incarnation;
        var next = held;
        var lastMinted = incarnation.LastMinted;
        var parked = 0;
        var taken = 0;
        var needsSeparateStore = false;
        LargeMerge? mergeToFetch = null;
        for (; taken < pending.Waiting.Count && pending.Waiting[taken].Keys is null; taken++)
        {
            var call = pending.Waiting[taken];
            if (call.Kind == CallKind.Coordinate && incarnation.Current is null)
                pending.Waiting[parked++] = call;
            else if (needsSeparateStore = !pending.CanShareStore(call))
                break;
            else if ((mergeToFetch = _evaluator.MergeNeedingFetch(call, 0, pending.Key, next)) is not null)
                break;
            else if (_evaluator.TryApply(pending, call, ref next, time, effects))
                pending.InFlight.Add(call);
        }

        pending.Waiting.RemoveRange(parked, taken - parked);
        if (parked > 0)
            incarnation.RequestNew(effects);
        if (!ReferenceEquals(next, held) || pending.IsHinted || pending.InFlight is [{ ProposesMessages: true }])
            _stores.Store(pending, next, lastMinted, effects);
        else
            _stores.AcknowledgeUnchanged(pending, time, effects);
        incarnation.Extend(effects);
        if (mergeToFetch is { } merge && pending.IsFree)
            Fetches.Begin(pending, merge, time, effects);
        else if (needsSeparateStore)
            Resume([pending], time, effects);
        else if (pending.Waiting is [{ Keys: not null } multiKey, ..])
            RunMultiKey(multiKey, time, effects);
    }

    private void RunMultiKey(ReplicaCall call, ReplicaTime time, List<ReplicaEffect> effects)
    {
        if (!call.IsFirstInAllQueues())
            return;
        if (call.Batch is not null && _state.Incarnation.Current is null)
        {
            _state.Incarnation.RequestNew(effects);
            return;
        }

        var keys = call.Keys!;
        if (call.Renames is { } renames && PartKeys.IsRecord(keys[0].Key) && !renames.HasAllSources(call.StoredCellsOf))
            _state.Reserved.OnSourceLacking(PartKeys.TransactionOf(keys[0].Key));
        if (NextFetchOf(call) is var (fetched, mergeToFetch))
        {
            call.ResetScan();
            Fetches.Begin(fetched, mergeToFetch, time, effects);
            return;
        }

        var next = Array.ConvertAll(keys, static key => key.StoredState!);
        var lastMinted = _state.Incarnation.LastMinted;
        foreach (var key in keys)
            key.Waiting.RemoveAt(0);
        if (_evaluator.TryApplyMultiKey(call, next, time, effects))
            _stores.StoreMultiKey(call, next, lastMinted, time, effects);
        _state.Incarnation.Extend(effects);
        Resume(keys, time, effects);
    }

    /// <summary>
    /// Returns the next key that a multi-key call must fetch. A fetch is stored alone, so the source of a rename comes last. It
    /// would otherwise lose its cells although the result may never arrive.
    /// </summary>
    private (PendingKey Key, LargeMerge Merge)? NextFetchOf(ReplicaCall call)
    {
        (PendingKey, LargeMerge)? ofSource = null;
        for (var i = 0; i < call.Keys!.Length; i++)
        {
            var pending = call.Keys[i];
            if (_evaluator.MergeNeedingFetch(call, i, pending.Key, pending.StoredState!) is not { } merge)
                continue;
            if (call.Renames?.IsSource(pending.Key) != true || merge.Arriving.Cells.IsLarge)
                return (pending, merge);
            ofSource ??= (pending, merge);
        }

        return ofSource;
    }

    /// <summary>Fails the reads and writes of an unreadable key. Merges proceed, and restore it.</summary>
    private void OnUnreadable(PendingKey pending, ReplicaTime time, List<ReplicaEffect> effects)
    {
        _state.OnDamageFound(pending.Key, effects);
        var ended = pending.TakeAllButMerges();
        foreach (var call in ended)
        {
            if (call.Kind != CallKind.Read)
                _queues.Refuse(call, Refusal.Unreadable, effects);
            else
                _queues.End(call, new ReplicaEffect.Answered(call.Id, ReadReply.Unreadable), effects);
        }

        foreach (var call in ended)
        {
            call.Withdraw();
            Resume(call.Keys, time, effects);
        }

        if (pending.Waiting.Count == 0)
        {
            _queues.Remove(pending);
            return;
        }

        pending.StoredState = SiblingSet.Empty;
        Run(pending, time, effects);
    }
}
