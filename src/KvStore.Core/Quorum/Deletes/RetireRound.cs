using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Deletes;

/// <summary>
/// Retires a fallback's incarnations before it drops its first copy. The fallback transfers everything that they minted to one
/// complete primary, which includes those events in its seen claim from then on. Otherwise no primary could claim to have seen
/// all events of the fallback, and a tombstone that refers to one could never be reaped.
/// <para>Driven by the fallback's replica, one round per partition at a time; not thread-safe.</para>
/// <para>Invariants: (1) the origins were read before the keys were listed, and no copy has been dropped or lost since they were
/// minted; (2) the primary adopts only what it stored under the incarnation that it reported at the start, since any data loss
/// ends that incarnation; (3) a failed round changes nothing, and dropping afterwards only prevents reaping those tombstones;
/// (4) a round covers what was stored when it started, so the caller checks for newer events before it drops a copy
/// (Replica.IsRetired).</para>
/// </summary>
/// <param name="epoch">The epoch of the ring in which the target is a primary.</param>
/// <param name="primary">A reachable primary, preferably the one with the most hints.</param>
/// <param name="origins">Replica.ToRetire.</param>
internal sealed class RetireRound(RingEpoch epoch, NodeId primary, VersionVector origins)
{
    private readonly HashSet<BucketKey> _waiting = [];
    private VersionVector _seen = VersionVector.Empty;
    private Incarnation _primaryIncarnation;
    private bool _ended;

    public void Start(List<RetireEffect> effects)
    {
        if (origins.IsEmpty)
            End(isRetired: false, effects);
        else
            effects.Add(new RetireEffect.RequestSeen(primary, epoch));
    }

    /// <summary>Handles the reply of a complete primary: its current incarnation and the events that it has seen.</summary>
    public void OnSeen(Incarnation incarnation, VersionVector seen, List<RetireEffect> effects)
    {
        if (_ended || _primaryIncarnation != default)
            return;
        _primaryIncarnation = incarnation;
        _seen = seen;
        if (seen.Covers(origins))
            Retire(effects);
        else
            effects.Add(RetireEffect.ListKeys.Instance);
    }

    /// <summary>Whether the state refers to an event that the primary has not seen.</summary>
    public bool Needs(SiblingSet state)
    {
        foreach (ref readonly var entry in state.Context.Entries)
        {
            if (origins[entry.Incarnation] > 0 && !_seen.Covers(entry))
                return true;
        }

        return false;
    }

    /// <summary>Pushes the keys that satisfy <see cref="Needs"/>.</summary>
    /// <param name="keys">The listed keys.</param>
    /// <param name="held">The fallback's origins after the listing, which any loss of data clears.</param>
    /// <param name="effects">Receives the effects.</param>
    public void OnListed(IEnumerable<BucketKey> keys, VersionVector held, List<RetireEffect> effects)
    {
        if (_ended)
            return;

        // Two fallbacks acknowledge a write, and the listing omits this one's copy because it is unreadable. If the primary
        // adopted the write's dot, it would drop the other fallback's copy as reaped.
        if (!held.Covers(origins))
        {
            End(isRetired: false, effects);
            return;
        }

        _waiting.UnionWith(keys);
        foreach (var key in _waiting.Order())
            effects.Add(new RetireEffect.Push(primary, epoch, key));
        AdoptIfAllPushed(effects);
    }

    /// <summary>Records that the primary has stored a key's state durably.</summary>
    public void OnStored(BucketKey key, List<RetireEffect> effects)
    {
        if (!_ended && _waiting.Remove(key))
            AdoptIfAllPushed(effects);
    }

    /// <summary>Records that the primary has durably adopted the origins.</summary>
    public void OnAdopted(List<RetireEffect> effects)
    {
        if (!_ended)
            Retire(effects);
    }

    /// <summary>Ends the round because the primary refused, was unreachable or timed out.</summary>
    public void OnFailed(List<RetireEffect> effects)
    {
        if (!_ended)
            End(isRetired: false, effects);
    }

    private void AdoptIfAllPushed(List<RetireEffect> effects)
    {
        if (_waiting.Count == 0)
            effects.Add(new RetireEffect.Adopt(primary, epoch, _primaryIncarnation, origins));
    }

    private void Retire(List<RetireEffect> effects)
    {
        effects.Add(new RetireEffect.Retired(origins));
        End(isRetired: true, effects);
    }

    private void End(bool isRetired, List<RetireEffect> effects)
    {
        _ended = true;
        effects.Add(new RetireEffect.End(isRetired));
    }
}
