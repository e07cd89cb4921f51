using System.Collections.Immutable;
using System.Runtime.InteropServices;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;

namespace KvStore.Core.Leaders;

/// <summary>
/// A leader's per-key queues of calls, from which it forms batches. Owned by one leader; not thread-safe.
/// <para>Invariants: (1) a call enters the queues of all its keys atomically, and all queues order their calls alike, so calls
/// cannot deadlock; (2) it leaves them when it is first in each; (3) a key is in at most one batch at a time.</para>
/// <para>The calls of a reserved key are held in its queue. This only saves work: a batch checks the reservations itself.</para>
/// </summary>
internal sealed class LeaderQueues
{
    /// <summary>A further call may add keys to a batch only up to this total.</summary>
    private const int MaxCoalescedKeys = 16;

    /// <summary>The same limit for requeued calls, which have been in one batch and have since found more keys.</summary>
    private const int MaxRequeuedKeys = 256;

    /// <summary>The keys of a larger batch are evicted by a tick, because the partition's next call may never come.</summary>
    private const int MaxLingeringKeys = 128;

    /// <summary>After this time a batch reads the reservation again, because another leader may have ended it.</summary>
    private static readonly TimeSpan HoldFor = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<BucketKey, LeaderKey> _keys = [];
    private readonly Queue<LeaderKey> _idle = new();
    private readonly Queue<LeaderKey> _ready = new();
    private readonly List<LeaderKey> _batchKeys = [];
    private readonly Dictionary<BucketKey, (LeaderKey[] Keys, TimeSpan Until)> _holds = [];
    private TimeSpan _evictAt;

    /// <summary>The number of tracked keys.</summary>
    public int Count => _keys.Count;

    /// <summary>Whether a call may be able to begin.</summary>
    public bool HasReady => _ready.Count > 0;

    /// <summary>Whether a key is in a batch, is reserved, or has calls that wait.</summary>
    public bool IsInUse(BucketKey key) => _keys.Count > 0 && _keys.TryGetValue(key, out var known) && known.IsInUse;

    /// <summary>Queues a call; returns false if other calls are ahead of it.</summary>
    public bool Add(ReadOnlySpan<BucketKey> keys, BucketDefinition bucket, BatchCall call)
    {
        if (call.Function is PartStep { Prepares: true } step) step.IsHeldHere |= _holds.ContainsKey(step.Record);
        var waiting = new WaitingCall(call, bucket, new LeaderKey[keys.Length]);
        return Enqueue(keys, waiting, atFront: waiting.Overtakes);
    }

    /// <summary>Returns the batch of a call on one untracked key, which needs no queue; otherwise null.</summary>
    public CommandBatch? TryBeginAlone(BucketKey name, BucketDefinition bucket, BatchCall call, long generation, TimeSpan now)
    {
        if (call.StartBy <= now || !call.Function.MayRunBeforeRead) return null;
        ref var key = ref CollectionsMarshal.GetValueRefOrAddDefault(_keys, name, out var isTracked);
        if (isTracked) return null;
        key = new LeaderKey(name) { IsInBatch = true, Generation = generation };
        return new CommandBatch([new BatchKey(name) { NeedsQuorumRead = true }], bucket, [call]);
    }

    /// <summary>Ends the holds that are overdue, and requests a tick for the next one or for an eviction.</summary>
    public void EndOverdueHolds(TimeSpan now, List<LeaderEffect> effects)
    {
        var next = TimeSpan.MaxValue;
        foreach (var (record, hold) in _holds)
        {
            if (hold.Until <= now) EndHold(record);
            else if (hold.Until < next) next = hold.Until;
        }

        if (_holds.Count > 0) effects.Add(new LeaderEffect.StartTimer { After = next - now });
        else if (now < _evictAt) effects.Add(new LeaderEffect.StartTimer { After = _evictAt - now, KeepsRunningTimer = true });
    }

    /// <summary>Frees the keys that wait for the reservation with this record.</summary>
    public void EndHold(BucketKey record)
    {
        if (!_holds.Remove(record, out var hold)) return;
        foreach (var key in hold.Keys)
        {
            if (key.HeldBy != record) continue;
            key.HeldBy = null;
            Release(key);
        }
    }

    /// <summary>Returns the next batch that can begin, or null.</summary>
    public CommandBatch? Next(long generation, TimeSpan now, List<LeaderEffect> effects)
    {
        while (_ready.TryDequeue(out var key))
        {
            key.IsReady = false;
            if (NextRunnable(key, now, effects) is { } first)
                return Begin(first.Bucket, FormBatch(first, now, effects), generation, now);
        }
        return null;
    }

    /// <summary>
    /// Releases the keys of a batch. Its postponed calls return to the front of their queues, so that no other call changes the
    /// keys from which they derived the names of further ones.
    /// </summary>
    /// <param name="batch">The batch that has ended.</param>
    /// <param name="freshUntil">The time until which they need no read; null to leave it; zero if the batch failed.</param>
    /// <param name="now">The current time.</param>
    public void End(CommandBatch batch, TimeSpan? freshUntil, TimeSpan now = default)
    {
        var isDone = freshUntil != TimeSpan.Zero;
        var hasManyKeys = batch.Keys.Length > MaxLingeringKeys || (batch.Part is not null && _idle.Count > MaxLingeringKeys);
        if (hasManyKeys) _evictAt = now + TermlessBatchScheduler.Freshness;
        // The end of a part may not have read its keys.
        if (isDone && batch.Part is { Finishes: true }) freshUntil = null;
        foreach (var key in batch.Keys)
        {
            var known = _keys[key.Name];
            // The local replica may not know of a reservation that another primary has reported.
            known.FreshUntil = key.ReservedBy.IsEmpty ? freshUntil ?? known.FreshUntil : TimeSpan.Zero;
            // The next change can skip its read too, so remembering an idle key would only cost memory.
            if (batch.IsConditional && known.Waiting.Count == 0) known.FreshUntil = TimeSpan.Zero;
            known.IsInBatch = false;
            if (isDone) known.InTwoSites = key.InTwoSites;
            if (isDone && key.AwaitedPart is { } record) AddToHold(record, known, now + HoldFor);
            Release(known);
        }

        if (isDone && batch.Part is { Receipt: not null } prepared)
            SetHold(prepared.Record, prepared.Commands!.Keys, now + HoldFor);
        for (var i = batch.Calls.Count - 1; isDone && i >= 0; i--)
        {
            if (batch.Calls[i] is not { Postponement: { } next } call) continue;
            call.GuardCount = next.GuardCount;
            call.Postponement = null;
            Enqueue(
                next.Keys.AsSpan(), new WaitingCall(call, batch.Bucket, new LeaderKey[next.Keys.Length]) { IsRequeued = true },
                atFront: true);
        }
    }

    /// <summary>Refuses the expired calls at the heads of the queues, while no batch may begin.</summary>
    public void RefuseLate(TimeSpan now, List<LeaderEffect> effects)
    {
        for (var left = _ready.Count; left > 0; left--)
        {
            var key = _ready.Dequeue();
            key.IsReady = NextRunnable(key, now, effects) is not null;
            if (key.IsReady) _ready.Enqueue(key);
        }
    }

    /// <summary>Refuses all waiting calls.</summary>
    public void RefuseAll(CommandFailure failure, List<LeaderEffect> effects)
    {
        foreach (var key in _keys.Values)
        {
            foreach (var waiting in key.Waiting)
            {
                if (waiting.Keys[0] == key) effects.Add(EndOf(waiting.Call, failure));
            }

            key.Waiting.Clear();
        }
        _ready.Clear();
    }

    /// <summary>Removes the idle keys whose reads are stale.</summary>
    public void EvictIdle(long generation, TimeSpan now)
    {
        while (_idle.TryPeek(out var key) && (key.IsInUse || key.FreshUntil <= now || key.Generation != generation))
        {
            _idle.Dequeue().IsInIdleQueue = false;
            if (!key.IsInUse) _keys.Remove(key.Key);
        }

        // A restore has thousands of keys in flight in one partition after another, which must not keep the room.
        if (_keys.Count > 0 || _keys.Capacity <= MaxRequeuedKeys) return;
        _keys.TrimExcess();
        _idle.TrimExcess();
        _ready.TrimExcess();
        _batchKeys.TrimExcess();
    }

    /// <summary>
    /// Even at the front, a call stays behind those that end a reservation, because it may have to wait for them.
    /// </summary>
    private bool Enqueue(ReadOnlySpan<BucketKey> keys, WaitingCall waiting, bool atFront)
    {
        for (var i = 0; i < keys.Length; i++)
        {
            var queue = (waiting.Keys[i] = Track(keys[i])).Waiting;
            var next = atFront ? queue.First : null;
            while (next is { Value.Overtakes: true } && waiting.Call.Function.Role != ReservationRole.Settles) next = next.Next;
            next?.Value.ResetScan();
            _ = next is null ? queue.AddLast(waiting) : queue.AddBefore(next, waiting);
        }

        if (!waiting.IsFirst()) return false;
        Release(waiting.Keys[0]);
        return true;
    }

    private LeaderKey Track(BucketKey key) => _keys.TryGetValue(key, out var known) ? known : _keys[key] = new LeaderKey(key);

    private void SetHold(BucketKey record, ImmutableArray<BucketKey> held, TimeSpan until)
    {
        EndHold(record);
        var keys = new LeaderKey[1 + held.Length];
        keys[0] = Track(record);
        for (var i = 0; i < held.Length; i++) keys[1 + i] = Track(held[i]);
        foreach (var key in keys)
        {
            key.HeldBy = record;
            key.Waiting.First?.Value.ResetScan();
        }

        _holds[record] = (keys, until);
    }

    private void AddToHold(BucketKey record, LeaderKey key, TimeSpan until)
    {
        if (key.HeldBy == record) return;
        key.HeldBy = record;
        key.Waiting.First?.Value.ResetScan();
        if (!_holds.TryGetValue(record, out var hold)) hold = ([], until);
        _holds[record] = ([.. hold.Keys, key], hold.Until);
    }

    /// <summary>
    /// Returns the next runnable call at a key. Refuses the calls whose start deadline has passed, because their senders may have
    /// stopped waiting and do not expect them to take effect later. Starts the plain writes that come first.
    /// </summary>
    private WaitingCall? NextRunnable(LeaderKey key, TimeSpan now, List<LeaderEffect> effects)
    {
        while (key.Waiting.First?.Value is { } first && first.IsFirst())
        {
            var isLate = first.Call.StartBy <= now;
            var joinsBatch = !isLate && first.Call.Function is not PlainWrite && !MustGiveWay(first);
            if (joinsBatch) return first;
            effects.Add(EndOf(first.Call, isLate ? CommandFailure.TooFewPrimaries : CommandFailure.Contention));
            foreach (var left in first.Keys)
            {
                left.Waiting.RemoveFirst();
                Release(left);
            }
        }
        return null;
    }

    /// <summary>A plain write needs nothing of this leader, and its replica checks its term and deadline.</summary>
    private static LeaderEffect EndOf(BatchCall call, CommandFailure failure) =>
        call.Function is PlainWrite ? new LeaderEffect.StartWrite(call) : new LeaderEffect.Refuse(call, failure);

    /// <summary>Whether a step that may not wait meets another transaction, or would take a key from a waiting call.</summary>
    private static bool MustGiveWay(WaitingCall waiting)
    {
        if (waiting.Call.Function is not PartStep { Role: ReservationRole.Tries } step) return false;
        var isNewcomer = step is { Prepares: true, IsHeldHere: false } && !waiting.IsRequeued;
        foreach (var key in waiting.Keys)
        {
            if (key.HeldBy is { } holder && holder != step.Record) return true;
            if (isNewcomer && !key.Waiting.Last!.Value.Overtakes) return true;
        }
        return false;
    }

    /// <summary>Forms a batch from a call and the calls that become first in their queues as it is filled.</summary>
    private List<BatchCall> FormBatch(WaitingCall first, TimeSpan now, List<LeaderEffect> effects)
    {
        List<BatchCall> calls = [Take(first)];
        for (var i = 0; i < _batchKeys.Count && first.Call.Function is not PartStep; i++)
        {
            while (calls.Count < TermlessBatchScheduler.MaxBatchCommands && NextRunnable(_batchKeys[i], now, effects) is { } next
                && Fits(next, first) && MayFollow(next.Call, calls[^1]))
                calls.Add(Take(next));
        }
        return calls;
    }

    private static bool MayFollow(BatchCall next, BatchCall last) => last.Function.Role switch
    {
        _ when next.Function is PartStep => false,
        ReservationRole.Reserves or ReservationRole.Tries => false,
        _ => true,
    };

    private bool Fits(WaitingCall waiting, WaitingCall first)
    {
        // A new call may miss keys of its own. If one joined each time, the requeued calls would never finish.
        if (first.IsRequeued && !waiting.IsRequeued) return false;
        // The limit on changed keys is checked for each command, so only one may use a batch that could exceed it.
        if (_batchKeys.Count > BatchLimits.MaxChangedKeys) return false;
        var room = Math.Max(0, (waiting.IsRequeued ? MaxRequeuedKeys : MaxCoalescedKeys) - _batchKeys.Count);
        foreach (var key in waiting.Keys)
        {
            if (key.BatchIndex is null && --room < 0) return false;
        }
        return waiting.Bucket.CreatedAt == first.Bucket.CreatedAt && waiting.Call.Mandate == first.Call.Mandate;
    }

    private BatchCall Take(WaitingCall waiting)
    {
        var indexes = new int[waiting.Keys.Length];
        for (var i = 0; i < indexes.Length; i++)
        {
            var key = waiting.Keys[i];
            key.Waiting.RemoveFirst();
            if (key.BatchIndex is null) _batchKeys.Add(key);
            indexes[i] = key.BatchIndex ??= _batchKeys.Count - 1;
        }
        // The calls that waited for the reservation may share the batch that ends it.
        if (waiting.Call.Function.Role == ReservationRole.Settles) EndHold(waiting.Keys[0].Key);
        waiting.Call.KeyIndexes = ImmutableCollectionsMarshal.AsImmutableArray(indexes);
        return waiting.Call;
    }

    private CommandBatch Begin(BucketDefinition bucket, List<BatchCall> calls, long generation, TimeSpan now)
    {
        var mustRead = calls.Exists(static call => call.IsRepeat || call.Function.ReadsAllPrimaries);
        var keys = new BatchKey[_batchKeys.Count];
        for (var i = 0; i < keys.Length; i++)
        {
            var key = _batchKeys[i];
            var isFresh = key.Generation == generation && now < key.FreshUntil;
            key.IsInBatch = true;
            key.Generation = generation;
            key.BatchIndex = null;
            if (!isFresh) key.FreshUntil = TimeSpan.Zero;
            key.Waiting.First?.Value.ResetScan();
            keys[i] = new BatchKey(key.Key) { NeedsQuorumRead = !isFresh || mustRead, InTwoSites = key.InTwoSites };
            if (calls[0].Function is PartStep step) keys[i].NeedsQuorumRead = step.NeedsRead(i, keys[i].NeedsQuorumRead);
        }
        _batchKeys.Clear();
        return new CommandBatch(ImmutableCollectionsMarshal.AsImmutableArray(keys), bucket, calls);
    }

    /// <summary>Marks a key ready for its next call. An idle key is tracked for as long as its read is fresh.</summary>
    private void Release(LeaderKey key)
    {
        if (key.Waiting.Count > 0 && !key.IsReady)
        {
            key.IsReady = true;
            _ready.Enqueue(key);
        }
        else if (key.Waiting.Count == 0 && !key.IsInIdleQueue)
        {
            key.IsInIdleQueue = true;
            _idle.Enqueue(key);
        }
    }
}
