using System.Collections.Immutable;
using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;

namespace KvStore.Core.Objects;

/// <summary>
/// Encodes the part that follows the siblings in a state with cells or totals. docs/internals/formats/objects.md has the grammar.
/// </summary>
internal static class ObjectCodec
{
    private const int MaxPlainDigest = (4 * CellMap.Trees + 7) * ClockCodec.MaxVarint;

    /// <summary>The kind of a sibling that is a counter's total. A lower kind is its type, a higher one its type + 1.</summary>
    private const int Total = 5;

    /// <summary>Added to the form for each type after the sorted set, up to <see cref="CellMap.LastEncoded"/>.</summary>
    private const int Extended = 3;

    /// <summary>Added to the type of a removal that has a first and a last name.</summary>
    private const int Cut = 16;

    /// <summary>The kind of the entry that names the source of a rename, among the removals.</summary>
    private const int Rename = 2 * Cut;

    /// <summary>Begins a digest with the name of its pages. Any other begins with a page number, which is never 0.</summary>
    private const int WithName = 0;

    private enum Form
    {
        Inline = 0,
        Digest = 1,
        DigestWithChange = 2,
    }

    public static int MaxDigest(CellMap cells) =>
        MaxPlainDigest + (cells.Layout?.Name is { } name ? name.Length + ClockCodec.MaxDot + 4 * ClockCodec.MaxVarint : 0);

    public static long MaxSize(SiblingSet set)
    {
        var size = MaxDigest(set.Cells) + (!set.Cells.IsLarge ? MaxSize(set.Cells) : 0);
        if (set.Cells.Change is { } change)
            size += ClockCodec.MaxSize(change.BaseContext) + MaxSize(change.Written) + change.Bytes - change.Written.Bytes;
        foreach (var sibling in set.Siblings)
            size += (1 + (sibling.Part?.Tallies.Length ?? 0)) * (ClockCodec.MaxDot + 3 * ClockCodec.MaxVarint);
        return size;
    }

    public static int Write(Span<byte> target, SiblingSet set)
    {
        var writer = new FieldWriter(target);
        foreach (var sibling in set.Siblings) Write(ref writer, sibling);
        var cells = set.Cells;
        var form = !cells.IsLarge ? Form.Inline : cells.Change is null ? Form.Digest : Form.DigestWithChange;
        var last = (ObjectType)Math.Max((int)cells.LastEncoded, (int)(cells.Change?.Written ?? cells).LastEncoded);
        writer.Count((int)form + Extended * (last - ObjectType.SortedSet));
        if (cells.IsLarge)
        {
            writer.Node(cells.Holder);
            WriteDigest(ref writer, cells, last);
        }
        else WriteInline(ref writer, cells, last);
        if (cells.Change is { } change) Write(ref writer, change, last);
        return writer.Length;
    }

    /// <summary>
    /// Decodes the state, and takes over the validated siblings. Returns null if the bytes are malformed or do not match them.
    /// </summary>
    public static SiblingSet? Read(ReadOnlyMemory<byte> source, VersionVector clock, Sibling[] siblings)
    {
        var reader = new FieldReader(source);
        for (var i = 0; i < siblings.Length; i++) siblings[i] = siblings[i].With(ReadPart(ref reader, siblings[i]));
        var number = reader.Count((int)Form.DigestWithChange + 2 * Extended);
        var form = (Form)(number % Extended);
        var last = (ObjectType)((int)ObjectType.SortedSet + number / Extended);
        var cells = form == Form.Inline
            ? ReadInline(ref reader, clock, last)
            : ReadDigest(ref reader, reader.Node(), last);
        if (form == Form.DigestWithChange) cells = cells.With(ReadChange(ref reader, clock, last));
        return reader.IsDone && SiblingSet.Wrap(clock, siblings).With(cells) is { IsPlain: false } set ? set : null;
    }

    private static long MaxSize(CellMap cells)
    {
        long size = CellMap.Trees;
        for (var type = ObjectType.Hash; type <= ObjectTypes.Last; type++)
            size += cells.CountOf(type) == 0 ? 0 : CellCodec.MaxSize(cells.ToSpan(type));
        return size;
    }

    private static void Write(ref FieldWriter writer, Sibling sibling)
    {
        writer.Count(sibling.IsTotal ? Total : (int)sibling.Type + (sibling.Type >= ObjectType.Stream ? 1 : 0));
        if (sibling.Type != ObjectType.Bytes) writer.Number(sibling.DecidedAt.Value);
        var tallies = sibling.Part?.Tallies ?? [];
        if (!sibling.IsTotal) writer.Count(tallies.Length);
        foreach (var tally in tallies)
        {
            if (!sibling.IsTotal) writer.Dot(tally.Last);
            writer.Number(tally.Began);
            var low = unchecked((long)tally.Sum);
            writer.Signed(low);
            writer.Signed(unchecked((long)((tally.Sum - low) >> 64)));
        }
    }

    private static ObjectPart? ReadPart(ref FieldReader reader, Sibling sibling)
    {
        var kind = reader.Count((int)ObjectTypes.Last + 1);
        reader.Require(kind == 0 || !sibling.IsTombstone);
        if (kind == Total) return ObjectPart.TotalOf(ReadTally(ref reader, sibling.Dot));
        var decidedAt = new HybridTimestamp(kind == 0 ? 0 : reader.Number());
        ImmutableArray<Tally>.Builder? tallies = null;
        for (var left = reader.Items(); left > 0 && reader.IsValid; left--)
            (tallies ??= ImmutableArray.CreateBuilder<Tally>(1)).Add(ReadTally(ref reader, reader.Dot()));
        var type = (ObjectType)(kind > Total ? kind - 1 : kind);
        return ObjectPart.HeadOf(type, decidedAt, tallies?.DrainToImmutable() ?? []);
    }

    private static Tally ReadTally(ref FieldReader reader, Dot last) =>
        new(last, reader.Number(), unchecked(reader.Signed() + ((Int128)reader.Signed() << 64)));

    private static bool HasTree(ObjectType last, int tree) =>
        tree == CellMap.Expiries ? last >= ObjectType.Stream : tree <= (int)last;

    private static void WriteInline(ref FieldWriter writer, CellMap cells, ObjectType last)
    {
        for (var type = ObjectType.Hash; type <= last; type++)
            CellCodec.Write(ref writer, cells.ToSpan(type));
    }

    private static CellMap ReadInline(ref FieldReader reader, VersionVector clock, ObjectType last)
    {
        var map = CellMap.None;
        for (var type = ObjectType.Hash; type <= last; type++)
            map = map.WithAll(type, CellCodec.Read(ref reader, type, clock));
        return map;
    }

    /// <summary>Writes the roots of a large map, without its holder.</summary>
    public static void WriteDigest(ref FieldWriter writer, CellMap cells, ObjectType last)
    {
        if (cells.Layout!.Name is { } name)
        {
            var renames = cells.Layout.Renames;
            writer.Count(WithName);
            writer.Bytes(name.Memory);
            writer.Hash(renames.Factor);
            if (renames.Factor != 1) Write(ref writer, renames.Last);
        }
        writer.Count(cells.Layout.Next);
        writer.Count(cells.Bytes);
        for (var i = 0; i < CellMap.Trees; i++)
        {
            if (!HasTree(last, i)) continue;
            writer.Count(cells.RootAt(i).Height);
            PageCodec.WriteLink(ref writer, cells.RootAt(i));
        }
        if (last >= ObjectType.Stream) writer.Count(cells.LatestExpiry);
    }

    public static CellMap ReadDigest(ref FieldReader reader, NodeId holder, ObjectType last)
    {
        var roots = new CellNode[CellMap.Trees];
        var layout = new PageLayout(holder, roots, reader.Count());
        if (layout.Next == WithName)
        {
            var name = ReadKey(ref reader);
            var factor = reader.Hash();
            var renames = factor == 1 ? Renames.None : new Renames(ReadWrite(ref reader), factor);
            layout = layout with { Name = name, Renames = renames, Next = reader.Count() };
            reader.Require(ulong.IsOddInteger(factor) && layout.Next != WithName);
        }
        var bytes = reader.Count();
        for (var i = 0; i < CellMap.Trees; i++)
            roots[i] = HasTree(last, i) ? PageCodec.ReadLink(ref reader, (int)reader.Count(PageCodec.MaxHeight)) : CellNode.Empty;
        var latestExpiry = last >= ObjectType.Stream ? reader.Count(Member.MaxExpiry) : 0;
        return new CellMap(roots, bytes, latestExpiry, layout);
    }

    /// <summary>The name outlives the message or record that it came from, so it is copied.</summary>
    private static Key ReadKey(ref FieldReader reader)
    {
        reader.Require(Key.TryCreate(reader.Bytes().ToArray(), out var key, out _));
        return key;
    }

    private static void Write(ref FieldWriter writer, CellWrite write)
    {
        writer.Dot(write.Dot);
        writer.Number(write.Timestamp.Value);
    }

    private static CellWrite ReadWrite(ref FieldReader reader) => new(reader.Dot(), new HybridTimestamp(reader.Number()));

    private static void Write(ref FieldWriter writer, CellChange change, ObjectType last)
    {
        writer.Clock(change.BaseContext);
        WriteInline(ref writer, change.Written, last);
        writer.Count(change.Removed.Count + change.Cuts.Count + (change.Rename is null ? 0 : 1));
        if (change.Rename is { } rename)
        {
            writer.Count(Rename);
            writer.Bytes(rename.Source.Memory);
            writer.Hash(rename.SourceSum);
            Write(ref writer, rename.Write);
        }
        foreach (var (type, name) in change.Removed)
        {
            writer.Count((int)type - 1);
            writer.Bytes(name);
        }
        foreach (var (type, range) in change.Cuts)
        {
            writer.Count(Cut + (int)type - 1);
            writer.Bytes(range.First);
            writer.Bytes(range.Last);
        }
    }

    private static CellChange ReadChange(ref FieldReader reader, VersionVector clock, ObjectType last)
    {
        var baseContext = reader.Clock();
        var written = ReadInline(ref reader, clock, last);
        List<(ObjectType, ReadOnlyMemory<byte>)> removed = [];
        List<(ObjectType, CellSpan)> cuts = [];
        CellRename? rename = null;
        for (var left = reader.Items(); left > 0 && reader.IsValid; left--)
        {
            var kind = reader.Count(Rename);
            if (kind == Rename)
            {
                rename = new CellRename(ReadKey(ref reader), reader.Hash(), ReadWrite(ref reader));
                reader.Require(rename.Write.Dot.Counter > 0 && clock.Covers(rename.Write.Dot));
                continue;
            }
            var type = (ObjectType)(kind % Cut + 1);
            reader.Require(type <= ObjectTypes.Last && (kind < Cut || type.HasRanges()));
            if (kind < Cut) removed.Add((type, reader.Bytes()));
            else cuts.Add((type, new CellSpan(reader.Bytes(), reader.Bytes())));
        }
        return new CellChange(baseContext, written, removed) { Cuts = cuts, Rename = rename };
    }
}
