using System.Collections.Immutable;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.RollingUpgrade;

namespace KvStore.Core.Placement;

/// <summary>
/// The assignment of partitions to nodes at one epoch: consistent hashing with Q equal partitions (Dynamo, section 6.2, strategy
/// 3). Each partition has an owner, and its primaries are found by walking clockwise from it. A changing ring also has next
/// owners, and each partition's phase determines which assignment serves it.
/// <para>Immutable and thread-safe. Created by <see cref="RingPlanner"/> and decided by the ring log; gossip only spreads
/// it.</para>
/// <para>Invariants: (1) every owner is a member; (2) members are distinct and sorted by id; (3) a partition has a phase other
/// than <see cref="MovePhase.None"/> exactly when it had a <see cref="PartitionMove"/> in the plan.</para>
/// </summary>
public sealed class Ring
{
    /// <summary>The minimum number of partitions.</summary>
    internal const int MinPartitions = 64;

    /// <summary>The default number of partitions of a new cluster.</summary>
    internal const int DefaultPartitions = 256;

    /// <summary>The maximum number of copies of a bucket.</summary>
    internal const int MaxReplicas = 16;

    /// <summary>The maximum number of nodes.</summary>
    internal const int MaxMembers = 1024;

    private readonly Dictionary<NodeId, string> _racks;
    private readonly Dictionary<NodeId, RingMember> _byId;
    private readonly int _distinctOwners;
    private readonly int _distinctNextOwners;
    private readonly PreferenceList?[]?[] _lists = new PreferenceList?[]?[MaxReplicas + 1];
    private readonly int _clusterVersion = ClusterVersion.Highest;
    private ImmutableArray<RingEpoch> _partitionEpochs = [];
    private ImmutableArray<RingEpoch> _waitingSince = [];
    private ImmutableArray<ulong>? _identity;
    private ImmutableArray<BucketName> _paused = [];

    /// <summary>The orders that have been computed: those of the owners, then those of the next owners.</summary>
    private ImmutableArray<NodeId>[]? _orders;

    /// <exception cref="ArgumentException">The arguments do not form a valid ring.</exception>
    internal Ring(
        ClusterId cluster,
        RingEpoch epoch,
        int replicas,
        ImmutableArray<RingMember> members,
        ImmutableArray<NodeId> owners,
        ImmutableArray<NodeId> nextOwners = default,
        ImmutableArray<MovePhase> phases = default,
        ImmutableArray<NodeId> removed = default,
        BucketCatalogue? buckets = null)
    {
        Cluster = cluster;
        Epoch = epoch;
        Replicas = replicas;
        Members = members;
        Owners = owners;
        NextOwners = nextOwners.IsDefault || nextOwners.SequenceEqual(owners) ? owners : nextOwners;
        Phases = phases.IsDefault ? [.. new MovePhase[owners.Length]] : phases;
        Removed = removed.IsDefault ? [] : removed;
        Buckets = buckets ?? BucketCatalogue.New(replicas);
        RingShape.Check(this);
        _byId = Members.ToDictionary(member => member.Id);
        _racks = Members.ToDictionary(member => member.Id, member => member.Rack);
        _distinctOwners = Owners.Distinct().Count();
        _distinctNextOwners = NextOwners.Distinct().Count();
    }

    /// <summary>The cluster that the ring belongs to.</summary>
    internal ClusterId Cluster { get; }

    internal RingEpoch Epoch { get; }

    /// <summary>The largest N that a bucket of this cluster may have. Moves are planned for this number of copies.</summary>
    internal int Replicas { get; }

    /// <summary>All nodes of the ring, sorted by id.</summary>
    public ImmutableArray<RingMember> Members { get; }

    /// <summary>The owner of each partition.</summary>
    internal ImmutableArray<NodeId> Owners { get; }

    /// <summary>The owners after the current change; the same array as <see cref="Owners"/> if there is no change.</summary>
    internal ImmutableArray<NodeId> NextOwners { get; }

    /// <summary>The move phase of each partition.</summary>
    internal ImmutableArray<MovePhase> Phases { get; }

    /// <summary>The most recently removed nodes (at most 256), so that their messages can be recognized.</summary>
    internal ImmutableArray<NodeId> Removed { get; }

    /// <summary>The agreed bucket definitions.</summary>
    internal BucketCatalogue Buckets { get; }

    /// <summary>
    /// The <see cref="ClusterVersion"/> that all members support, which determines what they may store, send and offer. It never
    /// decreases.
    /// </summary>
    /// <exception cref="ArgumentException">The value is not a valid cluster version.</exception>
    internal int Level
    {
        get => _clusterVersion;
        init => _clusterVersion = RingShape.CheckClusterVersion(value);
    }

    /// <summary>The epoch in which the cluster's partition logs began. A log of another epoch is void.</summary>
    internal RingEpoch LogsSince => StrongEpochs.FirstBucket;

    internal StrongEpochs StrongEpochs { get; init; }

    internal LogRewinds Rewinds => StrongEpochs.Rewinds ?? LogRewinds.None;

    /// <summary>Whether a rewind or a physical restore has made the logs continue above a floor.</summary>
    internal bool HasLogFloors => Rewinds.Count > 0 || !StrongEpochs.Restored.IsNone;

    /// <summary>The accounts and revoked certificates. A client's copy of the ring has none.</summary>
    internal AccountCatalogue Accounts { get; init; } = AccountCatalogue.Empty;

    internal MembershipMode Membership { get; init; }

    /// <summary>Whether nodes join and are removed without an operator.</summary>
    internal bool IsAutomatic => Membership == MembershipMode.Automatic;

    /// <summary>The sites as last chosen. Null if none ever were, so that a node's setting still applies.</summary>
    internal ImmutableArray<string>? ChosenSites { get; init; }

    /// <summary>
    /// The data sets that identify the cluster: see <see cref="ClusterIdentity"/>. Empty until the ring first changes, and null
    /// if the cluster was founded without an identity.
    /// </summary>
    internal ImmutableArray<ulong>? Identity { get => _identity; init => _identity = value; }

    /// <summary>
    /// The buckets in which no write is acknowledged: see <see cref="BucketRenewal"/>. No later ring inherits them.
    /// </summary>
    internal ImmutableArray<BucketName> Paused { get => _paused; init => _paused = value; }

    internal bool Pauses(BucketName bucket) => !_paused.IsEmpty && _paused.Contains(bucket);

    /// <summary>The racks that are sites, in the order of preference for leaders. Empty if the cluster has no sites.</summary>
    internal ImmutableArray<string> Sites => ChosenSites ?? [];

    /// <summary>Whether an acknowledged write must be in two sites: see <see cref="SiteRules"/>.</summary>
    internal bool HasSites => !Sites.IsEmpty;

    /// <summary>Returns a member's site. It is empty for any other node, and in a ring without sites.</summary>
    internal string SiteOf(NodeId node) => HasSites && _racks.TryGetValue(node, out var rack) ? rack : "";

    /// <summary>Returns the number of a bucket's copies. All strong keys of a partition are in its one log.</summary>
    internal int CopiesOf(BucketDefinition bucket) => bucket.IsStrong ? Replicas : bucket.Quorum.N;

    /// <summary>The number of partitions, Q.</summary>
    internal int PartitionCount => Owners.Length;

    /// <summary>Whether a ring change is in progress.</summary>
    internal bool IsChanging => NextOwners != Owners || Members.Any(member => member.Status != RingMemberStatus.Valid);

    /// <summary>The number of votes needed to decide the next epoch.</summary>
    internal int Majority => this.Voters().Count() / 2 + 1;

    /// <summary>Returns an object's partition, according to its bucket's placement.</summary>
    internal PartitionId PartitionOf(BucketKey name) => PartitionOf(Buckets.Find(name.Bucket)?.Placement switch
    {
        // A slot lies within one partition, so the rest of the token is not needed.
        KeyPlacement.Tag => HashSlot.StartOf(HashSlot.Of(name.Key.Span)),
        var placement => Token.Of(name, placement ?? KeyPlacement.Key),
    });

    internal PartitionId PartitionOf(Token token) => token.PartitionOf(PartitionCount);

    /// <summary>Every partition, in order.</summary>
    internal IEnumerable<PartitionId> Partitions => Enumerable.Range(0, PartitionCount).Select(index => new PartitionId(index));

    internal MovePhase PhaseOf(PartitionId partition) => Phases[partition.Value];

    internal bool Contains(NodeId node) => _byId.ContainsKey(node);

    /// <summary>The member with this id, or null.</summary>
    internal RingMember? Member(NodeId node) => _byId.TryGetValue(node, out var member) ? member : null;

    /// <summary>Returns a partition's preference list for <paramref name="n"/> copies. The result is cached.</summary>
    internal PreferenceList PreferenceList(PartitionId partition, int n)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(n, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(n, MaxReplicas);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(partition.Value, PartitionCount);
        var lists = _lists[n] ??= new PreferenceList?[PartitionCount];
        return lists[partition.Value] ??= new PreferenceList(
            Epoch, partition, n, PhaseOf(partition), OldOrder(partition), NewOrder(partition), Sites, _racks);
    }

    /// <summary>The preference list of the object's partition.</summary>
    internal PreferenceList PreferenceList(BucketKey name, int n) => PreferenceList(PartitionOf(name), n);

    /// <summary>
    /// Returns a bucket's effective quorum in this ring, including N, the number of copies that every key has. While a change
    /// adds or removes owners, the smaller number of owners applies, so some partitions may have more copies.
    /// </summary>
    internal Quorum InForce(Quorum quorum) => quorum.Among(Math.Min(_distinctOwners, _distinctNextOwners));

    /// <summary>Returns a partition's primaries after the current change.</summary>
    internal IEnumerable<NodeId> NextPrimaries(PartitionId partition) => NewOrder(partition).Take(Replicas);

    /// <summary>The partitions of which the node is a primary, old or new, with <paramref name="n"/> copies.</summary>
    internal IEnumerable<PartitionId> PartitionsOf(NodeId node, int n) =>
        Partitions.Where(partition => PreferenceList(partition, n).IsPrimary(node));

    /// <summary>Whether both rings have exactly the same content.</summary>
    internal bool IsSameAs(Ring other) =>
        ReferenceEquals(this, other)
        || (Cluster == other.Cluster && Epoch == other.Epoch && Replicas == other.Replicas && Level == other.Level
            && StrongEpochs == other.StrongEpochs && Accounts.IsSameAs(other.Accounts) && Membership == other.Membership
            && ChosenSites.HasValue == other.ChosenSites.HasValue && Sites.SequenceEqual(other.Sites)
            && Identity.HasValue == other.Identity.HasValue && (Identity ?? []).SequenceEqual(other.Identity ?? [])
            && Paused.SequenceEqual(other.Paused)
            && Members.SequenceEqual(other.Members)
            && Owners.SequenceEqual(other.Owners)
            && NextOwners.SequenceEqual(other.NextOwners)
            && Phases.SequenceEqual(other.Phases)
            && Removed.SequenceEqual(other.Removed)
            && Buckets.IsSameAs(other.Buckets));

    /// <summary>Returns this ring with other members and owners. Members that are left out are recorded as removed.</summary>
    internal Ring With(
        RingEpoch epoch,
        ImmutableArray<RingMember> members,
        ImmutableArray<NodeId> owners,
        ImmutableArray<NodeId> nextOwners = default,
        ImmutableArray<MovePhase> phases = default)
    {
        var gone = Members.Select(member => member.Id).Except(members.Select(member => member.Id));
        ImmutableArray<NodeId> removed = [.. Removed.Concat(gone).TakeLast(RingShape.MaxRemoved)];
        return new Ring(Cluster, epoch, Replicas, members, owners, nextOwners, phases, removed, Buckets)
        {
            Level = Level,
            StrongEpochs = StrongEpochs,
            Accounts = Accounts,
            Membership = Membership,
            ChosenSites = ChosenSites,
            Identity = Identity,
        };
    }

    /// <summary>Returns this ring with sites, at the same epoch.</summary>
    internal Ring WithSites(params ImmutableArray<string> sites) =>
        new(Cluster, Epoch, Replicas, Members, Owners, NextOwners, Phases, Removed, Buckets)
        {
            Level = Level,
            StrongEpochs = StrongEpochs,
            Accounts = Accounts,
            Membership = Membership,
            ChosenSites = sites,
            Identity = Identity,
        };

    /// <summary>
    /// Returns this ring at the next epoch, with the same placement. The other arguments default to this ring's.
    /// </summary>
    internal Ring Next(
        ImmutableArray<RingMember>? members = null, BucketCatalogue? buckets = null, int? level = null,
        StrongEpochs? strongEpochs = null, AccountCatalogue? accounts = null, MembershipMode? membership = null) =>
        new(Cluster, Epoch.Next(), Replicas, members ?? Members, Owners, NextOwners, Phases, Removed, buckets ?? Buckets)
        {
            Level = level ?? Level,
            StrongEpochs = strongEpochs ?? StrongEpochs,
            Accounts = accounts ?? Accounts,
            Membership = membership ?? Membership,
            ChosenSites = ChosenSites,
            Identity = Identity,
        };

    /// <summary>Returns this ring at the next epoch, in which these buckets are <see cref="Paused"/>.</summary>
    internal Ring NextPausing(ImmutableArray<BucketName> buckets)
    {
        var next = Next();
        next._paused = buckets;
        return next;
    }

    /// <summary>Returns the last epoch that affected a partition: see <see cref="PartitionEpochs"/>.</summary>
    internal RingEpoch EpochOf(PartitionId partition) => _partitionEpochs.IsEmpty ? Epoch : _partitionEpochs[partition.Value];

    /// <summary>
    /// Returns the epoch that identifies a partition's image. From cluster version 7, it is the one since which the partition has
    /// waited for its move with the same primaries. Otherwise it is <see cref="EpochOf"/>.
    /// </summary>
    internal RingEpoch ImageEpochOf(PartitionId partition) =>
        _waitingSince.IsEmpty || PhaseOf(partition) != MovePhase.Waiting ? EpochOf(partition) : _waitingSince[partition.Value];

    /// <summary>Whether <see cref="ImageEpochOf"/> can differ from <see cref="EpochOf"/>.</summary>
    internal bool HasImageEpochs => Version7.HasImageEpochs(Level) && Phases.Contains(MovePhase.Waiting);

    /// <summary>Returns this ring with the epochs of its partitions.</summary>
    /// <param name="epochs">See <see cref="EpochOf"/>. If it is empty, all partitions have the ring's epoch.</param>
    /// <param name="ofImages">See <see cref="ImageEpochOf"/>. Empty unless the ring <see cref="HasImageEpochs"/>.</param>
    internal Ring WithPartitionEpochs(ImmutableArray<RingEpoch> epochs, ImmutableArray<RingEpoch> ofImages)
    {
        var copy = (Ring)MemberwiseClone();
        copy._partitionEpochs = epochs;
        copy._waitingSince = ofImages;
        return copy;
    }

    /// <summary>Returns this ring with another identity, at the same epoch.</summary>
    internal Ring WithIdentity(ImmutableArray<ulong> dataSets)
    {
        var copy = (Ring)MemberwiseClone();
        copy._identity = dataSets;
        return copy;
    }

    internal ImmutableArray<NodeId> OldOrder(PartitionId partition) =>
        Order(Owners, partition, _distinctOwners, offset: 0);

    internal ImmutableArray<NodeId> NewOrder(PartitionId partition) =>
        NextOwners == Owners ? OldOrder(partition) : Order(NextOwners, partition, _distinctNextOwners, offset: PartitionCount);

    /// <summary>Shares the orders of another step of the same change, so that an epoch need not walk the ring again.</summary>
    internal void ReuseOrdersOf(Ring other)
    {
        if (Members.SequenceEqual(other.Members) && Owners.SequenceEqual(other.Owners)
            && NextOwners.SequenceEqual(other.NextOwners))
            _orders ??= other._orders;
    }

    private ImmutableArray<NodeId> Order(ImmutableArray<NodeId> owners, PartitionId partition, int distinctOwners, int offset)
    {
        ref var order = ref (_orders ??= new ImmutableArray<NodeId>[2 * PartitionCount])[offset + partition.Value];
        if (order.IsDefault) order = RingWalk.Order(owners, partition, _racks, distinctOwners);
        return order;
    }
}
