using System.Runtime.InteropServices;
using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>
/// The calls in flight at a replica, with a queue for each key that has any. Admits calls, counts them for the fence, and ends
/// them. Owned by one <see cref="Replica"/>; not thread-safe.
/// <para>Invariants: (1) a request is admitted only at the fence's epoch; (2) each call that has entered ends exactly once;
/// (3) a key is loaded once, when its queue is created.</para>
/// </summary>
internal sealed class KeyQueues(ReplicaFence fence, TermFence terms, int maxCalls)
{
    /// <summary>The limit on the queues and the calls that are kept for reuse, and on the capacity of such a queue.</summary>
    private const int MaxSpare = 8;

    /// <summary>A restore has thousands of keys in flight in one partition after another, which must not keep the room.</summary>
    private const int MaxIdleCapacity = 256;

    private readonly Dictionary<BucketKey, PendingKey> _keys = [];
    private readonly Stack<PendingKey> _spare = new();
    private readonly Stack<ReplicaCall> _spareCalls = new();

    /// <summary>The number of calls that have entered and not ended.</summary>
    public int Calls { get; private set; }

    public PendingKey? Find(BucketKey key) => _keys.Count > 0 && _keys.TryGetValue(key, out var pending) ? pending : null;

    public PendingKey[] Snapshot() => [.. _keys.Values];

    public Refusal RefusalAt(RingEpoch epoch) => epoch < fence.Epoch ? Refusal.StaleEpoch
        : epoch > fence.Epoch ? Refusal.NotReady
        : Calls >= maxCalls ? Refusal.Busy
        : Refusal.None;

    /// <summary>Returns whether a call may enter, and refuses it otherwise.</summary>
    public bool Admit(CallId call, RingEpoch epoch, List<ReplicaEffect> effects)
    {
        var refusal = RefusalAt(epoch);
        if (refusal != Refusal.None)
            effects.Add(new ReplicaEffect.Refused(call, refusal, fence.Epoch));
        return refusal == Refusal.None;
    }

    public ReplicaCall NewCall(CallId id, CallKind kind, RingEpoch epoch)
    {
        if (!_spareCalls.TryPop(out var call))
            return new ReplicaCall(id, kind, epoch);
        call.Id = id;
        call.Kind = kind;
        call.Epoch = epoch;
        return call;
    }

    public void Enter(ReplicaCall call)
    {
        Calls++;
        fence.Enter(call.Epoch);
        terms.Enter(call.Term);
    }

    /// <summary>Appends a call that has entered to the queue of a key. If the queue is new, the caller loads the key.</summary>
    public PendingKey Append(BucketKey key, ReplicaCall call, out bool isNew)
    {
        ref var pending = ref CollectionsMarshal.GetValueRefOrAddDefault(_keys, key, out var exists);
        isNew = !exists;
        if (isNew && _spare.TryPop(out pending))
            pending.Key = key;
        pending ??= new PendingKey(key);
        pending.Waiting.Add(call);
        return pending;
    }

    /// <summary>Ends a call with its last reply.</summary>
    public void End(ReplicaCall call, ReplicaEffect reply, List<ReplicaEffect> effects)
    {
        Calls--;
        fence.Leave(call.Epoch);
        effects.Add(reply);
        terms.Leave(call.Term, effects);
    }

    public void Refuse(ReplicaCall call, Refusal refusal, List<ReplicaEffect> effects) =>
        End(call, new ReplicaEffect.Refused(call.Id, refusal, fence.Epoch), effects);

    /// <summary>Ends all calls after a storage failure. A multi-key call is refused once, at its first key.</summary>
    public void RefuseAll(List<ReplicaEffect> effects)
    {
        foreach (var pending in _keys.Values)
        {
            foreach (var call in pending.InFlight)
                Refuse(call, Refusal.OutcomeUnknown, effects);
            foreach (var call in pending.Waiting.Where(call => call.Keys is null || call.Keys[0] == pending))
                Refuse(call, Refusal.Busy, effects);
        }

        Clear();
    }

    public void Remove(PendingKey pending)
    {
        _keys.Remove(pending.Key);
        if (_keys.Count == 0 && _keys.Capacity > MaxIdleCapacity)
            _keys.TrimExcess();
    }

    /// <summary>Removes an empty queue that will not be used again, and keeps it for another key.</summary>
    public void Recycle(PendingKey pending)
    {
        Remove(pending);
        if (_spare.Count == MaxSpare || Math.Max(pending.Waiting.Capacity, pending.InFlight.Capacity) > MaxSpare)
            return;
        pending.Key = default;
        pending.StoredState = null;
        _spare.Push(pending);
    }

    /// <summary>Keeps an ended call, which will not be used again, for <see cref="NewCall"/>.</summary>
    public void Recycle(ReplicaCall call)
    {
        if (_spareCalls.Count == MaxSpare)
            return;
        call.Clear();
        _spareCalls.Push(call);
    }

    public void Clear() => _keys.Clear();
}
