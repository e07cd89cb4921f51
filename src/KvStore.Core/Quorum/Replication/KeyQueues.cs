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
    private readonly Dictionary<BucketKey, PendingKey> _keys = [];

    /// <summary>The number of calls that have entered and not ended.</summary>
    public int Calls { get; private set; }

    public PendingKey? Find(BucketKey key) => _keys.TryGetValue(key, out var pending) ? pending : null;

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

    public void Enter(ReplicaCall call)
    {
        Calls++;
        fence.Enter(call.Epoch);
        terms.Enter(call.Term);
    }

    /// <summary>Appends a call that has entered to the queue of a key.</summary>
    public PendingKey Append(BucketKey key, ReplicaCall call, List<ReplicaEffect> effects)
    {
        if (!_keys.TryGetValue(key, out var pending))
        {
            _keys.Add(key, pending = new PendingKey(key));
            effects.Add(new ReplicaEffect.Load(key));
        }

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

    public void Remove(PendingKey pending) => _keys.Remove(pending.Key);

    public void Clear() => _keys.Clear();
}
