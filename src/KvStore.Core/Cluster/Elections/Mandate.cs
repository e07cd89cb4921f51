using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Elections;

/// <summary>
/// A term that this node has won, and the primaries that elected it. A primary's promise to refuse lower terms is not transferred
/// in a handoff, so a change of primaries needs a new term. Shared by all requests that run in the term; thread-safe.
/// </summary>
internal sealed class Mandate(Term term, PreferenceList electedBy)
{
    /// <summary>With fewer primaries, no majority remains when the leader fails.</summary>
    private const int MinPrimaries = 3;

    private volatile bool _isRevoked;
    private ulong _newestRing;

    public Term Term => term;

    /// <summary>
    /// The latest timestamp that the voters had seen. The writes of this term follow it, so that they win against all those of
    /// earlier leaders, even the ones that this node has not seen.
    /// </summary>
    public HybridTimestamp Latest { get; init; }

    /// <summary>
    /// Whether a higher term is known to exist. Safety does not depend on this: the replicas refuse a superseded term.
    /// </summary>
    public bool IsRevoked => _isRevoked;

    /// <summary>
    /// Whether requests with this quorum need an elected leader. An election makes a majority of the primaries refuse lower
    /// terms. That stops a deposed leader only if its writes need a majority of the same primaries.
    /// </summary>
    public static bool IsRequired(Ring ring, PreferenceList preferenceList, Quorum quorum) =>
        quorum.N == ring.Replicas && quorum.W > quorum.N / 2
        && preferenceList.OldPrimaries.Length >= MinPrimaries && preferenceList.NewPrimaries.Length >= MinPrimaries;

    public bool IsValidFor(PreferenceList preferenceList) => !_isRevoked && preferenceList.HasSamePrimaries(electedBy);

    /// <summary>Records that a replica has refused a write because it has this epoch.</summary>
    public void OnNewerRing(RingEpoch epoch) => Volatile.Write(ref _newestRing, epoch.Number);

    /// <summary>Whether the writes of a leader with this ring would be refused too.</summary>
    public bool AwaitsRingAfter(RingEpoch epoch) => Volatile.Read(ref _newestRing) > epoch.Number;

    public void Revoke() => _isRevoked = true;
}
