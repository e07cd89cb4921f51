using System.Collections.Immutable;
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

    /// <summary>The fallbacks that have replied, and are therefore on this side of any network partition.</summary>
    private readonly HashSet<NodeId> _presentFallbacks = [];

    private ImmutableArray<NodeId> _unaskedFallbacks = [];
    private bool _needsFallbacks;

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

    /// <summary>Returns the fallbacks that the driver must read now, because <see cref="MayWrite"/> waits for them.</summary>
    public ImmutableArray<NodeId> TakeFallbacksToAsk()
    {
        var fallbacks = _unaskedFallbacks;
        _unaskedFallbacks = [];
        return fallbacks;
    }

    public void OnFallbackAnswer(NodeId from)
    {
        _awaited.Remove(from);
        _presentFallbacks.Add(from);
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
        var isCovered = earlier.IsCoveredBy(_witnesses.Contains, view.PreferenceList);
        var isRuledOut = isCovered && !MayBeOnOtherSide(view);
        if (isRuledOut) return true;
        if (isCovered && !_needsFallbacks) AwaitFallbacks(view);
        if (_awaited.Any(MayStillReply)) return null;
        return false;

        bool MayStillReply(NodeId node) => view.PreferenceList.IsPrimary(node) ? view.IsRoutable(node) : view.IsHealthy(node);
    }

    /// <summary>A fallback that is cut off seems healthy for a while, so only its reply shows on which side it is.</summary>
    private void AwaitFallbacks(PartitionView view)
    {
        _needsFallbacks = true;
        _unaskedFallbacks = [.. view.PreferenceList.Fallbacks.Where(view.IsHealthy)];
        _awaited.UnionWith(_unaskedFallbacks);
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

        bool IsSilent(NodeId node) => list.IsPrimary(node) ? !_witnesses.Contains(node) : !_presentFallbacks.Contains(node);
    }
}
