using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli.Nodes;

/// <summary>A node that is considered slow for one reason. Immutable.</summary>
/// <param name="Id">The node's id.</param>
/// <param name="Reason">The stable name of the reason.</param>
/// <param name="Because">The reason in words.</param>
/// <param name="SeenBy">The ids of the nodes that report it.</param>
internal sealed record SlowNode(string Id, string Reason, string Because, IReadOnlyList<string> SeenBy)
{
    /// <summary>Collects the slow nodes from responses to /v1/status.</summary>
    public static List<SlowNode> In(IEnumerable<NodeStatus> statuses) =>
    [
        .. from status in statuses
           from member in status.Members
           where member.Slow is not null
           group status.NodeId by (Id: member.NodeId, Reason: member.Slow, Because: member.SlowBecause ?? "") into reports
           select new SlowNode(reports.Key.Id, reports.Key.Reason, reports.Key.Because, [.. reports]),
    ];

    public object ToJson() => new { node_id = Id, slow = Reason, slow_because = Because, seen_by = SeenBy };

    public string Describe(Func<string, string> nameOf) =>
        $"node {nameOf(Id)} is slow: {Because} (seen by {string.Join(", ", SeenBy.Select(id => $"node {nameOf(id)}"))})";
}
