using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli.Nodes;

/// <summary>A reason why the data is not safe, as a node's status reports it.</summary>
internal sealed record CopyProblem(string Kind, string Node, string What, string Fix)
{
    /// <summary>Whether stored data is wrong or unreadable, and not merely away or behind.</summary>
    public bool IsDamage => Kind is not ("unreachable" or "incomplete" or "disk_full");

    public static IEnumerable<CopyProblem> In(params IEnumerable<NodeStatus> statuses) => statuses
        .SelectMany(status => status.Problems)
        .Select(one => new CopyProblem(one.Kind, one.NodeId, one.What, one.Fix))
        .DistinctBy(problem => (problem.Kind, problem.Node));

    public string Describe(string name) => $"node {name} {What}. {Fix}";
}
