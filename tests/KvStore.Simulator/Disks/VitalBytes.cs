using System.Buffers.Binary;
using KvStore.Storage.Format;
using KvStore.Storage.Tables;
using KvStore.Storage.Vfs;

namespace KvStore.Simulator.Disks;

/// <summary>
/// Finds the bytes that a stopped node cannot replace. Only their damage justifies a refusal to start. The offsets are those of
/// docs/internals/formats/engine.md#sstable.
/// </summary>
internal static class VitalBytes
{
    private const int FooterSize = 80, FilterAt = 20, RangesAt = 32, PropertiesAt = 44, VersionAt = 68;

    /// <summary>
    /// For an intact table, returns the blocks with the node's own records, the range tombstones and the format version. Any
    /// other file is vital as a whole. The ends are exclusive.
    /// </summary>
    public static List<(long Begin, long End)> Of(IFileSystem files, string path, byte[] bytes)
    {
        if (!FileNames.TryParse(Path.GetFileName(path), out var kind, out var number) || kind != StoreFileKind.Table)
            return [(0, bytes.Length)];
        using var table = TableReader.Open(files, path, number, cache: null);
        var footer = bytes.Length - FooterSize;
        List<(long, long)> vital = [(footer + VersionAt, footer + VersionAt + sizeof(uint))];
        if (table.Info.RangeTombstones > 0)
            vital.AddRange([(OffsetAt(RangesAt), OffsetAt(PropertiesAt)), (footer + RangesAt, footer + PropertiesAt)]);
        if (table.Info.Smallest[0] == 0) vital.Add((0, BlockAfterNodeRecords(table) ?? OffsetAt(FilterAt)));
        return vital;

        long OffsetAt(int field) => BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(footer + field));
    }

    private static long? BlockAfterNodeRecords(TableReader table)
    {
        var last = table.ApproximateOffset([0, byte.MaxValue]);
        using var entries = table.NewIterator();
        for (entries.SeekToFirst(); entries.Valid; entries.Next())
        {
            if (table.ApproximateOffset(InternalKey.UserKey(entries.Key)) is var offset && offset > last) return offset;
        }
        return null;
    }
}
