using System.Collections.Immutable;
using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Settings;

namespace KvStore.Node.Membership;

/// <summary>
/// The ring of a fixed member list: its first and only epoch. Every node with the same settings computes the same one.
/// </summary>
internal static class StaticRing
{
    /// <summary>Part of the formula of a cluster's id, which must never change.</summary>
    private const int LevelOffset = 2;

    /// <param name="settings">The node's settings.</param>
    /// <param name="buckets">The cluster's initial buckets, or null for the default bucket with the configured quorum and
    /// placement.</param>
    public static Ring Of(NodeSettings settings, BucketCatalogue? buckets = null) =>
        Of(settings, buckets, settings.Cluster.Placement, ClusterVersion.Highest, ClusterId.None);

    /// <summary>
    /// Returns the cluster's initial ring. Once the data has a cluster id, that id determines the placement, the policy, the
    /// split-brain protection and the cluster version, regardless of the current settings.
    /// </summary>
    internal static Ring Of(NodeSettings settings, NodeStartup startup, ClusterId joined) =>
        Of(settings, startup.Buckets, settings.Cluster.Placement, startup.Highest, joined);

    /// <summary>Returns the initial ring of founders that are not in the settings.</summary>
    internal static Ring Of(NodeSettings settings, NodeStartup startup, IEnumerable<RingMember> founders) =>
        Of(settings, startup.Buckets, settings.Cluster.Placement, startup.Highest, ClusterId.None, founders);

    private static Ring Of(
        NodeSettings settings, BucketCatalogue? buckets, KeyPlacement placement, int highest, ClusterId joined,
        IEnumerable<RingMember>? founders = null)
    {
        founders ??= settings.Cluster.Members.Select(
            member => RingMember.Of(member.Id, $"{member.Host}:{member.Port}", member.Rack));
        var members = founders.OrderBy(member => member.Id).ToImmutableArray();
        var quorum = Quorum.Create(settings.Quorum.N, settings.Quorum.R, settings.Quorum.W, sloppy: settings.Quorum.Sloppy);
        var policy = buckets is null ? settings.Cluster.Policy : BucketPolicy.Siblings;
        buckets ??= Placed(BucketCatalogue.New(quorum), placement);
        var wanted = buckets.Definitions.Max(bucket => bucket.Placement);
        var configured = new Founding(wanted, Math.Min(highest, ClusterVersion.Highest))
        {
            Policy = policy,
            DeclinesProtection = !settings.Cluster.SplitBrainProtection,
        };
        var founded = Enum.GetValues<KeyPlacement>()
            .SelectMany(_ => Enumerable.Range(1, ClusterVersion.Highest), (other, level) => new Founding(other, level))
            .SelectMany(_ => Enum.GetValues<BucketPolicy>(), (founding, other) => founding with { Policy = other })
            .SelectMany(founding => new[] { founding, founding with { DeclinesProtection = true } })
            .FirstOrDefault(one => ClusterOf(members, one).High == joined.High, configured);
        if (founded.IsProtected) buckets = buckets.WithProtection();
        if (founded.Policy != BucketPolicy.Siblings) buckets = WithPolicy(buckets, founded.Policy);
        var ring = RingPlanner.Create(
            ClusterOf(members, founded), members, settings.Cluster.Partitions, quorum.N,
            founded.Placement == wanted ? buckets : Placed(buckets, founded.Placement));
        var sites = ring.Cluster == joined ? [] : settings.Cluster.Sites;
        var cluster = ring.Cluster.High == joined.High ? joined : WithSites(ring.Cluster, sites);
        ring = new Ring(cluster, ring.Epoch, ring.Replicas, ring.Members, ring.Owners, buckets: ring.Buckets)
        {
            Level = Math.Max(founded.Level, ClusterVersion.Lowest),
            Identity = founded.IsConverted ? null : ImmutableArray<ulong>.Empty,
        };
        if (sites.IsEmpty) return ring;
        if (SiteRules.ProblemOf(ring, sites) is not { } problem) return RingPlanner.FoundWithSites(ring, sites);
        // A member starts from its stored ring, whose sites may no longer be those of the founders.
        return joined.IsNone ? throw new SettingsException([$"kv-store.cluster.sites: {problem.TrimEnd('.')}"]) : ring;
    }

    /// <summary>The sites change only half of the id, so a member recognizes its cluster after the setting has changed.</summary>
    private static ClusterId WithSites(ClusterId cluster, ImmutableArray<string> sites) => sites.IsEmpty
        ? cluster
        : new ClusterId(cluster.High, cluster.Low ^ StableHash.Of(Encoding.UTF8.GetBytes(string.Join(',', sites))));

    private static BucketCatalogue Placed(BucketCatalogue buckets, KeyPlacement placement) =>
        new([.. buckets.Definitions.Select(bucket => bucket with { Placement = placement })], buckets.Dropped);

    private static BucketCatalogue WithPolicy(BucketCatalogue buckets, BucketPolicy policy) => new(
        [
            .. buckets.Definitions.Select(bucket => bucket with
            {
                Policy = policy,
                Quorum = policy == BucketPolicy.Strong ? Quorum.OfMajorities(bucket.Quorum.N, sloppy: false) : bucket.Quorum,
            }),
        ],
        buckets.Dropped);

    /// <summary>
    /// Derives the cluster id from the members and the <see cref="Founding"/>. The first ring is not voted on, so only the id
    /// keeps founders with different settings from forming one cluster.
    /// </summary>
    private static ClusterId ClusterOf(ImmutableArray<RingMember> members, Founding founding)
    {
        ulong high = 0, low = (ulong)founding.Placement + ((ulong)Math.Max(0, founding.Level - LevelOffset) << 8);
        low += (ulong)founding.Policy << 32;
        if (founding is { IsConverted: false, DeclinesProtection: true }) low += 1UL << 40;
        foreach (var member in members)
        {
            var bytes = new byte[2 * NodeId.Size];
            member.Id.Write(bytes);
            BitConverter.TryWriteBytes(bytes.AsSpan(NodeId.Size), low);
            high = StableHash.Of(bytes);
            low = high ^ StableHash.Of(bytes.AsSpan(0, NodeId.Size + sizeof(ulong)));
        }
        return new ClusterId(high, low);
    }

    private readonly record struct Founding(KeyPlacement Placement, int Level)
    {
        public BucketPolicy Policy { get; init; }

        /// <summary>Whether the founders have turned split-brain protection off.</summary>
        public bool DeclinesProtection { get; init; }

        /// <summary>Whether the cluster was founded at a version that had neither an identity nor that protection.</summary>
        public bool IsConverted => !ClusterVersion.IsServed(Level);

        public bool IsProtected => !IsConverted && !DeclinesProtection;
    }
}
