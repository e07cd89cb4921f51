using KvStore.Core.Identity;
using KvStore.Http.Contracts.Nodes;
using KvStore.Http.WebUi.History;

namespace KvStore.Http.WebUi.Responses;

/// <summary>The response to <c>GET /page/api/cluster</c>. Immutable.</summary>
/// <param name="Ring">Null if the web UI has this ring already.</param>
/// <param name="Nodes">In the order of the ring's members.</param>
/// <param name="Playground">Null without a playground, or without the right to use it.</param>
internal sealed record ClusterResponse(
    NodeId Self, string Version, long Now, ClusterResponse.Login Account, ShownRing? Ring,
    IReadOnlyList<ClusterResponse.Member> Nodes, long? RemainingSeconds, ClusterResponse.Condition Safety,
    IReadOnlyList<ClusterResponse.Backup> Backups, ClusterHistory.Update History, ShownSites? Sites, ShownNetwork? Network,
    IReadOnlyList<ShownProcess>? Playground)
{
    public sealed record Login(string Name, string Role, bool MayReadSlowLog);

    /// <param name="Report">The member's report, or its JSON if it was fetched across a network partition.</param>
    public sealed record Member(bool Reachable, bool Silent, string Slow, string Http, object? Report);

    public sealed record Condition(string Level, string Summary, IReadOnlyList<Problem> Problems);

    public sealed record Problem(string Kind, NodeId Node, string What, string Remedy);

    /// <summary>A continuous backup. Its times are in milliseconds since 1970.</summary>
    public sealed record Backup(
        string Name, long? From, long? Through, long AgeSeconds, bool Stalled, bool Lost, string Summary, string Remedy);
}

/// <summary>The ring. A partition's nodes are indexes into <paramref name="Members"/>.</summary>
internal sealed record ShownRing(
    string Cluster, RingEpoch Epoch, int Replicas, bool Changing, NodeStatus.QuorumSizes Quorum,
    IReadOnlyList<ShownRing.Member> Members, IReadOnlyList<ShownRing.Bucket> Buckets, IReadOnlyList<string> Databases,
    IReadOnlyList<int[]> Owners, IReadOnlyList<ShownRing.Move> Moves, int Moved)
{
    public sealed record Member(NodeId Id, string Address, string Rack, string Status);

    /// <param name="Spare">The number of a key's primaries that can be down.</param>
    public sealed record Bucket(string Name, bool Strong, int Spare);

    public sealed record Move(int Partition, bool Begun, int[] From, int[] To);
}

/// <summary>The sites, in the order of preference.</summary>
internal sealed record ShownSites(IReadOnlyList<ShownSites.Site> Ordered, IReadOnlyList<string> Warnings)
{
    /// <param name="RoundTrip">In microseconds.</param>
    public sealed record Site(string Name, bool Harmless, string IfLost, double RoundTrip);
}

/// <summary>The emulated network between the sites of a local cluster.</summary>
internal sealed record ShownNetwork(
    IReadOnlyList<string> Sites, IReadOnlyList<string> CutOff, int JitterMs, IReadOnlyList<ShownNetwork.Path> Paths)
{
    public sealed record Path(string Name, int Ms);
}

/// <summary>A node of the playground.</summary>
internal sealed record ShownProcess(string Id, int Number, string Process, bool Apart, bool Stalls, bool SlowDisk);
