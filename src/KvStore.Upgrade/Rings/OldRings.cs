using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Upgrade.Rings;

/// <summary>Interprets the rings of cluster versions 1 to 5, and converts them to version 6. Pure.</summary>
internal static class OldRings
{
    /// <summary>The version of converted data. The previous release can still open it.</summary>
    public const int ConvertedVersion = ClusterVersion.V6;

    private const int WithLogs = 4, WithPermanentLogs = 5;

    /// <summary>Returns why a node with this ring cannot convert its data alone, as a clause, or null if it can.</summary>
    public static string? WhyNotAlone(Ring ring)
    {
        if (ring.Level < WithPermanentLogs) return $"it has cluster version {ring.Level}";
        return ring.StrongEpochs.Migration.IsNone ? null : "its strong keys were being migrated";
    }

    /// <summary>Whether partitions have logs. Version 4 has them only while a strong bucket exists.</summary>
    public static bool HasLogs(Ring ring) => ring.Level >= (ring.Buckets.HasStrong ? WithLogs : WithPermanentLogs);

    /// <summary>Whether some keys of a bucket may be only in registers.</summary>
    public static bool HasRegisters(Ring ring, BucketDefinition bucket) =>
        bucket.IsStrong && (ring.Level < WithLogs || bucket.CreatedAt < ring.StrongEpochs.Migration);

    /// <summary>
    /// Returns a ring with at least <see cref="ConvertedVersion"/>, and the same epochs. Every node computes the same result, so
    /// this needs no vote.
    /// </summary>
    public static Ring Raise(Ring ring) => ring.Level >= ConvertedVersion
        ? ring
        : Rebuild(ring, ring.Epoch, ring.StrongEpochs).WithPartitionEpochs([.. ring.Partitions.Select(ring.EpochOf)], []);

    /// <summary>Returns the ring of a cluster after all its directories were converted, given its newest ring.</summary>
    public static Ring AfterConversion(Ring newest)
    {
        if (WhyNotAlone(newest) is null) return Raise(newest);

        // A new epoch voids all ballots. The next one is skipped, because a member that is left out may have decided it.
        var epoch = newest.Epoch.Next().Next();
        var strongEpochs = newest.StrongEpochs with { Migration = RingEpoch.None };

        // A node may still have the logs of dropped buckets, which have not moved with their partitions.
        if (!HasLogs(newest)) strongEpochs = strongEpochs with { FirstBucket = epoch };
        var ring = Rebuild(newest, epoch, strongEpochs);
        if (!ring.IsChanging) return ring;

        // Before version 5, a change planned no moves for buckets with fewer copies than the ring.
        ring = RingPlanner.WithMissingMoves(ring);

        // Without logs, a change could remove most primaries of a partition. Their new log would block it.
        var blocked = LostMembers.LogsWithoutMajority(ring).ToList();
        return blocked.Exists(partition => ring.Rewinds.Of(partition) is null) ? LogRewinds.Rewind(ring, ring, blocked) : ring;
    }

    private static Ring Rebuild(Ring ring, RingEpoch epoch, StrongEpochs strongEpochs) =>
        new(ring.Cluster, epoch, ring.Replicas, ring.Members, ring.Owners, ring.NextOwners, ring.Phases, ring.Removed,
            ring.Buckets)
        {
            Level = Math.Max(ring.Level, ConvertedVersion),
            StrongEpochs = strongEpochs,
            Accounts = ring.Accounts,
            Membership = ring.Membership,
            ChosenSites = ring.ChosenSites,
            Identity = ring.Identity,
        };
}
