using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Upgrade;

/// <summary>The areas of a partition that only earlier releases write (docs/internals/formats/old-formats.md).</summary>
internal static class RetiredRecords
{
    public const byte RegisterArea = DataKeys.RegisterArea, FloorArea = 0x16;

    private const byte HandoffArea = 0x02, RegisterCountsArea = 0x1D;

    private static readonly byte[] Areas = [HandoffArea, RegisterArea, FloorArea, RegisterCountsArea];

    /// <summary>Adds the deletion of those that exist. The logs must have imported all registers.</summary>
    public static void Delete(LsmStore store, IEnumerable<PartitionId> partitions, WriteBatch batch)
    {
        foreach (var partition in partitions)
        {
            foreach (var area in Areas)
            {
                var begin = DataKeys.InPartition(partition, area);
                if (MayHaveRecords(store, begin)) batch.DeleteRange(begin, DataKeys.InPartition(partition, (byte)(area + 1)));
            }
        }
    }

    private static bool MayHaveRecords(LsmStore store, byte[] prefix)
    {
        try
        {
            using var records = store.NewIterator(new IterateOptions { Prefix = prefix, FillCache = false });
            records.SeekToFirst();
            return records.Valid;
        }
        catch (CorruptionException)
        {
            return true;
        }
    }
}
