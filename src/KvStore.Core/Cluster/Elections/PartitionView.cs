using System.Collections.Immutable;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Elections;

/// <summary>One node's view of a partition's primaries at the time of an event.</summary>
/// <param name="PreferenceList">The partition's preference list in the current ring.</param>
/// <param name="IsRoutable">Tests whether a request may be sent to a node. This node always qualifies.</param>
/// <param name="IsSlow">Tests whether a node is slow. This node may be.</param>
/// <param name="Now">The node's monotonic clock.</param>
internal readonly record struct PartitionView(
    PreferenceList PreferenceList, Func<NodeId, bool> IsRoutable, Func<NodeId, bool> IsSlow, TimeSpan Now)
{
    public Distances Distances { get => field ?? Distances.None; init; }

    /// <summary>The time to allow for the distance of the nearest majority of the matching primaries.</summary>
    public TimeSpan AllowanceForMajority(Func<NodeId, bool> matches) =>
        Distances.AllowanceForNearest(PreferenceList.Primaries, (PreferenceList.Primaries.Length / 2) + 1, matches);

    public bool ReachesMajority => IsMajority(IsRoutable);

    public bool IsHealthy(NodeId node) => IsRoutable(node) && !IsSlow(node);

    /// <summary>Whether the matching nodes are a majority of the primaries; during a move, of both sets.</summary>
    public bool IsMajority(Func<NodeId, bool> matches) =>
        IsMajority(PreferenceList.OldPrimaries, matches)
        && (!PreferenceList.IsMoving || IsMajority(PreferenceList.NewPrimaries, matches));

    private static bool IsMajority(ImmutableArray<NodeId> primaries, Func<NodeId, bool> matches)
    {
        var missing = (primaries.Length / 2) + 1;
        foreach (var primary in primaries)
        {
            if (matches(primary)) missing--;
            if (missing == 0) return true;
        }
        return false;
    }
}
