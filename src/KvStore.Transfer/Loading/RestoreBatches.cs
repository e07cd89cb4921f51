using KvStore.Core.Calls;

namespace KvStore.Transfer.Loading;

/// <summary>Groups the keys of a restore or a large import into the batches that a partition's leader stores.</summary>
internal static class RestoreBatches
{
    /// <summary>Too few for a table, because client commands wait while a replica stores a restore batch.</summary>
    private const int BatchValues = 250;

    private const int BatchBytes = 1024 * 1024;

    /// <summary>Keeps the order of the keys. An oversized key, or a part of a large object, gets its own batch.</summary>
    public static IEnumerable<RestoreBatch> Of(IEnumerable<RestoredKey> keys, bool replaces, bool areTables = false) => keys
        .Where(RestoreBatch.HasRoomFor)
        .Batches(
            key => new BatchSize(Math.Max(1, key.Values.Length), key.Bytes),
            new BatchSize(areTables ? RestoreBatch.MaxValues : BatchValues, BatchBytes),
            (first, key) => first.IsWhole && key.IsWhole)
        .Select(batch => new RestoreBatch([.. batch], replaces));
}
