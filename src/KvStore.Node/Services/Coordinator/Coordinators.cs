using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Links;
using KvStore.Node.Transactions;
using KvStore.Wire;

namespace KvStore.Node.Coordinator;

/// <summary>
/// A node's coordinators, which divide the partitions among them. A message about no single partition goes to the
/// first one. Thread-safe.
/// </summary>
internal sealed class Coordinators
{
    private readonly RequestContext _context;
    private readonly IActorRef[] _actors;

    /// <param name="context">The context of all requests.</param>
    /// <param name="count">The number of coordinators.</param>
    /// <param name="maxInFlight">The limit on the open requests of all of them.</param>
    /// <param name="start">Starts an actor under a name.</param>
    public Coordinators(RequestContext context, int count, int maxInFlight, Func<Props, string, IActorRef> start)
    {
        _context = context;
        _actors = new IActorRef[count];
        var capacity = new RequestCapacity(maxInFlight);
        // Remote clients know the first one by its path, so it starts when all others exist.
        for (var i = count - 1; i >= 0; i--)
            _actors[i] = start(CoordinatorActor.Props(context, capacity, this, i), i == 0 ? "coordinator" : $"coordinator-{i}");
        Address = new RouterAddress(_actors[0], (ref message, _) => ActorFor(message));
    }

    public IReadOnlyList<IActorRef> Actors => _actors;

    /// <summary>Reaches the coordinator of a message's partition directly.</summary>
    public IActorRef Address { get; }

    public int NumberOf(PartitionId partition) => partition.Value % _actors.Length;

    /// <summary>Returns the number of the coordinator that must handle a message, or null if any of them can.</summary>
    public int? NumberFor(object message) => _actors.Length == 1 ? null : NumberAmongSeveral(message);

    private int? NumberAmongSeveral(object message) => message switch
    {
        ClientProtocol.Get get => NumberOf(get.Key),
        PeerRequest fromPeer => NumberFor(fromPeer.Message),
        LeaderProtocol.RoutedRequest routed => NumberOf(routed.Request.Key),
        ClientProtocol.ILeaderRequest request => NumberOf(request.Key),
        InternalCommand own => NumberOf(own.Command.Key),
        LogProtocol.RelayedRequest relayed => NumberOf(relayed.Request.Key),
        TransactionsActor.AwaitRelease released => NumberOf(released.Envelope.Request.Key),
        TransactionsActor.Run transaction => NumberOf(transaction.Key),
        WaitingRequest.Resumed { Envelope.Request: ClientProtocol.ILeaderRequest resumed } => NumberOf(resumed.Key),
        LeaderProtocol.FindLeader lookup => NumberOf(lookup.Partition),
        ReplicaProtocol.LeadershipRequest ask => NumberOf(ask.Partition),
        _ => null,
    };

    private IActorRef ActorFor(object message)
    {
        try
        {
            return _actors[NumberFor(message) ?? 0];
        }
        catch (Exception)
        {
            // The sender may have no supervisor. The first coordinator repeats the lookup, and fails under its own.
            return _actors[0];
        }
    }

    private int NumberOf(BucketKey key) => NumberOf(_context.Ring.PartitionOf(key));
}
