using Akka.Actor;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using KvStore.Node.Disk;
using KvStore.Wire;

namespace KvStore.Node.AntiEntropy;

/// <summary>
/// The services that a replica provides to the exchanges and reap rounds that it hosts. All calls and callbacks run in the
/// actor that has the partition.
/// </summary>
internal interface IUpkeepRequests
{
    NodeId Self { get; }

    PartitionId Partition { get; }

    /// <summary>The other primaries, both old and new while the partition moves.</summary>
    IReadOnlyList<NodeId> OtherPrimaries { get; }

    /// <summary>The other primaries that are not declared lost. An incomplete replica must compare with each of them.</summary>
    IEnumerable<NodeId> SurvivingPeers { get; }

    Replica Replica { get; }

    /// <summary>The replica's pending effects. They are performed after the current message has been handled.</summary>
    List<ReplicaEffect> Effects { get; }

    ReplicaTime Now { get; }

    /// <summary>
    /// The epoch that both sides of an exchange must share. It ignores the rings that do not affect the partition: during a ring
    /// change, two nodes rarely have the same one.
    /// </summary>
    RingEpoch ExchangeEpoch { get; }

    /// <summary>Whether a node that is not a primary yet may have an image of the partition.</summary>
    bool MayBeInImage { get; }

    /// <summary>Whether a move has made the replica a primary, and it is not complete yet.</summary>
    bool IsUnfilled { get; }

    /// <inheritdoc cref="NodeDisk.IsBehind"/>
    bool IsDiskBehind { get; }

    /// <inheritdoc cref="NodeDisk.IsFull"/>
    bool IsDiskFull { get; }

    BackgroundPace Pace { get; }

    /// <summary>The time at which the replica has last stored a key, or null if it has not since its start.</summary>
    TimeSpan? LastStoredAt { get; }

    /// <summary>Null unless the partition has a complete leaf index.</summary>
    LeafLookups? Lookups { get; }

    /// <summary>Returns a number that this node has never used, in this or any earlier process.</summary>
    ulong NewNumber();

    /// <summary>Registers a call to the replica. The callback receives its result (stored, answered or refused) once.</summary>
    CallId Call(Action<ReplicaEffect> done);

    /// <summary>
    /// Lists the matching keys, or null if damage has cut the listing short. Unreadable keys are reported to the replica before
    /// the callback runs. A large partition is read in steps, and <paramref name="progressed"/> is called between them.
    /// </summary>
    void List(ListingFilter filter, Action progressed, Action<IReadOnlyList<KeyHash>?> done);

    /// <summary>Like <see cref="List"/>, but for one step of an exchange, which reads a bounded part of the range.</summary>
    void ListLeaves(ExchangeEffect.ListKeys list, Action<LeafKeys> done);

    /// <summary>Like <see cref="List"/>, but only tells whether a key matches. An unreadable key might.</summary>
    void MayHold(ListingFilter filter, Action<bool> done);

    /// <summary>
    /// Reads a page as <see cref="StorageProtocol.ListDue"/> describes. Unreadable keys are reported to the replica before the
    /// callback runs.
    /// </summary>
    void ListDue(long? dueBy, byte[]? from, Action<StorageProtocol.DueListed> done);

    /// <summary>Adds at least one entry to the due index, in order with the stores.</summary>
    void AddDue(IReadOnlyList<DueKey> entries, Action? stored = null);

    /// <summary>Removes an entry from the due index, in order with the stores.</summary>
    void RemoveDue(DueKey entry);

    /// <summary>Records for later starts whether the due index has all entries, if the cluster's version allows it.</summary>
    void MarkDueIndex(bool isComplete);

    /// <summary>Sends a message to another node's replica of this partition, with this replica as the sender.</summary>
    void Send(NodeId node, IWireMessage message);

    /// <summary>
    /// Sends a request to another node's replica of this partition. The reply, if any, is passed to <paramref name="done"/>.
    /// </summary>
    void Ask(NodeId node, IWireMessage message, Action<object> done);

    /// <summary>Replies to a local actor, after the writes of the current message have been sent to storage.</summary>
    void Reply(IActorRef requester, object reply);

    /// <summary>Discards the callbacks of all pending requests to other nodes.</summary>
    void ClearPendingRequests();

    /// <summary>Returns true if the connection to a node is open.</summary>
    bool IsLinked(NodeId node);

    /// <summary>Like <see cref="IsLinked"/>, but also true while the first connection is being established.</summary>
    bool IsLinkUsable(NodeId node);

    /// <summary>Performs <see cref="Effects"/>, and calls back once the metadata that they save is stored.</summary>
    void WhenStored(Action done);

    /// <summary>Publishes an event on this node's event stream.</summary>
    void Publish(object fact);

    /// <summary>Reserves room in a window. If the reservation is queued, <paramref name="granted"/> runs at its turn.</summary>
    ExchangeWindows.Reservation Reserve(NodeId receiver, long bytes, Action granted);

    /// <summary>Runs an action after a delay, unless the timer is restarted or stopped first.</summary>
    void StartTimer(object timer, TimeSpan after, Action action);

    void StopTimer(object timer);
}
