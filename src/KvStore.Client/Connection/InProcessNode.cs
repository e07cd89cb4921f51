using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Client.Connection;

/// <summary>
/// The node in an actor system, as the clients in that system reach it: without a socket. The node registers here when it has
/// started, so the client does not depend on the node's package. Thread-safe.
/// </summary>
internal sealed class InProcessNode(ActorSystem system) : IExtension
{
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource<Endpoint> _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Endpoint? _endpoint;

    public Task<Endpoint> Ready => _ready.Task;

    /// <summary>Whether the application has started a node. It may not be ready yet.</summary>
    public bool IsStarted { get; set; }

    /// <summary>Returns a clause that says what the node is doing. Null unless it is starting.</summary>
    public Func<string>? StartStep { get; set; }

    /// <summary>Since when the node is empty and has found no cluster, on the monotonic clock; otherwise null.</summary>
    public TimeSpan? FormingSince
    {
        get { lock (_lock) return field; }
        set { lock (_lock) field = value; }
    }

    /// <summary>Returns other systems that may have a node, for the time in which this one waits to join.</summary>
    public Func<IEnumerable<Address>> Peers { get; set; } = () => [];

    /// <summary>Returns the node's corrected time, in Unix milliseconds. Null until the node has started.</summary>
    public Func<long>? Clock { get; set; }

    public Address Address => ((ExtendedActorSystem)system).Provider.DefaultAddress;

    public static InProcessNode Of(ActorSystem system) => system.WithExtension<InProcessNode, Provider>();

    /// <summary>Returns the node's site in a ring; null until the node has started.</summary>
    public string? SiteIn(Ring ring) => Volatile.Read(ref _endpoint) is { } own ? ring.SiteOf(own.Node) : null;

    public void Register(Endpoint endpoint)
    {
        Interlocked.CompareExchange(ref _endpoint, endpoint, null);
        _ready.TrySetResult(endpoint);
    }

    /// <summary>Sends a request, with the time from which it must not start.</summary>
    public delegate void Send(IWireMessage request, TimeSpan? startBy);

    /// <param name="Node">The node's id.</param>
    /// <param name="Connect">Connects a client's actor, which receives the replies with itself as their sender.</param>
    /// <param name="Shards">The number of the node's shards.</param>
    public sealed record Endpoint(NodeId Node, Func<IActorRef, Send> Connect, int Shards = 1);

    internal sealed class Provider : ExtensionIdProvider<InProcessNode>
    {
        public override InProcessNode CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
