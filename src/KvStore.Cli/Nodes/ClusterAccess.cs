using System.Collections.Concurrent;
using System.Globalization;
using KvStore.Cli.LocalCluster;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Membership;
using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli.Nodes;

/// <summary>
/// The nodes that a command can contact: the one given by --node and the members that it names, or those of the local cluster. A
/// ring change is staged on a single node, so ring commands always use the first node that responds.
/// <para>Invariants: (1) a local node counts only if it has the id and the directory of its entry in the layout; (2) once
/// <see cref="AnyNode"/> has reached a cluster, the command reaches no other; (3) only
/// <c>AskAll</c> may read while one of the <see cref="TwinNodes"/> runs, and nothing may change.</para>
/// </summary>
internal sealed class ClusterAccess
{
    private static readonly TimeSpan Glance = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, string> _strangers = [];
    private volatile bool _hasNoTwins;
    private IReadOnlyList<NodeTarget>? _covered;

    private ClusterAccess(
        ClusterDirectory directory, ClusterLayout? layout, IReadOnlyList<NodeTarget> nodes, ClientCredentials keys)
    {
        Directory = directory;
        Layout = layout;
        Nodes = nodes;
        Keys = keys;
    }

    public ClusterDirectory Directory { get; }

    /// <summary>The layout of the local cluster, or null if --node was given.</summary>
    public ClusterLayout? Layout { get; }

    /// <summary>The nodes through which the cluster is reached.</summary>
    public IReadOnlyList<NodeTarget> Nodes { get; }

    public MemberLocator Members => new(this);

    public ClientCredentials Keys { get; private set; }

    /// <summary>The error message for each address at which an unexpected node has answered.</summary>
    public IEnumerable<string> Strangers => _strangers.Values.Order(StringComparer.Ordinal);

    /// <summary>Opens the local cluster, whether or not it is running.</summary>
    public static ClusterAccess Local(ClusterDirectory directory)
    {
        var layout = directory.Load() ?? throw new CliException(
            ExitCode.NothingThere,
            $"there is no cluster in {directory.Path}; nothing was done. {Installation.Kv} up starts one, "
            + "--data DIR selects another local cluster, --node HOST:PORT or KV_NODE connects to a remote node.");
        var nodes = layout.Nodes.Where(node => !node.IsRetired || NodeProcess.IsRunning(node))
            .Select(node => new NodeTarget($"{node.Index}", $"127.0.0.1:{node.HttpPort}", node));
        return new ClusterAccess(directory, layout, [.. nodes], directory.KeysOf(layout));
    }

    /// <summary>Opens a cluster through the node at HOST:PORT.</summary>
    public static ClusterAccess Named(string place, bool isTls, ClusterDirectory directory) =>
        new(directory, null, [new NodeTarget(place, place, null)], ClientCredentials.None with { IsTls = isTls });

    /// <summary>Returns the sites of a local cluster that kv play has cut off.</summary>
    public IReadOnlyList<string> CutOffSites() => (Layout is null ? null : Directory.NetworkOf(Layout))?.CutOff ?? [];

    public NodeHttpClient ClientOf(NodeTarget node) => new(node.Place, KeysOf(node));

    /// <summary>Returns the first node that responds, and its status. A local site that is cut off is asked last.</summary>
    public async Task<(NodeHttpClient Endpoint, NodeStatus Status)> AnyNode(CancellationToken cancelled)
    {
        await RequireNoTwins(cancelled);
        var cutOff = CutOffSites();
        foreach (var node in Nodes.OrderBy(node => cutOff.Contains(node.Local?.Site)))
        {
            if (await StatusOf(node, cancelled) is not { } status) continue;
            Keys = Keys with { Addressee = Keys.Addressee.InClusterOf(status) };
            return (new NodeHttpClient(node.Place, KeysOf(node), isVerified: true), status);
        }
        if (Strangers.FirstOrDefault() is { } stranger) throw new CliException(ExitCode.NothingThere, stranger);
        throw new CliException(
            ExitCode.NothingThere,
            $"no node of the cluster in {Directory.Path} answers; nothing was done. "
            + $"{Installation.Kv} status shows more, {Installation.Kv} up starts them.");
    }

    /// <summary>
    /// Like <see cref="AnyNode"/>, but prefers a local node that has staged changes, so that they all stay in one plan. The first
    /// node may have been down when they were staged.
    /// </summary>
    /// <exception cref="CliException">Several have, so kv commit could start other changes than kv plan has shown.</exception>
    public async Task<(NodeHttpClient Endpoint, NodeStatus Status)> StagingNode(CancellationToken cancelled)
    {
        var first = await AnyNode(cancelled);
        if (Layout is null) return first;
        var members = (await first.Endpoint.GetRing(cancelled)).Members;
        var reachable = members.Where(member => member.Reachable).Select(member => member.NodeId);
        List<(NodeTarget Node, NodeStatus Status, string Changes)> staging = [];
        foreach (var node in Nodes.IntersectBy(reachable, node => node.Local!.Id))
        {
            var ring = await Ask<RingResponse>(node, HttpMethod.Get, "/v1/ring", cancelled);
            if (ring is not { Staged.Count: > 0 } || await StatusOf(node, cancelled) is not { } status) continue;
            staging.Add((node, status, string.Join(", ", ring.Staged)));
        }

        if (staging.Count == 0) return first;
        first.Endpoint.Dispose();
        if (staging is [var only]) return (ClientOf(only.Node), only.Status);
        var places = staging.Select(one => $"node {one.Node.Local!.Index} has {one.Changes}");
        throw new CliException(
            ExitCode.Failed,
            $"changes are staged at several nodes: {string.Join("; ", places)}. Nothing was changed. "
            + $"Discard them all with {Installation.Kv} clear and stage them again, or choose one node with --node.");
    }

    /// <summary>Limits <see cref="Covered"/> to the first node that responds.</summary>
    public async Task CoverOneNode(CancellationToken cancelled)
    {
        var (endpoint, status) = await AnyNode(cancelled);
        endpoint.Dispose();
        _covered = [await Members.Responder(status, endpoint.Place, cancelled)];
    }

    /// <summary>Returns the nodes that a command for each node covers. With --node, the node given there is the first.</summary>
    public async Task<IReadOnlyList<NodeTarget>> Covered(CancellationToken cancelled) =>
        _covered ??= Layout is null ? await Members.FindAll(cancelled) : Nodes;

    public Task<IReadOnlyList<(NodeTarget Node, T? Answer)>> AskAll<T>(
        HttpMethod method, string path, CancellationToken cancelled)
        where T : ApiResponse =>
        AskAll<T>(method, _ => path, cancelled);

    /// <summary>
    /// Sends a request to all <see cref="Covered"/> nodes concurrently. The response is null for a node that does not respond.
    /// Such a local node is omitted if it has left the ring.
    /// </summary>
    public async Task<IReadOnlyList<(NodeTarget Node, T? Answer)>> AskAll<T>(
        HttpMethod method, Func<NodeTarget, string> pathOf, CancellationToken cancelled)
        where T : ApiResponse
    {
        if (method != HttpMethod.Get) await RequireNoTwins(cancelled);
        var nodes = await Covered(cancelled);
        var answers = await Task.WhenAll(
            nodes.Select(async node => (Node: node, Answer: await Ask<T>(node, method, pathOf(node), cancelled))));
        if (Layout is null || answers.All(answer => answer.Answer is not null)) return answers;
        var now = (await LocalRing.Follow(Directory, Layout, cancelled)).Nodes.ToDictionary(node => node.Id);
        return
        [
            .. from answer in answers
               let local = now[answer.Node.Local!.Id]
               where answer.Answer is not null || !local.IsRetired
               select (answer.Node with { Local = local }, answer.Answer),
        ];
    }

    /// <summary>Returns a node's display name: its number in the local cluster, or else a prefix of its id.</summary>
    public string NameOf(string nodeId) =>
        Layout?.Nodes.FirstOrDefault(node => node.Id == nodeId) is { } local
            ? $"{local.Index}"
            : nodeId[..Math.Min(8, nodeId.Length)];

    /// <summary>Resolves a local node number, an id or an id prefix to the full id of a member or joining node.</summary>
    public string IdOf(string text, RingResponse ring)
    {
        if (Layout is { } layout && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            && layout.Nodes.FirstOrDefault(node => node.Index == index) is { } local) return local.Id;
        const int idLength = 32, shortest = 4;
        if (text.Length == idLength) return text;
        var known = ring.Members.Select(member => member.NodeId).Concat(ring.Newcomers.Select(newcomer => newcomer.NodeId));
        var meant = text.Length < shortest
            ? []
            : known.Where(id => id.StartsWith(text, StringComparison.OrdinalIgnoreCase)).ToList();
        var number = Layout is null ? "" : "number or ";
        return meant.Count == 1
            ? meant[0]
            : throw new CliException(
                ExitCode.Usage,
                $"'{text}' names {(meant.Count == 0 ? "no node" : $"{meant.Count} nodes")} here; nothing was done. "
                + $"Give its {number}id from {Installation.Kv} status. Four digits of the id are enough.");
    }

    private async Task RequireNoTwins(CancellationToken cancelled)
    {
        if (Layout is null || _hasNoTwins) return;
        await TwinNodes.RequireNone(Directory, Layout, cancelled);
        _hasNoTwins = true;
    }

    private ClientCredentials KeysOf(NodeTarget node) => node.Local is { } local
        ? Keys.For(Directory, local)
        : Keys with { Addressee = Keys.Addressee with { Node = node.Id } };

    /// <summary>The failure of an only node is thrown, because it is the command's.</summary>
    private async Task<NodeStatus?> StatusOf(NodeTarget node, CancellationToken cancelled)
    {
        if (Nodes.Count > 1) return await Ask<NodeStatus>(node, HttpMethod.Get, NodeHttpClient.StatusPath, cancelled);
        using var endpoint = ClientOf(node);
        return await endpoint.GetStatus(cancelled);
    }

    /// <summary>Returns null if the node does not respond.</summary>
    public async Task<T?> Ask<T>(NodeTarget node, HttpMethod method, string path, CancellationToken cancelled)
        where T : ApiResponse
    {
        if (!node.HasPlace) return null;
        using var endpoint = ClientOf(node);
        try
        {
            return method == HttpMethod.Get
                ? await endpoint.TryGet<T>(path, Glance, cancelled)
                : await endpoint.Send<T>(method, path, cancelled);
        }
        catch (CliException problem)
            when (problem is { ExitCode: ExitCode.NothingThere or ExitCode.Unknown, IsPermanent: false })
        {
            return null;
        }
        finally
        {
            if (endpoint.Stranger is { } stranger) _strangers[node.Place] = stranger;
        }
    }
}

/// <summary>A node that a command can contact.</summary>
/// <param name="Name">The display name.</param>
/// <param name="Place">The HOST:PORT of its HTTP port, or an empty string if that is not known.</param>
/// <param name="Local">Its entry in the local cluster's layout, if any.</param>
internal sealed record NodeTarget(string Name, string Place, LocalNode? Local)
{
    /// <summary>Null for the address of --node, at which any node may answer.</summary>
    public string? Id { get; init; } = Local?.Id;

    public bool HasPlace => Place.Length > 0;
}
