using KvStore.Cli.Nodes;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Restoring;

namespace KvStore.Cli.Exports;

/// <summary>The limits that a cluster applies to an import. They are those of a restore, so any export can be imported.</summary>
internal sealed record ImportTarget(Func<BucketName, BucketDefinition?> Bucket, int MaxValueBytes)
{
    /// <summary>The cluster's <c>kv-store.limits.value-bytes</c>.</summary>
    public int WriteLimit { get; init; } = MaxValueBytes;

    public OwnAccount Account { get; init; } = OwnAccount.Unlimited;

    /// <summary>Whether strong keys are in registers, which take an object only as a whole.</summary>
    public bool HasRegisters { get; init; }

    /// <summary>Whether it can store streams and expiries of fields, which need the same cluster version as logs.</summary>
    public bool HasStreams => !HasRegisters;

    /// <summary>Below cluster version 4 there may be nodes of release 0.2.0, which apply their setting to an import.</summary>
    public static ImportTarget Of(Ring ring, int writeLimit) => new(
        ring.Buckets.Find, ring.Level >= ClusterVersion.V4 ? RestoreBatch.MaxValueBytes : writeLimit)
    {
        WriteLimit = writeLimit,
        HasRegisters = ring.Level < ClusterVersion.V4,
    };
}
