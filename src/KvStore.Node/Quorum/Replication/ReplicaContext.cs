using Akka.Actor;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.SizeLimits;
using KvStore.Node.Announcements;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Calls;
using KvStore.Node.Disk;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>The immutable dependencies that the replicas of one node share.</summary>
/// <param name="Settings">The node's settings.</param>
/// <param name="Current">The current ring. It is set before any replica starts.</param>
/// <param name="Start">Identifies this start of the node; it is part of every dot.</param>
/// <param name="Disk">Serves the reads that need no disk access.</param>
/// <param name="Storage">The storage actor, which serves writes and all other reads.</param>
internal sealed record ReplicaContext(
    NodeSettings Settings, CurrentRing Current, NodeStart Start, NodeDisk Disk, IActorRef Storage)
{
    private readonly RetryMemory[] _retries =
    [
        .. Enumerable.Repeat(Settings.Memory.RetryBytes / Settings.Shards, Settings.Shards)
            .Select(static bytes => new RetryMemory(bytes)),
    ];

    public NodeId Self => Settings.Id;

    /// <summary>The current ring.</summary>
    public Ring Ring => Current.Value!;

    /// <summary>Returns true if this node is a primary of the partition in the current ring.</summary>
    public bool IsPrimary(PartitionId partition) =>
        Ring is var ring && ring.PreferenceList(partition, ring.Replicas).IsPrimary(Self);

    /// <summary>This node's acknowledgment of a write, which is always the same.</summary>
    public ReplicaProtocol.ReplicaStored Stored => field ??= new(Self, Disk.AcknowledgesDurable);

    /// <summary>The other nodes.</summary>
    public required Peers Peers { get; init; }

    /// <summary>This node's current view of reachability, which the replicas report in their pre-votes.</summary>
    public Func<NodeId, bool> IsReachable { get; init; } = static _ => true;

    /// <summary>Lets requests reach a replica without going through its parent.</summary>
    public ReplicaTable Table { get; init; } = new(Current);

    /// <summary>A reservation waits, is paced, and awaits its reply, each for at most one timeout.</summary>
    public ExchangeWindows Windows { get; } = new(
        () => Settings.Memory.ExchangeBytes / Math.Max(1, Current.Value!.Members.Length - 1),
        lifetime: 3 * Settings.AntiEntropy.Timeout);

    public BucketUses Sizes { get; init; } = new();

    public NodeAnnouncements Announcements { get; init; } = new();

    public ReplicaOptions Options { get; init; } = new();

    /// <summary>Returns the limits of a new replica, whose hash tree gets an equal share of the trees' memory.</summary>
    public ReplicaOptions OptionsOfNewReplica()
    {
        var ring = Ring;
        var replicas = Math.Min(ring.PartitionCount, (ring.PartitionCount * ring.Replicas / ring.Members.Length) + 1);
        var affordable = HashTree.DepthWithin(Settings.Memory.TreeBytes / replicas);
        return Options with { MaxTreeDepth = Math.Min(Options.MaxTreeDepth, affordable) };
    }

    /// <summary>Each shard has an equal share, so that shards never wait for each other's locks.</summary>
    public RetryMemory RetriesOf(PartitionId partition) => _retries[partition.Value % _retries.Length];
}
