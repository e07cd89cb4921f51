using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Routing;

namespace KvStore.Core.Leaders;

/// <summary>
/// Looks for an earlier attempt of a plain write that is repeated, so that the write gets no second dot. The driver reads the key
/// from <see cref="Targets"/> in its term, and calls <see cref="MayWrite"/> after each reply and periodically. Owned by one
/// write; not thread-safe.
/// <para>Invariant: the write runs only if the attempt was found, or the primaries prove that there is none.</para>
/// </summary>
/// <param name="request">The write's id.</param>
/// <param name="earlier">Its attempts with an unknown outcome.</param>
/// <param name="start">The leader's view at the start.</param>
/// <param name="quorum">The write's quorum.</param>
internal sealed class EarlierWriteSearch(RequestId request, EarlierAttempts earlier, PartitionView start, Quorum quorum)
{
    private readonly HashSet<NodeId> _awaited = [.. start.PreferenceList.AllPrimaries.Where(start.IsRoutable)];
    private readonly HashSet<NodeId> _answered = [];

    /// <summary>The primaries that would remember an earlier attempt if they had led or accepted it.</summary>
    private readonly HashSet<NodeId> _witnesses = [];

    public IEnumerable<NodeId> Targets => start.PreferenceList.AllPrimaries.Where(_awaited.Contains);

    /// <summary>The attempt's dot, and a state that contains or supersedes it, which the leader's replica must merge.</summary>
    public (Dot Dot, SiblingSet State)? Found { get; private set; }

    /// <param name="from">The primary, and the time for which it has forgotten no request.</param>
    /// <param name="state">Its state of the key.</param>
    /// <param name="remembered">The dot that it remembers for the request, even if a later write has superseded it.</param>
    /// <param name="now">The monotonic time.</param>
    public void OnAnswer(Witness from, SiblingSet state, Dot? remembered, TimeSpan now)
    {
        _awaited.Remove(from.Node);
        _answered.Add(from.Node);
        if (from.IntactFor >= earlier.MaxAge(now)) _witnesses.Add(from.Node);
        if ((SiblingView.FindRequest(state, request)?.Dot ?? remembered) is { } dot) Found ??= (dot, state);
    }

    public void OnRefused(NodeId from) => _awaited.Remove(from);

    /// <summary>Whether a reachable primary has not been read, so that another search may learn more.</summary>
    public bool IsWorthRepeating(PartitionView view) =>
        view.PreferenceList.AllPrimaries.Any(node => view.IsRoutable(node) && !_answered.Contains(node));

    /// <summary>Returns true if the write may run, false if it must not, and null while replies are awaited.</summary>
    public bool? MayWrite(PartitionView view)
    {
        if (Found is not null) return true;

        // A healthy primary may have an attempt that was stored with fallbacks, which no other primary had to accept.
        var missing = earlier.PrimariesToRead(view).RemoveAll(_answered.Contains);
        if (!missing.IsEmpty) return missing.Any(_awaited.Contains) ? null : false;

        // Without the proof, an attempt may have been read and then deleted. A second version would undo that delete.
        var isRuledOut = earlier.IsCoveredBy(_witnesses.Contains, view.PreferenceList) && !MayBeOnOtherSide(view);
        if (isRuledOut) return true;
        if (_awaited.Any(view.IsRoutable)) return null;
        return false;
    }

    /// <summary>
    /// Whether a primary and a fallback may have accepted the write across a network partition. They would not for an origin on
    /// this side, but a client may have reached both sides.
    /// </summary>
    private bool MayBeOnOtherSide(PartitionView view)
    {
        if (!earlier.IsResent || !quorum.Sloppy) return false;
        var list = view.PreferenceList;
        return list.AllPrimaries.Any(IsSilent) && list.Fallbacks.Any(IsSilent) && list.HasSitesFor(quorum, IsSilent);

        bool IsSilent(NodeId node) => list.IsPrimary(node) ? !_witnesses.Contains(node) : !view.IsHealthy(node);
    }
}
