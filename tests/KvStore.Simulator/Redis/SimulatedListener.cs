using System.IO.Pipelines;
using KvStore.Listeners;
using KvStore.Node;
using KvStore.Node.Accounts;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Ports.Runtime;
using KvStore.Ports.Security;
using KvStore.Redis.Server;
using KvStore.Redis.Server.Accounts;
using KvStore.Redis.Server.Failover;
using KvStore.Redis.Server.Slots;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Runtime;
using KvStore.Simulator.Worlds;
using KvStore.Transport.Loop;

namespace KvStore.Simulator.Redis;

/// <summary>
/// The production request path and Redis listener of one process. It replaces only Kestrel and the event loop: each work item is
/// a step, so the listener pauses and dies with its process.
/// </summary>
internal sealed class SimulatedListener : PipeScheduler, IWorkQueue
{
    /// <summary>Shared, because the runtime keeps every meter alive.</summary>
    private static readonly ListenerMetrics Metrics = new();

    private readonly World _world;
    private readonly SimulatedProcess _process;
    private readonly KvNode _node;
    private readonly List<SimulatedSocket> _sockets = [];
    private ClientFailover? _failover;

    public SimulatedListener(World world, SimulatedProcess process, KvNode node)
    {
        _world = world;
        _process = process;
        _node = node;
        Random = process.Random.Fork("listener");
        var runtime = new ListenerRuntime(
            new SimulatedTime(process), () => process.Monotonic, new Random(Random.Next(int.MaxValue)));
        Spaces = KeySpaces.ForRedis(node, Metrics, this, runtime);
        Connections = new RespConnections(max: int.MaxValue, runtime);
    }

    public KeySpaces Spaces { get; }

    public RespConnections Connections { get; }

    public SimulationRandom Random { get; }

    /// <summary>Set it before any connection.</summary>
    public bool MaySetMaxMemory { get; set; }

    private RespConnectionHandler Handler => field ??= new RespConnectionHandler(
        new RespListener(
            Spaces, Connections,
            new RespAccounts(
                _node.Accounts, new AccountChanges(_node.RingOwner), new LoginPort("redis", ""), Spaces.Gateway.Time),
            () => [])
        {
            Failover = _failover,
            MaySetMaxMemory = MaySetMaxMemory,
        },
        RespLimits.Of(Spaces.Gateway), Metrics);

    /// <summary>Announces the Redis port, and starts to lead clients to healthy nodes. Call it before any connection.</summary>
    public void StartFailover(string address)
    {
        _node.Announce(address, http: "");
        var failover = _failover = new ClientFailover(_node, Connections, "mymaster");
        Soon(() => _ = failover.Run(CancellationToken.None));
    }

    /// <summary>Opens a connection; with a directory of slots, to the cluster port.</summary>
    public RedisConnection Connect(SlotDirectory? slots = null)
    {
        var socket = new SimulatedSocket(this);
        socket.Features.Set(slots);
        _sockets.RemoveAll(earlier => earlier.Ended.IsCompleted);
        _sockets.Add(socket);
        Soon(() => _ = socket.Serve(Handler));
        return new RedisConnection(_world, socket);
    }

    /// <summary>Asks the connections to end, and waits for them, as Kestrel does when a node stops.</summary>
    public Task Drain()
    {
        if (_sockets.Count == 0) return Task.CompletedTask;
        _sockets.ForEach(socket => Soon(socket.RequestClose));
        return Task.WhenAny(Task.WhenAll(_sockets.Select(socket => socket.Ended)), _world.Delay(ListenerHost.DrainsWithin));
    }

    /// <summary>Tells the clients that the process is gone.</summary>
    public void OnExit() => _sockets.ForEach(socket => socket.Reset());

    public void Soon(Action work) => _process.Soon("listener", Random.NextUInt64(), work);

    public override void Schedule(Action<object?> action, object? state) => Soon(() => action(state));

    public void Post(IThreadPoolWorkItem work)
    {
        using var unmetered = Unmetered.Begin();
        Soon(work.Execute);
    }

    public void Defer(IThreadPoolWorkItem work) => Post(work);
}
