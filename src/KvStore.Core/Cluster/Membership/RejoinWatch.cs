using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>
/// Decides when to down the unreachable members of the Akka.NET cluster that keep restarted nodes out of it. Akka.NET admits a
/// restarted node only after it has removed its old member, and removes none while another member is unreachable. Owned by one
/// actor; not thread-safe.
/// <para>Invariant: a member is downed only if a restarted node waits for that, and a majority has missed the member for
/// <see cref="Grace"/>.</para>
/// </summary>
/// <param name="hostsApplication">Whether the cluster may run an application's singletons and shards.</param>
internal sealed class RejoinWatch(bool hostsApplication)
{
    /// <summary>The time in which nodes that were restarted together return by themselves.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    private Dictionary<NodeId, TimeSpan> _blockingSince = [];

    /// <summary>Returns whether to down all the unreachable members. Call periodically.</summary>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="ring">The ring.</param>
    /// <param name="waiting">The number of nodes that are running, and whose old members await their removal.</param>
    /// <param name="unreachable">The nodes of the unreachable members that are not downed.</param>
    /// <param name="absent">The nodes that a majority suspects.</param>
    public bool ShouldDown(TimeSpan now, Ring ring, int waiting, List<NodeId> unreachable, IReadOnlySet<NodeId> absent)
    {
        // A member that is only cut off keeps running its singletons. An application takes that risk only to regain a majority.
        var isWorthwhile = waiting >= (hostsApplication ? ring.Majority : 1);
        var blocking = unreachable.Where(node => isWorthwhile && absent.Contains(node)).Distinct();
        _blockingSince = blocking.ToDictionary(node => node, node => _blockingSince.GetValueOrDefault(node, now));

        // Downing only some would admit nobody.
        return unreachable.Count > 0 && unreachable.TrueForAll(HasBlockedLong);

        bool HasBlockedLong(NodeId node) => _blockingSince.TryGetValue(node, out var since) && now - since >= Grace;
    }
}
