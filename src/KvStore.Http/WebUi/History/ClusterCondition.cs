using KvStore.Core.Identity;
using KvStore.Node;
using KvStore.Node.Health;

namespace KvStore.Http.WebUi.History;

/// <summary>The ring and its members, as a node sees them at one moment. Immutable.</summary>
/// <param name="IsChanging">Whether a ring change is running.</param>
/// <param name="Members">The state of each member.</param>
internal sealed record ClusterCondition(bool IsChanging, IReadOnlyDictionary<NodeId, ClusterCondition.Member> Members)
{
    public static ClusterCondition Of(KvNode node)
    {
        var ring = node.Ring;
        var members = ring.Members.ToDictionary(
            member => member.Id,
            member => new Member(node.IsReachable(member.Id), node.ReportedSlowReasonOf(member.Id)?.Describe() ?? ""));
        return new ClusterCondition(ring.IsChanging, members);
    }

    /// <summary>Returns what has happened since an earlier condition.</summary>
    public IEnumerable<Change> Since(ClusterCondition earlier, long now)
    {
        if (IsChanging && !earlier.IsChanging) yield return new Change(now, "changing");
        foreach (var (id, member) in Members)
        {
            if (KindOfChange(earlier.Members.GetValueOrDefault(id), member) is { } kind)
                yield return new Change(now, kind, id, member.SlowReason);
        }
        foreach (var id in earlier.Members.Keys.Except(Members.Keys)) yield return new Change(now, "left", id);
        if (earlier.IsChanging && !IsChanging) yield return new Change(now, "changed");
    }

    private static string? KindOfChange(Member? earlier, Member member)
    {
        if (earlier is null) return "entered";
        if (earlier.IsReachable != member.IsReachable) return member.IsReachable ? "reachable" : "unreachable";
        if (earlier.SlowReason == member.SlowReason) return null;
        return member.SlowReason.Length > 0 ? "slow" : "recovered";
    }

    /// <param name="IsReachable">Whether this node reaches it.</param>
    /// <param name="SlowReason">Why it is slow, or empty.</param>
    public sealed record Member(bool IsReachable, string SlowReason = "");

    /// <param name="At">The time at which it was noticed, in milliseconds since 1970.</param>
    /// <param name="Kind">What has happened. events.js has the sentence for each kind.</param>
    /// <param name="Node">The member, unless the change concerns the whole ring.</param>
    /// <param name="Reason">Why the member is slow, or empty.</param>
    public sealed record Change(long At, string Kind, NodeId? Node = null, string Reason = "");
}
