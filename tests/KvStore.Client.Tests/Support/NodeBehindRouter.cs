using Akka.Actor;

namespace KvStore.Client.Tests;

/// <summary>A single-node cluster that advertises the port of a router.</summary>
internal sealed class NodeBehindRouter : IAsyncDisposable
{
    public const string Ours = "KvStore.Transport.SocketTransport, KvStore.Transport",
        DotNetty = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote";

    private readonly ActorSystem _system;

    private NodeBehindRouter(OneWayRouter router, int port, ActorSystem system)
    {
        Router = router;
        Port = port;
        _system = system;
    }

    public OneWayRouter Router { get; }

    /// <summary>The port that the node actually listens on.</summary>
    public int Port { get; }

    public string ContactPoint => $"127.0.0.1:{Router.Port}";

    /// <param name="transport">The node's transport.</param>
    /// <param name="id">The node's id, which also determines the cluster's id.</param>
    public static async Task<NodeBehindRouter> Start(string transport, string id = "6f1d3c5a8e7b4290a1c3e5f708192a3b")
    {
        var port = FreePorts.Next();
        var router = new OneWayRouter(port);
        var system = TestNodes.NewSystem("kv", TestNodes.ConfigOf($$"""
            kv-store {
              node.id = "{{id}}"
              cluster.members = ["{{id}}@127.0.0.1:{{router.Port}}"]
              quorum { n = 1, r = 1, w = 1 }
            }
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { port = {{port}}, public-port = {{router.Port}}, transport-class = "{{transport}}" }
            """));
        await TestNodes.Start(system);
        return new NodeBehindRouter(router, port, system);
    }

    public async ValueTask DisposeAsync()
    {
        await _system.Terminate();
        await Router.DisposeAsync();
    }
}
