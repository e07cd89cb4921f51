using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>
/// Counts the in-flight calls of a replica by epoch. A fence has drained once no call of an older epoch remains;
/// calls of the same or a later epoch never delay it. Not thread-safe.
/// </summary>
internal sealed class InFlightCalls
{
    private readonly Dictionary<RingEpoch, int> _others = [];

    /// <summary>The epoch of almost all calls, which is counted without a lookup.</summary>
    private (RingEpoch Epoch, int Calls) _latest;

    /// <summary>A call has begun.</summary>
    public void Enter(RingEpoch epoch)
    {
        if (epoch != _latest.Epoch)
        {
            if (_latest.Calls > 0)
                _others.Add(_latest.Epoch, _latest.Calls);
            _latest = (epoch, _others.Remove(epoch, out var calls) ? calls : 0);
        }

        _latest.Calls++;
    }

    /// <summary>Records that a call was answered or abandoned.</summary>
    public void Leave(RingEpoch epoch)
    {
        if (epoch == _latest.Epoch)
            Invariant.Check(--_latest.Calls >= 0);
        else if (--_others[epoch] == 0)
            _others.Remove(epoch);
    }

    /// <summary>Whether no call of an epoch below the fence remains.</summary>
    public bool IsDrainedBelow(RingEpoch fence) =>
        (_latest.Calls == 0 || _latest.Epoch >= fence) && _others.Keys.All(epoch => epoch >= fence);
}
