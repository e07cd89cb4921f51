using Akka.Actor;
using Akka.Cluster;
using KvStore.Storage.Vfs;

namespace KvStore.Node.Tests.Membership;

/// <summary>
/// Two clusters of two nodes each, on one machine and with the same name: "a1" and "a2", "b1" and "b2". Each node has an actor
/// system, a port and files, and can be restarted on another port.
/// </summary>
internal sealed class TwoClusters : IAsyncDisposable
{
    public static readonly string[] Nodes = ["a1", "a2", "b1", "b2"];

    private static readonly TimeSpan Timeout = HangGuard.Timeout;
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<string, int> _ports = Nodes.ToDictionary(node => node, _ => FreePorts.Next());
    private readonly Dictionary<string, MemoryFileSystem> _files = Nodes.ToDictionary(node => node, _ => new MemoryFileSystem());
    private readonly Dictionary<string, (ActorSystem System, KvNode Node)> _running = [];

    /// <summary>The node that uses Akka.NET's own transport, as when embedded in a program. The others use ours.</summary>
    public string? OnDotNetty { get; init; }

    public ActorSystem System(string node) => _running[node].System;

    public KvNode Node(string node) => _running[node].Node;

    /// <summary>Returns a node's original port, which its cluster's settings refer to.</summary>
    public int FirstPort(string node) => _ports[node];

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _running.Keys.ToList()) await Stop(node);
    }

    public async Task Found()
    {
        await Task.WhenAll(Nodes.Select(node => Start(node, FirstPort(node), init: true)));
        await AreTwo();
    }

    public async Task Stop(string node)
    {
        if (_running.Remove(node, out var was)) await was.System.Terminate().WaitAsync(Timeout);
    }

    public async Task Start(string node, int port, bool init = false)
    {
        var members = Nodes.Where(other => other[0] == node[0])
            .Select(other => $"\"{IdOf(other)}@127.0.0.1:{FirstPort(other)}\"");
        var transport = node == OnDotNetty
            ? "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote" : "KvStore.Transport.SocketTransport, KvStore.Transport";
        var config = TestNodes.ConfigOf(
            $$"""
            kv-store {
              node.id = "{{IdOf(node)}}"
              cluster.members = [{{string.Join(", ", members)}}]
              quorum { n = 2, r = 1, w = 1 }
              timeouts.gossip-interval = 200ms
            }
            akka {
              actor.provider = cluster
              remote.dot-netty.tcp { port = {{port}}, transport-class = "{{transport}}" }
              coordinated-shutdown.run-by-actor-system-terminate = off
            }
            """);
        var system = TestNodes.NewSystem("kv", config);
        var started = TestNodes.Start(system, init, _files[node]);
        lock (_running) _running[node] = (system, null!);
        var kv = await started.WaitAsync(Timeout);
        lock (_running) _running[node] = (system, kv);
    }

    /// <summary>Waits until each cluster's actor systems form one Akka.NET cluster with no other members.</summary>
    public Task AreTwo() => AreTogether([.. _running.Keys]);

    /// <summary>Like <see cref="AreTwo"/>, from the view of these nodes.</summary>
    public async Task AreTogether(params string[] nodes)
    {
        using var pace = new PeriodicTimer(Pace);
        using var timeout = new CancellationTokenSource(Timeout);
        while (!nodes.All(node => MembersSeenBy(node).SequenceEqual(OwnOf(node))))
            if (timeout.IsCancellationRequested || !await pace.WaitForNextTickAsync(CancellationToken.None))
                Assert.Fail(string.Join('\n', nodes.Select(node =>
                    $"{node} sees {string.Join(", ", MembersSeenBy(node))}, not {string.Join(", ", OwnOf(node))}")));
    }

    private IEnumerable<string> MembersSeenBy(string node) => Cluster.Get(System(node)).State.Members
        .Where(member => member.Status == MemberStatus.Up).Select(member => member.UniqueAddress.ToString()).Order();

    private IEnumerable<string> OwnOf(string node) => _running.Where(other => other.Key[0] == node[0])
        .Select(other => Cluster.Get(other.Value.System).SelfUniqueAddress.ToString()).Order();

    private static string IdOf(string node) => $"{node}{new string('0', 30)}";
}
