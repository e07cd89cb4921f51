using KvStore.Core.Identity;

namespace KvStore.Core.Health;

/// <summary>The state of the link to a peer at one tick of a <see cref="HealthTable"/>.</summary>
/// <param name="Node">The peer.</param>
/// <param name="Process">The peer's process id. A new process starts with a clean record.</param>
/// <param name="IsReachable">Whether the link is open and the peer's heartbeats arrive.</param>
/// <param name="OldestRequestAt">The send time of the oldest unanswered request; null if there is none.</param>
/// <param name="HasRefused">Whether the peer has refused a request since the last tick, as a node with a full disk does.</param>
internal readonly record struct PeerActivity(
    NodeId Node, ulong Process, bool IsReachable, TimeSpan? OldestRequestAt, bool HasRefused)
{
    /// <summary>The number of unanswered requests, counting each entry of a batch.</summary>
    public int Unanswered { get; init; }

    /// <summary>Whether the peer is in another site, so that its distance is measured.</summary>
    public bool IsRemote { get; init; }
}
