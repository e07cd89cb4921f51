using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Elections;

/// <summary>
/// A primary's reply to a candidate's poll. It commits the voter to nothing. The candidate evaluates it, because only the
/// replies together show which node is the incumbent.
/// </summary>
/// <param name="Promised">The highest term that the voter has promised.</param>
/// <param name="Unreachable">The primaries that the voter cannot reach.</param>
/// <param name="Slow">The primaries that the voter finds slow, which may include itself.</param>
internal sealed record PreVote(Term Promised, ImmutableArray<NodeId> Unreachable, ImmutableArray<NodeId> Slow)
{
    /// <summary>Whether the voter's disk hangs now. A node stays in <see cref="Slow"/> long after it has recovered.</summary>
    public bool IsDiskStalled { get; init; }

    public static PreVote Of(Term promised, PartitionView view) => new(
        promised, [.. view.PreferenceList.WriteTargets.Where(node => !view.IsRoutable(node))],
        [.. view.PreferenceList.WriteTargets.Where(view.IsSlow)]);

    public bool FindsHealthy(NodeId node) => !Unreachable.Contains(node) && !Slow.Contains(node);

    /// <summary>
    /// Whether the voter finds the candidate a better leader than the incumbent. A voter whose disk hangs deposes no reachable
    /// leader: writes would need that leader as a replica anyway, and the outcome of its writes in flight would be unknown until
    /// the disk recovers.
    /// </summary>
    public bool Prefers(NodeId candidate, NodeId incumbent) =>
        Unreachable.Contains(incumbent) || (Slow.Contains(incumbent) && FindsHealthy(candidate) && !IsDiskStalled);
}
