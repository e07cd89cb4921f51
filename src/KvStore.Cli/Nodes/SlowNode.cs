using System.Text.Json;
using KvStore.Cli.Output;

namespace KvStore.Cli.Nodes;

/// <summary>A node that is considered slow for one reason. Immutable.</summary>
/// <param name="Id">The node's id.</param>
/// <param name="Reason">The stable name of the reason.</param>
/// <param name="Because">The reason in words.</param>
/// <param name="SeenBy">The ids of the nodes that report it.</param>
internal sealed record SlowNode(string Id, string Reason, string Because, IReadOnlyList<string> SeenBy)
{
    /// <summary>Collects the slow nodes from responses to /v1/status.</summary>
    public static List<SlowNode> In(IEnumerable<JsonElement> statuses) =>
    [
        .. from status in statuses
           from member in status.Items("members")
           where member.Text("slow").Length > 0
           group status.Text("node_id")
               by (Id: member.Text("node_id"), Reason: member.Text("slow"), Because: member.Text("slow_because")) into reports
           select new SlowNode(reports.Key.Id, reports.Key.Reason, reports.Key.Because, [.. reports]),
    ];

    public object ToJson() => new { node_id = Id, slow = Reason, slow_because = Because, seen_by = SeenBy };

    public string Describe(Func<string, string> nameOf) =>
        $"node {nameOf(Id)} is slow: {Because} (seen by {string.Join(", ", SeenBy.Select(id => $"node {nameOf(id)}"))})";
}
