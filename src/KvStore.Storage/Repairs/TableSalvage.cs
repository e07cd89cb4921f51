using System.Buffers.Binary;
using System.Numerics;
using KvStore.Storage.Format;
using KvStore.Storage.Tables;

namespace KvStore.Storage.Repairs;

/// <summary>
/// Reconstructs the metadata of a table that does not open. The manifest has its properties, a filter is optional, and the index
/// follows from the data blocks. Only range tombstones cannot be derived.
/// <para>Invariant: no block is used unless its checksum matches, so a damaged footer cannot lead to wrong data.</para>
/// <para>It depends on what the disk returns, so it is not asserted. <c>RepairSpec</c> checks it.</para>
/// </summary>
internal static unsafe class TableSalvage
{
    /// <exception cref="StorageException">The range tombstones are lost, or a newer release wrote the table.</exception>
    internal static TableMetadata Read(TableFile file, TableInfo info)
    {
        var bytes = new byte[TableFormat.FooterSize];
        Try(() => file.ReadExactly(Math.Max(0, file.Length - bytes.Length), bytes));
        TableFooter footer = TableFooter.ReadUnchecked(bytes, file.Path, file.Length);
        IReadOnlyList<RangeTombstone> ranges = info.RangeTombstones == 0
            ? []
            : info.KnownRanges ?? TableMetadata.ReadRanges(file, footer.RangeTombstones);
        RootIndex? index = null;
        if (Try(() => TableMetadata.ReadFooter(file)) && footer.IndexLevels == 1)
            Try(() => index = TableMetadata.ReadIndex(file, footer.Index));
        index ??= RebuildIndex(file, info);
        TableFilter? filter = null;
        Try(() => filter = TableFilter.Read(file, footer.Filter));
        return new TableMetadata
        {
            Index = index,
            IndexLevels = 1,
            RangeTombstones = ranges,
            Filter = filter,
            Properties = new TableProperties
            {
                DataSize = index.Count == 0 ? 0 : index[index.Count - 1].End, Smallest = info.Smallest, Largest = info.Largest,
            },
        };
    }

    private static bool Try(Action read)
    {
        try
        {
            read();
            return true;
        }
        catch (StorageException)
        {
            return false;
        }
    }

    /// <summary>The end of a damaged block is unknown, so the rest of the table is indexed as one unreadable block.</summary>
    private static RootIndex RebuildIndex(TableFile file, TableInfo info)
    {
        var index = new BlockBuilder(1);
        var encoded = new byte[BlockLocation.MaxEncodedSize];
        for (long offset = 0, left = info.Entries; left > 0;)
        {
            var location = new BlockLocation(offset, 1);
            Try(() => location = FindBlock(file, location.Offset) ?? location);
            List<(byte[] Key, byte[] Value)>? entries = TableBlocks.TryRead(file, location);
            byte[] last = entries?[^1].Key ?? info.Largest;
            index.Add(InternalKey.UserKey(last), InternalKey.Trailer(last), encoded.AsSpan(0, location.Write(encoded)));
            offset = location.End;
            left = entries is null ? 0 : left - entries.Count;
        }

        byte[] padded = [.. index.Finish(), .. new byte[TableFormat.BlockPadding]];
        fixed (byte* start = padded)
        {
            return RootIndex.Read(BlockView.Of(start, padded.Length - TableFormat.BlockPadding), long.MaxValue)
                ?? throw file.Damaged(0, "its index cannot be rebuilt");
        }
    }

    /// <summary>Finds the end of a block: the first position that holds the checksum of the bytes before it.</summary>
    private static BlockLocation? FindBlock(TableFile file, long offset)
    {
        var chunk = new byte[16 << 10];
        long end = Math.Min(file.Length, offset + TableFormat.MaxBlockSize);
        uint state = uint.MaxValue;
        for (long at = offset; at + TableFormat.BlockTrailerSize <= end;)
        {
            int length = (int)Math.Min(chunk.Length, end - at);
            file.ReadExactly(at, chunk.AsSpan(0, length));
            for (int i = 0; i + TableFormat.BlockTrailerSize <= length; i++, at++)
            {
                state = BitOperations.Crc32C(state, chunk[i]);
                if (chunk[i] <= (byte)Compression.Zstd && at > offset
                    && BlockCodec.Bind(~state, file.Number, offset)
                        == BinaryPrimitives.ReadUInt32LittleEndian(chunk.AsSpan(i + 1)))
                    return new BlockLocation(offset, (int)(at - offset));
            }
        }

        return null;
    }
}
