using System.Net;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Node.Actors;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node;

/// <summary>The inputs to a node's start other than its settings.</summary>
/// <param name="FreshId">Random bits. They become the node's id if its data directory is empty and no id is configured, and they
/// distinguish the new data set from any other of the same node.</param>
public sealed record NodeStartup(NodeId FreshId)
{
    /// <summary>
    /// Whether the cluster is new, so that an empty data directory is complete. Otherwise its data is either lost or not yet
    /// transferred.
    /// </summary>
    public bool Init { get; init; }

    /// <summary>
    /// Whether the node joins its actor system to the Akka cluster, if the system is clustered and has no seed nodes. False when
    /// the application does that itself.
    /// </summary>
    public bool JoinsByItself { get; init; } = true;

    /// <summary>The file system that holds the data directory.</summary>
    internal IFileSystem FileSystem { get; init; } = RealFileSystem.Instance;

    /// <summary>The engine's threads and timers; null for real ones.</summary>
    internal Func<IEngineScheduler>? Scheduler { get; init; }

    /// <summary>
    /// The initial buckets of a new cluster, or null for only the default bucket. Must be the same on every founder.
    /// </summary>
    internal BucketCatalogue? Buckets { get; init; }

    /// <summary>The highest cluster version that the node supports. Tests lower it to emulate the previous release.</summary>
    internal int Highest { get; init; } = ClusterVersion.Highest;

    /// <summary>The replicas' limits. Tests lower them so that small objects are stored in pages.</summary>
    internal ReplicaOptions ReplicaOptions { get; init; } = new();

    /// <summary>The partition logs' limits. Tests lower them so that members often need a copy.</summary>
    internal LogOptions LogOptions { get; init; } = new();

    /// <summary>Receives the states of each quorum write that this node acknowledges, for the simulator's audit.</summary>
    internal Action<ReplicaProtocol.StoreReplica>? OnWriteAcknowledged { get; init; }

    /// <summary>The network that connects to other nodes, or null for the actor system's remoting.</summary>
    internal Func<ActorSystem, IPeerNetwork>? Network { get; init; }

    /// <summary>Returns the addresses of a seed's name; null for DNS.</summary>
    internal Func<string, CancellationToken, Task<IReadOnlyList<IPAddress>>>? Resolve { get; init; }

    /// <summary>How often a starting node logs its step, if that has changed. Tests lower it.</summary>
    internal TimeSpan ProgressInterval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Receives the messages about a slow start that the log level hides. kv needs them to end its wait.</summary>
    internal Action<string>? Announce { get; init; }
}
