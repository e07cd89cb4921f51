using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Node.Links;
using KvStore.Transport;

namespace KvStore.Testing;

/// <summary>
/// A cluster of complete nodes in this process, with their data in memory and their ports on loopback. Nodes are numbered from 0.
/// Several clusters can run at the same time. Call its methods one at a time.
/// <example><code>
/// await using var cluster = await KvTestCluster.StartAsync(3);
/// await cluster.StopAsync(0);
/// await cluster.Client.Bucket&lt;string&gt;().SetAsync("fruit", "apple");
/// </code></example>
/// </summary>
public sealed class KvTestCluster : IAsyncDisposable
{
    /// <summary>The largest number of nodes.</summary>
    public const int MaxNodes = 5;

    /// <summary>Test machines are often overloaded, and a slow start must not fail a test.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly TestNode[] _nodes;
    private readonly HashSet<int> _cutOff = [];
    private bool _isDisposed;

    private KvTestCluster(TestNode[] nodes) => _nodes = nodes;

    /// <summary>A connected client. It ends with the cluster.</summary>
    public KvClient Client { get; private set; } = null!;

    /// <summary>The nodes' HOST:PORT, for further clients and for plugins. They stay the same after a restart.</summary>
    public IReadOnlyList<string> ContactPoints => Array.ConvertAll(_nodes, node => node.ContactPoint);

    /// <summary>Starts a cluster, and completes when all its nodes have reached each other.</summary>
    /// <param name="nodes">The number of nodes: 1 to <see cref="MaxNodes"/>. From 3 on, one node may fail.</param>
    /// <param name="options">The options of <see cref="Client"/>; null for the defaults.</param>
    public static Task<KvTestCluster> StartAsync(int nodes = 1, KvClientOptions? options = null) =>
        StartAsync(nodes, options, TestNode.CreateSystem);

    internal static Task<KvTestCluster> StartAsync(int nodes, KvClientOptions? options, TestNode.SystemFactory createSystem)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(nodes, MaxNodes);
        return CallerContext.Without(async () =>
        {
            var cluster = new KvTestCluster([.. Enumerable.Range(0, nodes).Select(_ => new TestNode(createSystem))]);
            try
            {
                await Task.WhenAll(cluster._nodes.Select(node => node.Start(cluster._nodes)));
                await cluster.AwaitLinks();
                cluster.Client = await KvClient.ConnectAsync(
                    cluster.ContactPoints, options ?? new KvClientOptions { ConnectTimeout = Patience });
                return cluster;
            }
            catch
            {
                await cluster.DisposeAsync();
                throw;
            }
        });
    }

    /// <summary>
    /// Opens a node's Redis, HTTP and DynamoDB ports, unless they are open. They close when the node stops, and open again at the
    /// same addresses when it restarts.
    /// </summary>
    /// <exception cref="InvalidOperationException">The node is stopped.</exception>
    public Task<KvTestPorts> OpenPortsAsync(int node = 0) => CallerContext.Without(RunningNodeAt(node).OpenPorts);

    /// <summary>Stops a node without warning, like <c>kill -9</c>. It keeps its data.</summary>
    public Task StopAsync(int node) => CallerContext.Without(NodeAt(node).Kill);

    /// <summary>Starts a stopped node on its data, and completes when it has reached the others.</summary>
    /// <exception cref="InvalidOperationException">The node is running.</exception>
    public Task RestartAsync(int node) => CallerContext.Without(async () =>
    {
        if (NodeAt(node).Node is not null)
            throw new InvalidOperationException($"Node {node} is running. Nothing was changed. Stop it first.");
        await _nodes[node].Start(_nodes);
        ApplyPartition();
        await AwaitLinks();
    });

    /// <summary>
    /// Makes a node stop reading and writing all its connections, which stay open. To the others it looks like a paused process.
    /// </summary>
    /// <exception cref="InvalidOperationException">The node is stopped.</exception>
    public void Freeze(int node) => RunningNodeAt(node).Gate.Close();

    /// <summary>Separates nodes from the other nodes, as a network partition does. Clients still reach them.</summary>
    /// <param name="nodes">The nodes, which still reach each other and those that were cut off before.</param>
    public void CutOff(params int[] nodes)
    {
        Array.ForEach(nodes, node => NodeAt(node));
        _cutOff.UnionWith(nodes);
        ApplyPartition();
    }

    /// <summary>
    /// Ends every freeze and the network partition, and completes when the running nodes have reached each other.
    /// </summary>
    public Task HealAsync()
    {
        foreach (var node in _nodes) node.Gate.Open();
        _cutOff.Clear();
        ApplyPartition();
        return CallerContext.Without(AwaitLinks);
    }

    /// <summary>Stops the client and the nodes, and discards their data.</summary>
    public ValueTask DisposeAsync() => new(CallerContext.Without(async () =>
    {
        _isDisposed = true;
        if (Client is not null) await Client.DisposeAsync();
        await Task.WhenAll(_nodes.Select(node => node.Kill()));
    }));

    internal TestNode NodeAt(int node)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        return node >= 0 && node < _nodes.Length
            ? _nodes[node]
            : throw new ArgumentOutOfRangeException(nameof(node), node, $"The nodes are numbered 0 to {_nodes.Length - 1}.");
    }

    private TestNode RunningNodeAt(int node) => NodeAt(node) is { Node: not null } running
        ? running
        : throw new InvalidOperationException($"Node {node} is stopped. Nothing was changed. Restart it first.");

    private bool AreApart(int one, int other) => _cutOff.Contains(one) != _cutOff.Contains(other);

    private void ApplyPartition()
    {
        foreach (var (number, node) in _nodes.Index())
        {
            HashSet<NodeId> blocked = [.. _nodes.Where((_, other) => AreApart(number, other)).Select(peer => peer.Id)];
            node.Node?.Supervisor.Tell(new BlockPeers(blocked), Akka.Actor.ActorRefs.NoSender);
        }
    }

    private async Task AwaitLinks()
    {
        var live = _nodes.Index().Where(node => node.Item is { Node: not null, Gate.IsOpen: true }).ToList();
        using var patience = new CancellationTokenSource(Patience);
        while (!live.TrueForAll(one => live.TrueForAll(
            other => AreApart(one.Index, other.Index) || one.Item.Node!.IsReachable(other.Item.Id))))
        {
            if (patience.IsCancellationRequested)
                throw new TimeoutException($"The nodes have not reached each other within {Patience.TotalSeconds} s.");
            await Task.Delay(TimeSpan.FromMilliseconds(10), CancellationToken.None);
        }
    }
}
