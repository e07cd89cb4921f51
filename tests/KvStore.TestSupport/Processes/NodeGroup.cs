using System.Net;

namespace KvStore.TestSupport.Processes;

/// <summary>
/// A cluster whose nodes this process configures and starts. Optionally, all connections between nodes pass through a
/// <see cref="PartitionProxy"/>. Node ids are fixed, so partition placement is too.
/// </summary>
internal sealed class NodeGroup(int size, int portOffset, string? parentFolder = null)
    : ProcessCluster(size, portOffset, parentFolder)
{
    /// <summary>Whether each remoting port has a loopback address of its own, which identifies the node's packets.</summary>
    public bool HasDistinctAddresses { get; init; }

    /// <summary>The processes, initial members first. Node i is at index i-1.</summary>
    public IReadOnlyList<RealNode> Nodes => Children;

    public RealNode this[int number] => Nodes[number - 1];

    public IEnumerable<HttpApi> HttpApis => Nodes.Where(node => node.IsRunning).Select(node => node.Api);

    /// <param name="settings">The non-default settings of every node.</param>
    /// <param name="cuttable">Whether the connections between the nodes can be cut.</param>
    /// <param name="prepare">Configures the proxy before the nodes start.</param>
    /// <param name="build">The build that the nodes run; null for the current one.</param>
    public static Task<NodeGroup> Up(
        int nodes, int portOffset, string settings = "", bool cuttable = false, Action<PartitionProxy>? prepare = null,
        NodeBuild? build = null) => Started(new NodeGroup(nodes, portOffset), async group =>
    {
        if (cuttable) group.OpenProxy();
        if (group.Proxy is { } proxy) prepare?.Invoke(proxy);
        await group.StartMembers(
            _ => $"kv-store.cluster.partitions = {TestLength.Partitions}\n{settings}",
            node => node.Build = build ?? NodeBuild.Today);
        if (prepare is null) await group.UntilConnected();
    });

    /// <summary>Starts the initial members together, and waits until they serve.</summary>
    /// <param name="settingsOf">Returns the non-default settings for a node's number.</param>
    /// <param name="prepare">Is called for each node before it starts.</param>
    /// <param name="rackOf">Returns the rack for a node's number; null for no racks.</param>
    public async Task StartMembers(Func<int, string> settingsOf, Action<RealNode> prepare, Func<int, string>? rackOf = null)
    {
        var members = string.Join(", ", Enumerable.Range(1, Size)
            .Select(number => $"\"{IdOf(number)}@{Contact(number)}{(rackOf is null ? "" : $"/{rackOf(number)}")}\""));
        for (var number = 1; number <= Size; number++)
        {
            var node = Add(number, $"""
                {settingsOf(number)}
                kv-store.node.id = "{IdOf(number)}"
                kv-store.cluster.members = [{members}]
                akka.remote.dot-netty.tcp.public-port = {(Proxy is null ? 0 : PublicPort(number))}
                """);
            prepare(node);
            Start(node, init: true);
        }
        foreach (var node in Nodes) await node.UntilReady();
    }

    /// <summary>Starts a node that sends a join request to node <paramref name="seed"/>. It is not a member yet.</summary>
    public RealNode Join(string settings = "", int seed = 1) => Start(JoiningNode(Nodes.Count + 1, settings, seed));

    /// <summary>Restarts an initial member that was killed or stopped, and waits until it serves.</summary>
    public Task Restart(int number) => Start(this[number]).UntilReady();

    /// <summary>Waits until the running nodes reach each other, which happens shortly after they start serving.</summary>
    public Task UntilConnected() => Waiting.Until(
        async () =>
        {
            var running = Nodes.Where(node => node.IsRunning).ToList();
            var statuses = await Task.WhenAll(running.Select(node => node.Api.Get("status")));
            var ids = statuses.Select(status => status.GetProperty("node_id").GetString()).ToHashSet();
            return statuses.SelectMany(status => status.GetProperty("members").EnumerateArray()).All(member =>
                member.GetProperty("reachable").GetBoolean() || !ids.Contains(member.GetProperty("node_id").GetString()));
        },
        "the nodes reach each other");

    /// <summary>The id of an initial member.</summary>
    public static string IdOf(int number) => $"{0x9E3779B97F4A7C15 * (ulong)number:x16}{0xD1B54A32D192ED03 * (ulong)number:x16}";

    protected override IPAddress AddressOf(int node) =>
        HasDistinctAddresses ? new IPAddress([127, 0, 0, (byte)(10 + node)]) : IPAddress.Loopback;

    private RealNode Start(RealNode node, bool init = false)
    {
        node.Start(init);
        Proxy?.Is(node.Number, node.Pid);
        return node;
    }
}
