using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Transfer.Loading;

/// <summary>What a restore or an import is about to write into one bucket.</summary>
/// <param name="Name">The bucket in the cluster.</param>
/// <param name="Bucket">Its settings during the writes; null for a strong bucket without a limit.</param>
/// <param name="Volume">The data.</param>
internal sealed record BucketLoad(BucketName Name, BucketDefinition? Bucket, DataVolume Volume)
{
    /// <summary>
    /// Reads the input again, and returns the keys with their sizes. A key may come in parts. Null for the items of
    /// tables and the rows of a journal, which cannot be compared with those in the cluster.
    /// </summary>
    public Func<IEnumerable<(Key Key, long Bytes)>>? ReadKeys { get; init; }

    /// <summary>Whether the keys replace existing ones.</summary>
    public bool Replaces { get; init; }

    /// <summary>Whether the bucket has none of the data, as when all tables are created.</summary>
    public bool IsAllNew { get; init; }
}
