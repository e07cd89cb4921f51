using KvStore.Storage.Format;
using KvStore.Storage.Tables;

namespace KvStore.Storage.Compactions;

/// <summary>
/// Finds the values of one table that other tables have deleted or overwritten, by looking up each key. That is slower than a
/// merge, but the table can be rewritten alone, so it frees space on a disk that has no room for a merge. Used by one thread.
/// <para>Invariant: a value is dropped only for a newer entry that is in a table, and that every snapshot sees. A power failure
/// or a checkpoint could otherwise keep neither of them.</para>
/// <para>Asserting it would repeat the lookup of each key. <c>NearlyFullDiskSpec</c> checks it.</para>
/// </summary>
/// <param name="cache">Opens the tables.</param>
/// <param name="view">A view that includes the table.</param>
/// <param name="horizon">At most the oldest snapshot, and the last flushed write.</param>
internal sealed class TablePurge(TableCache cache, ReadView view, SequenceNumber horizon)
{
    private const int SampledBlocks = 32;

    /// <summary>The least share of a table that is worth its rewrite.</summary>
    private const double MinShare = 1.0 / SampledBlocks;

    /// <summary>Allows for the error of the estimate.</summary>
    private const double SpaceMargin = 1.25;

    /// <summary>Whether a sample shows that the rewrite frees space, and takes at most <paramref name="room"/> bytes.</summary>
    internal bool IsWorthwhile(TableInfo table, long room)
    {
        long all = 0, dropped = 0;
        using TableLease lease = cache.Acquire(table);
        for (int i = 0; i < SampledBlocks; i++)
        {
            lease.Reader.VisitBlock(lease.Reader.SampleBlock((i + 0.5) / SampledBlocks), (key, valueLength) =>
            {
                all += key.Length + valueLength;
                if (Drops(key))
                    dropped += key.Length + valueLength;
            });
        }

        double share = all == 0 ? 0 : (double)dropped / all;
        return share >= MinShare && Math.Min(1, SpaceMargin * (1 - share)) * table.FileSize <= room;
    }

    /// <summary>Tombstones stay, because they may hide values in deeper tables.</summary>
    internal bool Drops(ReadOnlySpan<byte> internalKey)
    {
        try
        {
            return InternalKey.Kind(internalKey) == ValueKind.Put && PointReader.IsObsolete(cache, view, internalKey, horizon);
        }
        catch (StorageException)
        {
            // The lookup may have failed in another table, for which this one must not be quarantined.
            return false;
        }
    }
}
