using KvStore.Core.Identity;

namespace KvStore.Core.Membership;

/// <summary>
/// Finds the ring members that are in another Akka.NET cluster: they say that they are in one, and this node's lacks them.
/// Written by one actor; any thread may read <see cref="Outsiders"/>.
/// </summary>
internal sealed class SplitWatch
{
    /// <summary>The time for the news of a join to arrive.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    private readonly Dictionary<NodeId, TimeSpan> _memberSince = [];
    private volatile IReadOnlyList<NodeId> _outsiders = [];

    public IReadOnlyList<NodeId> Outsiders => _outsiders;

    /// <summary>Updates <see cref="Outsiders"/>. The caller then asks each absent member whether it is in a cluster.</summary>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="absent">The reachable ring members that are not in this node's Akka.NET cluster.</param>
    public void OnTick(TimeSpan now, IReadOnlyList<NodeId> absent)
    {
        foreach (var node in _memberSince.Keys.Except(absent).ToList())
            _memberSince.Remove(node);
        _outsiders = [.. _memberSince.Where(member => now - member.Value >= Grace).Select(member => member.Key).Order()];
    }

    public void OnAnswered(NodeId from, BootstrapReply answer, TimeSpan now)
    {
        if (answer == BootstrapReply.IsMember)
            _memberSince.TryAdd(from, now);
        else
            _memberSince.Remove(from);
    }
}
