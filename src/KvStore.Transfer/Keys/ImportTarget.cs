using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Transfer.Keys;

/// <summary>The limits that a cluster applies to an import. They are those of a restore, so any export can be imported.</summary>
internal sealed record ImportTarget(Func<BucketName, BucketDefinition?> Bucket, int MaxValueBytes)
{
    /// <summary>The cluster's <c>kv-store.limits.value-bytes</c>.</summary>
    public int WriteLimit { get; init; } = MaxValueBytes;

    /// <summary>The account that writes the keys.</summary>
    public string AccountName { get; init; } = Account.DefaultName;

    /// <summary>Its rights. The plan follows them; the nodes still check each request.</summary>
    public Rights Rights { get; init; } = Rights.All;

    /// <summary>The nodes' time, in Unix milliseconds. A bulk import has no running nodes, and uses this machine's.</summary>
    public Func<long> Clock { get; init; } = () => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    public static ImportTarget Of(Ring ring, int writeLimit) =>
        new(ring.Buckets.Find, RestoreBatch.MaxValueBytes) { WriteLimit = writeLimit };
}
