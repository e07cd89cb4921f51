using System.Net;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Settings;
using KvStore.Storage.Vfs;

namespace KvStore.Node.Tests.Membership;

/// <summary>Standalone nodes with the same settings and port. The node on host H is at 127.0.0.H.</summary>
internal sealed class SeededNodes(int initialNodes) : IAsyncDisposable
{
    private readonly int _port = FreePorts.Next();
    private readonly Dictionary<int, ActorSystem> _systems = [];
    private readonly Dictionary<int, int> _lookups = [];

    /// <summary>The hosts to which the one seed resolves.</summary>
    public int[] Dns { get; set; } = [];

    /// <summary>Returns the additional settings of a host.</summary>
    public Func<int, string> SettingsOf { get; init; } = _ => "";

    public string AddressOf(int host) => $"127.0.0.{host}:{_port}";

    public Task<KvNode> Start(int host, MemoryFileSystem? disk = null)
    {
        var system = _systems[host] = TestNodes.NewSystem("kv", TestNodes.ConfigOf(
            $$"""
            kv-store.cluster { seeds = ["localhost:{{_port}}"], initial-nodes = {{initialNodes}} }
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = "127.0.0.{{host}}", port = {{_port}} }
            akka.coordinated-shutdown.run-by-actor-system-terminate = off
            {{SettingsOf(host)}}
            """));
        lock (_lookups) _lookups[host] = 0;
        var startup = new NodeStartup(NodeId.None)
        {
            FileSystem = disk ?? new MemoryFileSystem(),
            Resolve = (_, _) =>
            {
                lock (_lookups) _lookups[host]++;
                return Task.FromResult<IReadOnlyList<IPAddress>>(Array.ConvertAll(Dns, one => IPAddress.Parse($"127.0.0.{one}")));
            },
        };
        return KvNode.Start(system, NodeSettings.Read(system.Settings.Config), startup).WaitAsync(HangGuard.Timeout);
    }

    /// <summary>Returns how many rounds the node has begun.</summary>
    public int RoundsOf(int host)
    {
        lock (_lookups) return _lookups[host];
    }

    public Task StopAll() => Task.WhenAll(_systems.Values.Select(system => system.Terminate())).WaitAsync(HangGuard.Timeout);

    public async ValueTask DisposeAsync() => await StopAll();
}
