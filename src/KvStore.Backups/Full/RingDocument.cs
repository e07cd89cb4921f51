using System.Text.Json.Serialization;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Backups.Full;

/// <summary>
/// A ring as stored in a manifest. The member names are part of the format, and must not follow renames in <see cref="Ring"/>.
/// </summary>
internal sealed record RingDocument(
    ClusterId Cluster, RingEpoch Epoch, int Level, int Replicas, RingDocument.Member[] Members, NodeId[] Owners,
    NodeId[] NextOwners, MovePhase[] Phases, NodeId[] Removed, RingDocument.Bucket[] Buckets,
    RingDocument.Dropped[] DroppedBuckets)
{
    /// <summary>Only in an old backup: the epoch in which its unfinished migration began.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RingEpoch? MigratingSince { get; init; }

    /// <summary>The epoch in which the logs began, unless the cluster always had them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RingEpoch? LogsSince { get; init; }

    /// <summary>The accounts and revoked certificates; omitted if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public AccountsDocument? Access { get; init; }

    /// <summary>The sites in their order of preference; omitted if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string[]? Sites { get; init; }

    public static RingDocument Of(Ring ring) => new(
        ring.Cluster, ring.Epoch, ring.Level, ring.Replicas,
        [.. ring.Members.Select(member => new Member(member.Id, member.Address, member.Rack, member.Weight, member.Status))],
        [.. ring.Owners], [.. ring.NextOwners], [.. ring.Phases], [.. ring.Removed],
        [.. ring.Buckets.Definitions.Select(Bucket.From)],
        [.. ring.Buckets.Dropped.Select(bucket => new Dropped(bucket.Name, bucket.CreatedAt, bucket.DroppedAt))])
    {
        MigratingSince = ring.StrongEpochs.Migration.IsNone ? null : ring.StrongEpochs.Migration,
        LogsSince = ring.LogsSince != RingEpoch.None ? ring.LogsSince : null,
        Access = ring.Accounts.IsEmpty ? null : AccountsDocument.Of(ring.Accounts),
        Sites = ring.HasSites ? [.. ring.Sites] : null,
    };

    /// <exception cref="ArgumentException">The fields do not form a valid ring.</exception>
    public Ring ToRing()
    {
        var members = Members.OfType<Member>()
            .Select(member => new RingMember(member.Id, member.Address, member.Rack, member.Weight, member.Status));
        var buckets = new BucketCatalogue(
            [.. Buckets.OfType<Bucket>().Select(bucket => bucket.ToDefinition(Level))],
            [.. DroppedBuckets.OfType<Dropped>()
                .Select(bucket => new DroppedBucket(bucket.Name, bucket.CreatedAt, bucket.DroppedAt))]);
        return new Ring(Cluster, Epoch, Replicas, [.. members], [.. Owners], [.. NextOwners], [.. Phases], [.. Removed], buckets)
        {
            Level = Level,
            StrongEpochs = new StrongEpochs(LogsSince ?? RingEpoch.None, MigratingSince ?? RingEpoch.None),
            Accounts = Access?.ToCatalogue() ?? AccountCatalogue.Empty,
            ChosenSites = Sites is null ? null : [.. Sites.OfType<string>()],
        };
    }

    internal sealed record Member(NodeId Id, string Address, string Rack, int Weight, RingMemberStatus Status);

    internal sealed record Dropped(BucketName Name, RingEpoch CreatedAt, RingEpoch DroppedAt);

    internal sealed record Bucket(
        BucketName Name, RingEpoch CreatedAt, BucketPolicy Policy, KeyPlacement Placement, int N, int R, int W, int Pr, int Pw,
        int Dw, bool Sloppy, long? TtlMilliseconds)
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public long MaxBytes { get; init; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public WhenFull WhenFull { get; init; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public EvictionOrder EvictBy { get; init; }

        /// <summary>
        /// Missing if an older kv wrote the manifest. It then counts as on, unless the cluster was too old to have it.
        /// </summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public bool? SplitBrainProtection { get; init; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public FeedSettings? Feed { get; init; }

        public static Bucket From(BucketDefinition bucket) => new(
            bucket.Name, bucket.CreatedAt, bucket.Policy, bucket.Placement, bucket.Quorum.N, bucket.Quorum.R, bucket.Quorum.W,
            bucket.Quorum.PR, bucket.Quorum.PW, bucket.Quorum.DW, bucket.Quorum.Sloppy,
            (long?)bucket.DefaultTtl?.TotalMilliseconds)
        {
            MaxBytes = bucket.MaxBytes,
            WhenFull = bucket.WhenFull,
            EvictBy = bucket.EvictBy,
            SplitBrainProtection = bucket.SplitBrainProtection,
            Feed = bucket.Feed,
        };

        public BucketDefinition ToDefinition(int clusterVersion) =>
            new(
                Name, CreatedAt, Policy, Quorum.Create(N, R, W, Pr, Pw, Dw, Sloppy),
                TtlMilliseconds is { } ttl ? TimeSpan.FromMilliseconds(ttl) : null)
            {
                Placement = Placement,
                MaxBytes = MaxBytes,
                WhenFull = WhenFull,
                EvictBy = EvictBy,
                SplitBrainProtection = SplitBrainProtection ?? ClusterVersion.IsServed(clusterVersion),
                Feed = Feed,
            };
    }
}
