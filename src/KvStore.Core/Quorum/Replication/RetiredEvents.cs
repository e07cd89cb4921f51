using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>
/// Both sides of a <see cref="Deletes.RetireRound"/>, in which a primary adopts a fallback's events before the fallback drops its
/// copies. Owned by one <see cref="Replica"/>; not thread-safe.
/// <para>Invariant: only a complete primary adopts events, and only if it has lost nothing since the round began.</para>
/// </summary>
internal sealed class RetiredEvents(ReplicaState state)
{
    private VersionVector _retired = VersionVector.Empty;

    /// <summary>The events of this fallback that no primary has adopted. They are handed over before the first drop.</summary>
    public VersionVector Remaining =>
        state.Role == ReplicaRole.Fallback && !_retired.Covers(state.Origins) ? state.Origins : VersionVector.Empty;

    /// <summary>
    /// Whether a primary has adopted every dot minted here, including those not yet stored, so that a drop has no cost.
    /// </summary>
    public bool CoversAll => _retired.Covers(state.Meta.Origins) && _retired.Covers(state.Incarnation.LastDot);

    /// <summary>Records that a primary has adopted this fallback's events up to these counters.</summary>
    public void Add(VersionVector origins) => _retired = _retired.Join(origins);

    /// <summary>
    /// Tells a fallback which events this primary has seen. The result is valid for the returned incarnation. Returns null, and
    /// the fallback retries, unless this is a complete primary at that epoch with an incarnation; if it has none, it begins one.
    /// </summary>
    public (Incarnation PrimaryIncarnation, VersionVector Seen)? OnSeenRequest(RingEpoch epoch, List<ReplicaEffect> effects)
    {
        if (epoch != state.Fence.Epoch || !state.Meta.IsCompletePrimary)
            return null;
        if (state.Incarnation.Current is { } current)
            return (current, state.Seen.Watermarks.Join(state.Origins));
        state.Incarnation.RequestNew(effects);
        return null;
    }

    /// <summary>
    /// Adopts a fallback's events up to these counters, all of which the fallback has delivered here. Succeeds only on a complete
    /// primary that has lost nothing since it replied under the incarnation <paramref name="primaryIncarnation"/>.
    /// </summary>
    public bool TryAdopt(RingEpoch epoch, Incarnation primaryIncarnation, VersionVector origins, List<ReplicaEffect> effects)
    {
        var canAdopt = epoch == state.Fence.Epoch && state.Meta.IsCompletePrimary
            && state.Incarnation.Current == primaryIncarnation;
        if (canAdopt)
            state.AdoptOrigins(origins, effects);
        return canAdopt;
    }
}
