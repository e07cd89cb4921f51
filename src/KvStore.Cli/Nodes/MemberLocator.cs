using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli.Nodes;

/// <summary>
/// Finds the HTTP port of each member in the status of one. The address at which that node has answered may be a load
/// balancer's, which would send the next request to another node. Thread-safe.
/// </summary>
internal sealed class MemberLocator(ClusterAccess cluster)
{
    /// <summary>After a node starts, gossip takes a few seconds to spread its ports.</summary>
    public const int MaxPolls = 20;

    public static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>Short, because a firewall may drop the connection to an advertised address without a reply.</summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Returns the first node that responds, and then the other members.</summary>
    public async Task<List<NodeTarget>> FindAll(CancellationToken cancelled)
    {
        for (var poll = 1; ; poll++)
        {
            var (endpoint, status) = await cluster.AnyNode(cancelled);
            endpoint.Dispose();
            var isSpreading = status.Members.Any(member => member.Reachable && member.HighestLevel is null);
            if (!isSpreading || poll == MaxPolls) return await AllIn(status, endpoint.Place, cancelled);
            await Task.Delay(PollEvery, cancelled);
        }
    }

    /// <summary>Returns the node that has reported the status at <paramref name="entry"/>, and then the other members.</summary>
    public async Task<List<NodeTarget>> AllIn(NodeStatus status, string entry, CancellationToken cancelled) =>
    [
        await Responder(status, entry, cancelled),
        .. from member in status.Members
           where member.NodeId != status.NodeId
           select TargetOf(member.NodeId, PlaceOf(member, entry)),
    ];

    /// <summary>
    /// Returns the node that has reported the status, at its own address if it answers there. Otherwise
    /// <paramref name="entry"/> may be the only way to it, as with a forwarded port.
    /// </summary>
    public async Task<NodeTarget> Responder(NodeStatus status, string entry, CancellationToken cancelled)
    {
        var id = status.NodeId;
        var advertised = status.Members.Where(member => member.NodeId == id)
            .Select(member => PlaceOf(member, entry)).FirstOrDefault();
        if (advertised is null || advertised == entry) return TargetOf(id, entry);
        var direct = TargetOf(id, advertised);
        return await IsSameNode(direct, status, cancelled) ? direct : TargetOf(id, entry);
    }

    /// <summary>Returns null if the member advertises no valid address.</summary>
    public string? PlaceOf(string id, string? advertised, string? remoting, string entry) =>
        cluster.Nodes.FirstOrDefault(node => node.Id == id)?.Place ?? MemberPlace.Of(advertised, remoting, entry);

    private string? PlaceOf(NodeStatus.Member member, string entry) =>
        PlaceOf(member.NodeId, member.Http, member.Address, entry);

    private NodeTarget TargetOf(string id, string? place) =>
        cluster.Nodes.FirstOrDefault(node => node.Id == id)
        ?? new NodeTarget(place ?? cluster.NameOf(id), place ?? "", Local: null) { Id = id };

    private async Task<bool> IsSameNode(NodeTarget node, NodeStatus status, CancellationToken cancelled)
    {
        using var endpoint = cluster.ClientOf(node);
        try
        {
            // A node that runs on a copy of the data has the same id.
            var found = await endpoint.TryGet<NodeStatus>(NodeHttpClient.StatusPath, ProbeTimeout, cancelled);
            return found is not null && found.Directory == status.Directory;
        }
        catch (CliException)
        {
            // Another server has that address.
            return false;
        }
    }
}

/// <summary>Locates a member's HTTP port for a client that has reached the cluster at another address.</summary>
internal static class MemberPlace
{
    /// <summary>Returns HOST:PORT, or null if the member advertises no valid address.</summary>
    /// <param name="advertised">The HTTP address that the member advertises.</param>
    /// <param name="remoting">The member's remoting address.</param>
    /// <param name="entry">The HTTP address at which the client has reached the cluster.</param>
    public static string? Of(string? advertised, string? remoting, string entry)
    {
        if (UriOf(advertised) is not { } http) return null;
        // Containers advertise the ports of their host, which another container cannot reach. They all use one port inside.
        return http.IsLoopback && UriOf(entry) is { IsLoopback: false } first && UriOf(remoting) is { IsLoopback: false } host
            ? $"{host.Host}:{first.Port}"
            : advertised;
    }

    private static Uri? UriOf(string? place) => Uri.TryCreate($"http://{place}", UriKind.Absolute, out var uri) ? uri : null;
}
