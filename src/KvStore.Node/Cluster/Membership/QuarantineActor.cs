using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Node.Actors;
using KvStore.Node.Links;
using KvStore.Wire;

namespace KvStore.Node.Membership;

/// <summary>
/// /user/kv/quarantine: handles the news that another actor system has quarantined this one. Akka.Remote then carries nothing
/// between the two, but the store's own connections still work. Members quarantine a node that was removed while it was
/// unreachable, so that node cannot learn of its removal over Akka.Remote: this actor fetches the ring as a client does and
/// passes it to the ring owner. Parent: the node supervisor.
/// <para>
/// Invariants: (1) a quarantine never stops the node, only a ring without it does; (2) a quarantine by a non-member
/// has no effect.
/// </para>
/// </summary>
internal sealed class QuarantineActor : ReceiveActor, IWithTimers
{
    /// <summary>
    /// Akka.Remote reports the quarantine at every attempt to connect. A member is asked at most this often, and has this
    /// long to answer.
    /// </summary>
    private static readonly TimeSpan AskInterval = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan WarnInterval = TimeSpan.FromMinutes(10);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ClusterContext _node;
    private readonly Dictionary<NodeId, TimeSpan> _asked = [];
    private readonly Dictionary<NodeId, TimeSpan> _warned = [];
    private readonly HashSet<PeerConnection> _connections = [];

    public QuarantineActor(ClusterContext node, IActorRef ringOwner)
    {
        _node = node;
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        Receive<ThisActorSystemQuarantinedEvent>(quarantined => OnQuarantined(quarantined.RemoteAddress));
        Receive<ConnectionEvent.Connected>(connected => AskForRing(connected.DirectConnection));
        Receive<ConnectionEvent.Lost>(lost => { _connections.Remove(lost.DirectConnection); });
        Receive<ConnectionEvent>(_ => { }); // no connection: the next report of the quarantine leads to another attempt
        Receive<Disconnect>(due => due.Connection.End());
        Receive<ConnectionMessage>(answer =>
        {
            // A client's ring lacks the accounts, so a member must not adopt it. It gets the whole ring over its links.
            if (answer.Content is ClientProtocol.RingReply { Ring: var ring } && ring.Cluster == node.Ring.Value!.Cluster
                && !ring.Contains(node.Self.Id))
                ringOwner.Tell(new NodeProtocol.RingLogEnvelope(node.Self.Id, new RingLogMessage.Learned(ring)));
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ClusterContext node, IActorRef ringOwner) =>
        LocalProps.Of(() => new QuarantineActor(node, ringOwner));

    protected override void PostStop()
    {
        foreach (var connection in _connections) connection.End();
    }

    private static bool IsDue(Dictionary<NodeId, TimeSpan> last, NodeId member, TimeSpan interval)
    {
        var now = Context.System.Scheduler.MonotonicClock;
        if (last.TryGetValue(member, out var at) && now - at < interval) return false;
        last[member] = now;
        return true;
    }

    private void OnQuarantined(Address remote)
    {
        if (_node.Peers.NodeAt(remote) is not { } member) return;
        if (IsDue(_warned, member, WarnInterval))
            _log.Warning(
                "Node {Node} at {Address} has quarantined this actor system. This node goes on serving, unless "
                + "it was removed from the ring. Akka.Remote carries nothing between the two until one of them is restarted. "
                + "Restart one now only if either uses Akka.NET's own transport, because then they cannot exchange data.",
                member, remote);
        if (IsDue(_asked, member, AskInterval)) _node.Network.OpenConnection(remote, ClientHandshake.ForRing, Self);
    }

    /// <summary>The member answers only if it has a newer ring.</summary>
    private void AskForRing(PeerConnection connection)
    {
        _connections.Add(connection);
        connection.Send(new ClientProtocol.GetRing(_node.Ring.Value!.Epoch));
        Timers.StartSingleTimer(connection, new Disconnect(connection), AskInterval);
    }

    private sealed record Disconnect(PeerConnection Connection) : ILocalMessage;
}
