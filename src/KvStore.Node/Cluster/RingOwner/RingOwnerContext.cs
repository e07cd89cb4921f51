using System.Collections.Immutable;
using Akka.Actor;
using KvStore.Core.Gossip;
using KvStore.Core.Handoff;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Node.Gossip;
using KvStore.Node.Membership;

namespace KvStore.Node.RingOwner;

/// <summary>The dependencies and options of a node's ring owner.</summary>
/// <param name="Self">This node as a current or future ring member.</param>
/// <param name="Start">The node's start number.</param>
/// <param name="Routes">The routes to the other nodes.</param>
/// <param name="Ring">The holder in which the current ring is published.</param>
/// <param name="Reachability">This node's view of which nodes are reachable.</param>
internal sealed record RingOwnerContext(
    RingMember Self, uint Start, IRingRoutes Routes, CurrentRing Ring, CurrentReachability Reachability)
{
    /// <summary>The cluster that the node's data belongs to; none if it was never admitted to one.</summary>
    public ClusterId Cluster { get; init; }

    /// <inheritdoc cref="RingLog.Identity"/>
    public ClusterIdentity? Identity { get; init; }

    /// <summary>The initial ring if there is none on disk; null for a joining node.</summary>
    public Ring? First { get; init; }

    /// <summary>
    /// Whether the cluster is new. If it is not, a founder with no ring on disk has lost its votes: it serves requests but never
    /// votes again.
    /// </summary>
    public bool IsFounder { get; init; }

    /// <summary>The members that a joining node contacts, as HOST:PORT.</summary>
    public Func<IReadOnlyList<string>> Seeds { get; init; } = () => [];

    /// <summary>
    /// The journal and the snapshot store to use; empty for those that the actor system's other persistent actors use.
    /// </summary>
    public (string Journal, string Snapshots) Plugins { get; init; } = ("", "");

    /// <summary>The highest cluster version that this node supports.</summary>
    public int Highest { get; init; } = ClusterVersion.Highest;

    /// <summary>Returns the highest cluster version in a peer's handshake, or 0 if it is not connected.</summary>
    internal Func<NodeId, int> HandshakeVersionOf { get; init; } = _ => ClusterVersion.Most;

    /// <summary>Returns the coordinator, which counts keys, or null until the node serves requests.</summary>
    internal Func<IActorRef?> Coordinator { get; init; } = () => null;

    /// <summary>The peers' descriptions, including the cluster versions that they support.</summary>
    public CurrentDescriptions Descriptions { get; init; } = new();

    /// <summary>Whether to make membership automatic in a ring that has no mode yet.</summary>
    public bool WantsAutomaticMembership { get; init; }

    /// <summary>The sites to give a ring whose sites have never been chosen; empty for none.</summary>
    public ImmutableArray<string> WantedSites { get; init; } = [];

    public TimeSpan RemoveAfter { get; init; } = MembershipPolicy.DefaultRemoveAfter;

    /// <summary>The lost member whose place this node asks for, or empty.</summary>
    public string Replaces { get; init; } = "";

    /// <inheritdoc cref="Data.StartHistory.RequiredRewinds"/>
    public int RequiredRewinds { get; init; }

    public CurrentWaits Waits { get; init; } = new();

    /// <summary>Starts a <see cref="Disk.DiskUseJob"/> for the given actor.</summary>
    public Action<IActorRef> MeasureDisk { get; init; } = _ => { };

    /// <summary>The interval at which moves are advanced and seeds are contacted.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The time after which a proposal without a majority is abandoned. It may still be decided.</summary>
    public TimeSpan ProposalTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The time after which a pause of buckets counts as abandoned. It outlasts its confirmation and count.</summary>
    public TimeSpan LongestPause { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Shared across restarts of the actor, so that it never mistakes replies to earlier ballots for replies to its own.
    /// </summary>
    public BallotSource Ballots { get; } = new(Self.Id, Start);

    /// <summary>Returns the least time between two steps of a move, each of which briefly delays requests.</summary>
    public Func<TimeSpan> MoveStepInterval { get; init; } = () => TimeSpan.Zero;

    public PaxosOptions Rounds { get; init; } = new();

    public MoveOptions Moves { get; init; } = new();

    /// <summary>Returns the size of this node's tables and memtables.</summary>
    public Func<long> StoredBytes { get; init; } = () => 0;

    /// <summary>Returns the longest round trip to a member in another site.</summary>
    public Func<TimeSpan> LongestRoundTrip { get; init; } = () => TimeSpan.Zero;
}
