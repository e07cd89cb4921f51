using KvStore.Storage.Format;
using KvStore.Storage.Tables;

namespace KvStore.Storage.Repairs;

/// <summary>Reads a table block by block, bypassing the block cache, so that an unreadable block can be skipped.</summary>
internal static class TableBlocks
{
    /// <summary>Lists the data blocks, with the bounds of a <see cref="DamagedBlock"/>.</summary>
    internal static IEnumerable<(BlockLocation Location, byte[] After, byte[] Through)> Of(TableReader table)
    {
        byte[] after = InternalKey.ToArray(InternalKey.UserKey(table.Info.Smallest), SequenceNumber.Max, ValueKind.Lookup);
        IndexCursor index = table.NewIndexCursor(fillCache: false);
        try
        {
            for (index.SeekToFirst(); index.Valid; index.Next())
            {
                byte[] through = index.Separator.ToArray();
                yield return (index.Block, after, through);
                after = through;
            }
        }
        finally
        {
            index.Dispose();
        }
    }

    /// <summary>Returns a block's internal keys and values, or null if it is unreadable.</summary>
    internal static List<(byte[] Key, byte[] Value)>? TryRead(TableFile file, BlockLocation location)
    {
        BlockPin pin;
        try
        {
            pin = file.Read(location);
        }
        catch (StorageException e) when (e is not UnsupportedFormatException)
        {
            return null;
        }

        try
        {
            var entries = new List<(byte[], byte[])>();
            var cursor = new BlockCursor();
            cursor.Reset(pin.View);
            bool whole = cursor.SeekToFirst();
            for (; whole && cursor.Valid; whole = cursor.Next())
                entries.Add((cursor.Key.ToArray(), cursor.Value.ToArray()));
            return whole && entries.Count > 0 ? entries : null;
        }
        finally
        {
            pin.Release();
        }
    }
}
