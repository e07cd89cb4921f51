using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using KvStore.Node;
using KvStore.Testing;
using Xunit;

namespace KvStore.TestSupport.InProcess;

/// <summary>A <see cref="KvTestCluster"/> of three nodes that log to the <see cref="NodeLog"/> and keep their ports.</summary>
public class ClusterFixture : IAsyncLifetime
{
    private const string PortSetting = "akka.remote.dot-netty.tcp.port";

    public KvTestCluster Nodes { get; private set; } = null!;

    /// <summary>Starts a cluster that the caller disposes.</summary>
    public static Task<KvTestCluster> Start(int nodes) => new ClusterFixture().StartNodes(nodes);

    public async Task InitializeAsync() => Nodes = await StartNodes(3);

    public async Task DisposeAsync()
    {
        if (Nodes is not null) await Nodes.DisposeAsync();
    }

    public string ContactPoint(int node) => Nodes.ContactPoints[node];

    public KvNode Node(int node) => Nodes.NodeAt(node).Node!;

    public ActorSystem System(int node) => Node(node).Disk.ActorSystem;

    public IActorRef Coordinator(int node) => Node(node).Coordinator;

    /// <summary>Terminates the node without notifying its peers.</summary>
    public Task Kill(int node) => Nodes.StopAsync(node);

    /// <summary>Starts a node that was killed, and waits until the running nodes reach each other.</summary>
    public Task Restart(int node) => Nodes.RestartAsync(node);

    protected virtual ActorSystem NewSystem(Config port, Config defaults, Setup network) =>
        TestNodes.NewSystem("kv", port.WithFallback(defaults), network);

    private Task<KvTestCluster> StartNodes(int nodes) =>
        KvTestCluster.StartAsync(nodes, HangGuard.ClientOptions, (defaults, network) =>
        {
            var known = defaults.GetInt(PortSetting);
            var port = known > 0 ? known : FreePorts.Next();
            return NewSystem($"{PortSetting} = {port}", defaults, network);
        });
}
