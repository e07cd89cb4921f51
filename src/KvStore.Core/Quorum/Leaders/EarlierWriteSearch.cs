using KvStore.Core.Causality;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Routing;

namespace KvStore.Core.Leaders;

/// <summary>
/// Looks for an earlier attempt of a plain write that is repeated after a failover, so that the write gets no second dot. The
/// driver reads the key from <see cref="Targets"/> in the new term, and calls <see cref="MayWrite"/> after each reply and
/// periodically. Owned by one write; not thread-safe.
/// <para>Invariant: the write runs only if the attempt was found, or every healthy primary that may have it has replied.</para>
/// </summary>
/// <param name="request">The write's id.</param>
/// <param name="earlier">Its attempts with an unknown outcome.</param>
/// <param name="start">The leader's view at the start.</param>
/// <param name="patience">The time for which slow primaries are awaited if the others are no majority.</param>
internal sealed class EarlierWriteSearch(RequestId request, EarlierAttempts earlier, PartitionView start, TimeSpan patience)
{
    private readonly HashSet<NodeId> _awaited = [.. start.PreferenceList.AllPrimaries.Where(start.IsReachable)];
    private readonly HashSet<NodeId> _answered = [];

    public IEnumerable<NodeId> Targets => start.PreferenceList.AllPrimaries.Where(_awaited.Contains);

    /// <summary>The attempt's dot, and a state that contains or supersedes it, which the leader's replica must merge.</summary>
    public (Dot Dot, SiblingSet State)? Found { get; private set; }

    /// <param name="from">The primary.</param>
    /// <param name="state">Its state of the key.</param>
    /// <param name="remembered">The dot that it remembers for the request, even if a later write has superseded it.</param>
    public void OnAnswer(NodeId from, SiblingSet state, Dot? remembered)
    {
        _awaited.Remove(from);
        _answered.Add(from);
        if ((SiblingView.FindRequest(state, request)?.Dot ?? remembered) is { } dot) Found ??= (dot, state);
    }

    public void OnRefused(NodeId from) => _awaited.Remove(from);

    /// <summary>Returns true if the write may run, false if its origin must retry, and null while replies are awaited.</summary>
    public bool? MayWrite(PartitionView view)
    {
        if (Found is not null) return true;
        var missing = earlier.PrimariesToRead(view).RemoveAll(_answered.Contains);
        if (!missing.IsEmpty) return missing.All(_awaited.Contains) ? null : false;
        return view.IsMajority(_answered.Contains) || !_awaited.Any(view.IsReachable) || view.Now - start.Now >= patience
            ? true
            : null;
    }
}
