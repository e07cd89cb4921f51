using KvStore.Core.Gossip;

namespace KvStore.Core.Membership;

/// <summary>
/// The time for which a peer counts as unreachable after its connection was lost. It doubles with each loss, until the peer
/// replies. Owned by a <see cref="GossipTable"/>; not thread-safe.
/// </summary>
internal sealed class ConnectionBackoff
{
    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(30);

    private TimeSpan _next = Shortest;
    private TimeSpan _until = TimeSpan.MinValue;

    public bool IsActive(TimeSpan now) => now < _until;

    public void OnReply()
    {
        _next = Shortest;
        _until = TimeSpan.MinValue;
    }

    /// <summary>Starts a backoff, unless one is active.</summary>
    public void OnConnectionLost(TimeSpan now)
    {
        if (IsActive(now))
            return;
        _until = now + _next;
        _next = 2 * _next < Longest ? 2 * _next : Longest;
    }
}
