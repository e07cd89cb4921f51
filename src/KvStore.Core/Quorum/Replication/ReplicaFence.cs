using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>
/// Tracks the epoch below which a replica refuses calls, and the older calls that are still in flight. Owned by one
/// <see cref="Replica"/>; not thread-safe.
/// <para>Invariant: a fence is confirmed only when it is durable and no call of an older epoch is in flight.</para>
/// </summary>
internal sealed class ReplicaFence(RingEpoch epoch)
{
    private readonly InFlightCalls _inFlight = new();
    private readonly List<(CallId Call, RingEpoch Epoch)> _waiting = [];
    private RingEpoch _durable = epoch;

    /// <summary>Calls of older epochs are refused.</summary>
    public RingEpoch Epoch { get; private set; } = epoch;

    /// <summary>The epoch up to which the fence is durable and drained.</summary>
    public RingEpoch Confirmed { get; private set; } = epoch;

    /// <summary>Records that a call was admitted.</summary>
    public void Enter(RingEpoch callEpoch) => _inFlight.Enter(callEpoch);

    /// <summary>Records that a call was answered.</summary>
    public void Leave(RingEpoch callEpoch) => _inFlight.Leave(callEpoch);

    /// <summary>Raises the fence; true when it has to be made durable.</summary>
    public bool Raise(CallId call, RingEpoch fence)
    {
        _waiting.Add((call, fence));
        if (fence <= Epoch)
            return false;
        Epoch = fence;
        return true;
    }

    /// <summary>A fence is durable.</summary>
    public void OnSaved(RingEpoch fence)
    {
        if (fence > _durable)
            _durable = fence;
    }

    /// <summary>Replies to the fence calls whose fence is now durable and drained.</summary>
    public void Confirm(List<ReplicaEffect> effects)
    {
        if (_waiting.Count == 0)
            return;
        for (var i = 0; i < _waiting.Count; i++)
        {
            var (call, fence) = _waiting[i];
            if (fence > _durable || !_inFlight.IsDrainedBelow(fence))
                continue;
            if (fence > Confirmed)
                Confirmed = fence;
            effects.Add(new ReplicaEffect.Fenced(call, fence));
            _waiting.RemoveAt(i--);
        }
    }
}
