using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Cells;

/// <summary>
/// Encodes cells, sorted by name, for a record, page or message. docs/internals/formats/objects.md has the grammar.
/// </summary>
internal static class CellCodec
{
    private const int MaxVersions = 1024;
    private const int MaxVersion = ClockCodec.MaxDot + 3 * ClockCodec.MaxVarint;
    private const int MaxTouch = 3 * ClockCodec.MaxVarint;
    private const int MaxInherited = ClockCodec.MaxVarint + sizeof(ulong);

    /// <summary>Added to the expiry marker for the number that precedes an inherited hash.</summary>
    private const int Inherited = 2;

    public static ReadOnlyMemory<byte> Write(Cell[] cells)
    {
        var bytes = new byte[MaxSize(cells)];
        var writer = new FieldWriter(bytes);
        Write(ref writer, cells);
        return bytes.AsMemory(0, writer.Length);
    }

    /// <summary>Decodes cells; returns null if they are malformed, or invalid for the type or clock.</summary>
    public static Cell[]? Read(ReadOnlyMemory<byte> bytes, ObjectType type, VersionVector clock)
    {
        var reader = new FieldReader(bytes);
        var cells = Read(ref reader, type, clock);
        return reader.IsDone ? cells : null;
    }

    internal static long MaxSize(ReadOnlySpan<Cell> cells)
    {
        var size = (long)ClockCodec.MaxVarint;
        var last = CellWrite.None;
        foreach (var cell in cells)
        {
            size += cell.Bytes;
            for (var version = cell; version is not null; last = version.Write, version = version.Earlier)
            {
                size += (version.Write == last ? 0 : MaxVersion) + (version.TouchedAt == HybridTimestamp.None ? 0 : MaxTouch);
                if (version.InheritedHash != 0) size += MaxInherited;
            }
        }
        return size;
    }

    internal static void Write(ref FieldWriter writer, ReadOnlySpan<Cell> cells)
    {
        writer.Count(cells.Length);
        if (cells.IsEmpty) return;
        var writers = new List<Incarnation>(capacity: 1);
        var last = CellWrite.None;
        foreach (var cell in cells)
        {
            writer.Bytes(cell.Name);
            for (var version = cell; version is not null; last = version.Write, version = version.Earlier)
            {
                if (version.InheritedHash != 0)
                {
                    writer.Count(ExpiryMarker(writers) + Inherited);
                    writer.Hash(version.InheritedHash);
                }
                var isTouched = version.TouchedAt != HybridTimestamp.None;
                if (version.ExpiresAt != 0 || isTouched)
                {
                    writer.Count(ExpiryMarker(writers) + (isTouched ? 1 : 0));
                    if (isTouched) writer.Number(version.TouchedAt.Value);
                    writer.Count(version.ExpiresAt);
                }
                var dot = version.Write.Dot;
                var by = dot == last.Dot ? 0 : IndexOf(writers, dot.Incarnation) + 2;
                writer.Count(by * 2 + (version.Earlier is null ? 0 : 1));
                if (by == 1)
                {
                    writers.Add(dot.Incarnation);
                    writer.Dot(dot);
                }
                if (by > 1) writer.Number(dot.Counter);
                if (by > 0) writer.Signed(unchecked((long)(version.Write.Timestamp.Value - last.Timestamp.Value)));
                writer.Bytes(version.Value);
            }
        }
    }

    internal static Cell[] Read(ref FieldReader reader, ObjectType type, VersionVector clock)
    {
        var cells = Read(ref reader);
        foreach (var cell in cells)
        {
            for (var version = cell; version is not null; version = version.Earlier)
                reader.Require(
                    version.Write.Dot.Counter > 0 && clock.Covers(version.Write.Dot)
                    && version.ToMember().Fits(type));
        }
        return cells;
    }

    internal static Cell[] Read(ref FieldReader reader)
    {
        var count = reader.Items();
        if (count == 0) return [];
        var cells = new Cell[count];
        var writers = new List<Incarnation>(capacity: 1);
        var last = CellWrite.None;
        for (var i = 0; i < count; i++)
        {
            cells[i] = ReadVersions(ref reader, reader.Bytes(), writers, ref last, MaxVersions);
            if (!reader.Require(i == 0 || cells[i - 1].Name.Span.SequenceCompareTo(cells[i].Name.Span) < 0)) return [];
        }
        return cells;
    }

    private static Cell ReadVersions(
        ref FieldReader reader, ReadOnlyMemory<byte> name, List<Incarnation> writers, ref CellWrite last, int max)
    {
        var first = reader.Count(ExpiryMarker(writers) + Inherited);
        var expiresAt = 0L;
        var inheritedHash = 0UL;
        if (first == ExpiryMarker(writers) + Inherited)
        {
            inheritedHash = reader.Hash();
            first = reader.Count(ExpiryMarker(writers) + 1);
        }
        var touchedAt = new HybridTimestamp(first > ExpiryMarker(writers) ? reader.Number() : 0);
        if (first >= ExpiryMarker(writers))
        {
            expiresAt = reader.Count(Member.MaxExpiry);
            first = reader.Count(ExpiryMarker(writers) - 1);
        }
        var (by, more) = Math.DivRem((int)first, 2);
        if (by > 0)
        {
            var dot = by == 1 ? reader.Dot() : new Dot(writers[by - 2], reader.Number());
            if (by == 1) writers.Add(dot.Incarnation);
            last = new CellWrite(dot, new HybridTimestamp(unchecked(last.Timestamp.Value + (ulong)reader.Signed())));
        }
        var write = last;
        var value = reader.Bytes();
        var earlier = more == 1 && reader.Require(max > 1) ? ReadVersions(ref reader, name, writers, ref last, max - 1) : null;

        // A rename gives all versions of a cell its own dot.
        var isRenamedWithEarlier = inheritedHash != 0 && earlier?.Write == write;
        reader.Require(earlier is null || isRenamedWithEarlier || write.IsAfter(earlier.Write));
        return new Cell(name, value, write, earlier, expiresAt, touchedAt, inheritedHash);
    }

    /// <summary>Nearly all cells of a page have the writer that came last. Returns -1 for a new one.</summary>
    private static int IndexOf(List<Incarnation> writers, Incarnation writer)
    {
        var index = writers.Count - 1;
        while (index >= 0 && writers[index] != writer) index--;
        return index;
    }

    /// <summary>The number that precedes a version's expiry: the lowest with which a version cannot begin.</summary>
    private static int ExpiryMarker(List<Incarnation> writers) => writers.Count * 2 + 4;
}
