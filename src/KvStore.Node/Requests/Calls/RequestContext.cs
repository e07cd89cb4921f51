using System.Collections.Immutable;
using Akka.Actor;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.PubSub;
using KvStore.Core.SizeLimits;
using KvStore.Node.Actors;
using KvStore.Node.Announcements;
using KvStore.Node.Clocks;
using KvStore.Node.Gossip;
using KvStore.Node.Latches;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Node.Pauses;
using KvStore.Node.Settings;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Objects;
using KvStore.Wire;

namespace KvStore.Node.Calls;

/// <summary>The immutable dependencies that the requests of one node share.</summary>
/// <param name="Current">The current ring. It is set before the first request.</param>
/// <param name="RingOwner">The ring owner actor, which can fetch a newer ring.</param>
/// <param name="Peers">The other nodes.</param>
/// <param name="Replicas">The parent of this node's replicas.</param>
/// <param name="Reachability">The current reachability of the other nodes.</param>
/// <param name="Timeouts">The timeouts of requests and replicas.</param>
/// <param name="Contexts">Signs and verifies the causal contexts that clients pass from a read to a write.</param>
/// <param name="Ballots">The source of this node's ballots for strong keys.</param>
internal sealed record RequestContext(
    CurrentRing Current, IActorRef RingOwner, Peers Peers, IActorRef Replicas, CurrentReachability Reachability,
    TimeoutSettings Timeouts, CausalContextCodec Contexts, BallotSource Ballots)
{
    /// <summary>The current ring. A request reads it once, when it computes its preference list.</summary>
    public Ring Ring => Current.Value!;

    public NodeId Self => Peers.Self;

    /// <summary>The time at which this node began to accept requests, on the scheduler's monotonic clock.</summary>
    public TimeSpan StartedAt { get; init; }

    /// <summary>Counts the requests.</summary>
    public required RequestCounters Requests { get; init; }

    /// <summary>Delivers the timeouts of requests.</summary>
    public required Alarms Alarms
    {
        get;
        init
        {
            field = value;
            IsOverdue = node =>
                value.Now - Peers.Find(node)?.OldestRequestAt > Timeouts.Replica + Peers.Distances.AllowanceFor(node);
        }
    }

    /// <summary>Sends an actor a message after the work that is already queued, which ends the actor's batch.</summary>
    public Action<IActorRef, object> TellAfterOthers { get; init; } = static (to, message) => to.Tell(message);

    /// <summary>The node's clock, for expiry.</summary>
    public required NodeClock Clock { get; init; }

    /// <summary>The maximum size of a value that a command may write, in bytes.</summary>
    public int MaxValueBytes { get; init; } = LimitSettings.LargestString;

    /// <summary>Limits the commands that run on this node.</summary>
    public LeaderGate LeaderGate { get; init; } = new(RequestMemory.Unlimited());

    /// <summary>The node's memory for requests.</summary>
    public RequestMemory Memory => LeaderGate.Memory;

    /// <summary>Direct references to this node's partition logs.</summary>
    public LogTable Logs { get; init; } = new();

    /// <summary>Returns what logs in the clients that use Akka.Remote; null until the node has started.</summary>
    public Func<Clients.ClientLogins?> Clients { get; init; } = static () => null;

    /// <summary>The cursors of scans, such as HSCAN, over the collections whose leader is this node.</summary>
    internal MemberCursors Cursors { get; } = new();

    /// <summary>The hint actor, which records what this node stores for unreachable primaries.</summary>
    public required IActorRef Hints { get; init; }

    /// <summary>The anti-entropy actor, which is notified when a primary may have missed a write.</summary>
    public required IActorRef AntiEntropy { get; init; }

    /// <summary>The actor that runs transactions across partitions, and waits for their reservations.</summary>
    public Func<IActorRef> Transactions { get; init; } = static () => ActorRefs.Nobody;

    /// <summary>The recipients of the effects of the commands that this node leads.</summary>
    public ImmutableArray<ICommandObserver> Observers { get; init; } = [];

    /// <inheritdoc cref="NodeStartup.OnWriteAcknowledged"/>
    public Action<ReplicaProtocol.StoreReplica>? OnWriteAcknowledged { get; init; }

    public BucketUses Sizes { get; init; } = new();

    public WriteGate Writes { get; init; } = new();

    /// <summary>The node creates it before it starts the actors that share it.</summary>
    public NodeLatches Latches => field ??= new NodeLatches(Self, Alarms.Scheduler, TellAfterOthers);

    public NodeAnnouncements Announcements { get; init; } = new();

    /// <inheritdoc cref="CommandContext.ReceiversOf"/>
    public Func<Topic, long>? ReceiversOf { get; init; }

    /// <inheritdoc cref="CommandContext.ReservesSentinelChannels"/>
    public Func<bool> ReservesSentinelChannels { get; init; } = () => false;

    /// <summary>Direct references to this node's replicas.</summary>
    public ReplicaTable Table { get; init; } = new(Current);

    /// <summary>
    /// Returns the actor that accepts reads and writes of the given epoch for a partition's replica on a local or remote node.
    /// </summary>
    public IActorRef ReplicaOf(NodeId node, PartitionId partition, RingEpoch epoch) =>
        node == Self ? Table.Find(partition, epoch) ?? Replicas : Peers.Link(node);

    /// <summary>Returns the actor that accepts requests for the replicas of a local or remote node.</summary>
    public IActorRef ReplicasOf(NodeId node) => node == Self ? Replicas : Peers.Link(node);

    /// <summary>
    /// Tests whether a node, which may be this one, is slow. A delegate, so that requests need not allocate one.
    /// </summary>
    public Func<NodeId, bool> IsSlow { get; } = Peers.Health.IsSlow;

    /// <summary>Tests whether a request to a peer has been unanswered for longer than the replica timeout.</summary>
    public Func<NodeId, bool> IsOverdue { get; private init; } = null!;

    /// <summary>
    /// Tests whether a request may be sent to a node: the failure detector does not suspect it, and its link is open or is still
    /// being opened for the first time. A delegate, so that requests need not allocate one.
    /// </summary>
    public Func<NodeId, bool> IsRoutable { get; } =
        node => node == Peers.Self || (Peers.IsLinkUsable(node) && Reachability.IsUnsuspected(node));

    /// <summary>Tests whether a node is routable and not slow.</summary>
    public Func<NodeId, bool> IsHealthy => field ??= node => IsRoutable(node) && !IsSlow(node);

    /// <summary>Returns the time to add to a wait for all healthy primaries.</summary>
    public TimeSpan AllowanceForAll(PreferenceList list) =>
        Peers.Distances.AllowanceForNearest(list.AllPrimaries, list.AllPrimaries.Length, IsHealthy);

    /// <inheritdoc cref="ICommandObserver.WantsChanges"/>
    public bool WantsChanges(BucketName bucket)
    {
        foreach (var observer in Observers)
        {
            if (observer.WantsChanges(bucket)) return true;
        }

        return false;
    }

    /// <inheritdoc cref="ICommandObserver.OnAcknowledged"/>
    public void OnAcknowledged(BucketName bucket, CommandEffects effects)
    {
        foreach (var observer in Observers) observer.OnAcknowledged(bucket, effects);
    }
}
