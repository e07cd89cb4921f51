using Akka.Event;
using KvStore.Core.Gossip;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Core.Termination;
using KvStore.Node.Accounts;
using KvStore.Node.Actors;
using KvStore.Node.Clocks;
using KvStore.Node.Disk;
using KvStore.Node.Gossip;
using KvStore.Node.Links;
using KvStore.Node.Settings;
using KvStore.Storage.Vfs;

namespace KvStore.Node.Membership;

/// <summary>A node's identity and its view of the cluster.</summary>
/// <param name="Settings">The node's settings, including its id.</param>
/// <param name="Self">This node as a current or future ring member.</param>
/// <param name="Start">The node's start number.</param>
/// <param name="Disk">The open data set.</param>
/// <param name="Peers">The other nodes, updated as the ring changes.</param>
/// <param name="Network">The network that connects to the other nodes.</param>
internal record ClusterContext(
    NodeSettings Settings, RingMember Self, NodeStart Start, NodeDisk Disk, Peers Peers, IPeerNetwork Network)
{
    /// <summary>Whether the node, rather than the application, joins the actor system to the Akka cluster.</summary>
    public bool JoinsByItself { get; init; } = true;

    /// <summary>The id of this node's data set.</summary>
    public ulong DataSetId { get; init; }

    internal ClusterIdentity ClusterIdentity => new(() => Ring.Value!, Self.Id, DataSetId, peer => Peers.Find(peer)?.DataSet);

    /// <summary>The file system that holds the data directory.</summary>
    public IFileSystem FileSystem { get; init; } = RealFileSystem.Instance;

    public CurrentRing Ring { get; } = new();

    /// <summary>Created on first use, because it needs <see cref="FileSystem"/>.</summary>
    public Authenticator Accounts => field ?? LazyInitializer.EnsureInitialized(ref field, () => new Authenticator(
        Settings.DefaultAccount, Settings.Cluster.Secret, Disk.ActorSystem.Scheduler,
        new AuditLog(
            FileSystem, Path.Combine(Settings.Storage.Directory, "audit"), Disk.ActorSystem.Scheduler,
            Logging.GetLogger(Disk.ActorSystem, typeof(AuditLog))))
    {
        Hasher = { MinLength = Settings.MinPasswordLength },
    });

    public CurrentReachability Reachability { get; } = new();

    public NodeClock Clock => NodeClock.Get(Disk.ActorSystem);

    public CurrentDescriptions Descriptions { get; } = new();

    public CurrentWaits Waits { get; } = new();

    /// <summary>Whether the node leaves because its pod was scaled away. Only scaling up would start it again.</summary>
    public bool IsScaledAway { get; set; }

    /// <summary>Set while this node runs in a StatefulSet that has too few pods for the members.</summary>
    public ScaledAwayMembers? ScaledAwayMembers { get; set; }

    public SplitWatch Split { get; } = new();

    /// <summary>The state that the node reports in reply to a client's ping.</summary>
    public StorageHealth HealthForClients => Peers.Health.IsCutOff ? StorageHealth.CutOff : Disk.Health;

    /// <summary>Returns the running members whose cluster secret differs from this node's.</summary>
    public List<NodeId> MembersWithOtherSecret() =>
        [.. Ring.Value!.Members.Select(member => member.Id).Where(id => Peers.Find(id)?.HasOtherSecret == true)];

    /// <summary>Whether a node is this one, or is linked and not suspected by the failure detector.</summary>
    public bool IsReachable(NodeId node) => node == Settings.Id || (Peers.IsLinked(node) && Reachability.IsUnsuspected(node));
}
