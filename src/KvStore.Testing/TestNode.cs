using System.Security.Cryptography;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using KvStore.Core.Identity;
using KvStore.Listeners;
using KvStore.Node;
using KvStore.Node.Settings;
using KvStore.Ports.Settings;
using KvStore.Storage.Vfs;
using KvStore.Transport;
using Microsoft.AspNetCore.Builder;

namespace KvStore.Testing;

/// <summary>
/// One node of a <see cref="KvTestCluster"/>, through its restarts. By default it has no Akka.NET cluster. Not thread-safe.
/// </summary>
internal sealed class TestNode
{
    private readonly MemoryFileSystem _files = new();
    private readonly SystemFactory _createSystem;
    private readonly int _port;
    private ActorSystem? _system;
    private WebApplication? _listeners;
    private KvTestPorts? _ports;
    private bool _hasData;

    /// <summary>Binds a free port, which the member list needs before any node starts.</summary>
    public TestNode(SystemFactory createSystem)
    {
        _createSystem = createSystem;
        _system = NewSystem();
        _port = ((ExtendedActorSystem)_system).Provider.DefaultAddress.Port!.Value;
    }

    /// <summary>Creates the actor system for each start of a node.</summary>
    public delegate ActorSystem SystemFactory(Config config, Setup network);

    public NodeId Id { get; } = NodeId.Read(RandomNumberGenerator.GetBytes(NodeId.Size));

    public string ContactPoint => $"127.0.0.1:{_port}";

    public NetworkGate Gate { get; private set; } = null!;

    /// <summary>Null while it is stopped.</summary>
    public KvNode? Node { get; private set; }

    public static ActorSystem CreateSystem(Config config, Setup network) =>
        ActorSystem.Create("kv", ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), network));

    public async Task Start(IEnumerable<TestNode> members)
    {
        _system ??= NewSystem();
        var settings = NodeSettings.Read(ConfigurationFactory.ParseString($$"""
            kv-store {
              node.id = "{{Id}}"
              cluster.members = [{{string.Join(", ", members.Select(member => $"\"{member.Id}@{member.ContactPoint}\""))}}]
              cluster.partitions = 64
              storage { directory = "/data", memtable-bytes = 4 MiB, cache-bytes = 8 MiB, reserve-bytes = 0 b }
              timeouts.gossip-interval = 250ms
              links.handshake-interval = 250ms
            }
            """).WithFallback(_system.Settings.Config));
        var isStandalone = ConfigurationFiles.IsStandalone(_system.Settings.Config);
        Node = await KvNode.Start(
            _system, settings, new NodeStartup(Id) { Init = !_hasData, FileSystem = _files, JoinsByItself = isStandalone });
        _hasData = true;
        if (_ports is not null) await OpenPorts();
    }

    /// <summary>Opens the client ports of the running node, unless they are open. After a restart they are the same.</summary>
    public async Task<KvTestPorts> OpenPorts()
    {
        if (_listeners is not null) return _ports!;
        var reader = new SettingsReader(ConfigurationFactory.ParseString($$"""
            kv-store.listeners {
              resp.port = {{_ports?.RedisPort ?? 0}}
              http.port = {{_ports?.Http.Port ?? 0}}
              dynamodb { enabled = on, port = {{_ports?.DynamoDb.Port ?? 0}}, accept-encryption-and-recovery = on }
              console.enabled = off
            }
            """).WithFallback(_system!.Settings.Config));
        var settings = ListenerSettings.Read(reader);
        reader.ThrowIfAny();
        _listeners = await new ListenerHost(Node!, settings, tls: null) { Configure = _ => { } }.Start();
        Uri[] bound = [.. _listeners.Urls.Select(address => new Uri(address))];
        return _ports ??= new KvTestPorts(redis: bound[0], http: bound[1], dynamoDb: bound[2]);
    }

    public async Task Kill()
    {
        if (_system is not { } system) return;
        _system = null;
        Node = null;
        Gate.Break();
        await ClosePorts();
        await system.Terminate();
    }

    /// <summary>As after a crash, requests in flight get no reply.</summary>
    private async Task ClosePorts()
    {
        if (_listeners is not { } listeners) return;
        _listeners = null;
        await using (listeners) await listeners.StopAsync(new CancellationToken(canceled: true));
    }

    private ActorSystem NewSystem()
    {
        Gate = new NetworkGate();
        var config = ConfigurationFactory.ParseString($$"""
            akka {
              loglevel = OFF
              stdout-loglevel = OFF
              actor.provider = remote
              remote { dot-netty.tcp.port = {{_port}}, flush-wait-on-shutdown = 10ms }
              coordinated-shutdown { run-by-actor-system-terminate = off, run-by-clr-shutdown-hook = off }
            }
            """).WithFallback(Kv.DefaultConfig());
        return _createSystem(config, new StreamFilterSetup(Gate.Wrap));
    }
}
