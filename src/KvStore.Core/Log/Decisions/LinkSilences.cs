using KvStore.Core.Identity;

namespace KvStore.Core.Decisions;

/// <summary>
/// Measures how long this node's links have been closed, from occasional observations. Owned by an actor; not thread-safe.
/// <para>Invariant: it never overestimates, so a link counts as open until it is first observed.</para>
/// </summary>
internal sealed class LinkSilences
{
    private readonly Dictionary<NodeId, (int Changes, TimeSpan Since)> _closed = [];

    /// <summary>Returns the time for which a link has certainly been closed.</summary>
    /// <param name="peer">The other end.</param>
    /// <param name="isOpen">Whether the link is open.</param>
    /// <param name="changes">How often it has opened or closed, read after <paramref name="isOpen"/>.</param>
    /// <param name="now">The monotonic clock.</param>
    public TimeSpan Observe(NodeId peer, bool isOpen, int changes, TimeSpan now)
    {
        if (isOpen)
        {
            _closed.Remove(peer);
            return TimeSpan.Zero;
        }

        if (_closed.TryGetValue(peer, out var known) && known.Changes == changes) return now - known.Since;
        _closed[peer] = (changes, now);
        return TimeSpan.Zero;
    }
}
