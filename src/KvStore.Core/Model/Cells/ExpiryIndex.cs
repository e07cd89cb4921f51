using System.Buffers.Binary;
using KvStore.Core.Objects;

namespace KvStore.Core.Cells;

/// <summary>
/// The fields of a hash that have an expiry, earliest first. Each replica derives this tree from the latest version of each
/// field; it is neither sent nor hashed.
/// </summary>
internal readonly record struct ExpiryIndex(CellTree Tree)
{
    public long Count => Tree.Root.Count;

    /// <summary>Builds the index of a small hash.</summary>
    public static CellNode RootOf(Cell[] fields)
    {
        if (!Array.Exists(fields, static field => field.ExpiresAt != 0)) return CellNode.Empty;
        Cell[] entries = [.. fields.Where(static field => field.ExpiresAt != 0).Select(EntryOf)];
        Array.Sort(entries, static (a, b) => a.Name.Span.SequenceCompareTo(b.Name.Span));
        return new CellNode.Leaf(entries);
    }

    /// <summary>Counts the fields that have expired by this time.</summary>
    public long CountUntil(long time) => Count == 0 ? 0 : Tree.Below(KeyOf(Math.Clamp(time, 0, Member.MaxExpiry) + 1, [])).Count;

    /// <summary>Enumerates the names of the fields in the order of their expiries.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Names() => Tree.From(0).Select(static entry => entry.Name[sizeof(long)..]);

    /// <summary>Returns the earliest expiry after a time, or null.</summary>
    public long? FirstAfter(long time) => CountUntil(time) is var rank && rank < Count
        ? BinaryPrimitives.ReadInt64BigEndian(Tree.From(rank).First().Name.Span)
        : null;

    /// <summary>Returns the latest expiry; 0 if there is none.</summary>
    public long ReadLatest() => Count == 0 ? 0 : BinaryPrimitives.ReadInt64BigEndian(Tree.From(Count - 1).First().Name.Span);

    /// <summary>Returns the index after a field's cell is replaced. Either may be null.</summary>
    public ExpiryIndex Replace(Cell? before, Cell? after)
    {
        var tree = Tree;
        if (before is { ExpiresAt: not 0 }) tree = tree with { Root = tree.Set(EntryOf(before).Name.Span, null) };
        if (after is { ExpiresAt: not 0 } && EntryOf(after) is var entry)
            tree = tree with { Root = tree.Set(entry.Name.Span, entry) };
        return new ExpiryIndex(tree);
    }

    private static Cell EntryOf(Cell field) => new(KeyOf(field.ExpiresAt, field.Name.Span), default, CellWrite.None);

    private static byte[] KeyOf(long time, ReadOnlySpan<byte> name)
    {
        var key = new byte[sizeof(long) + name.Length];
        BinaryPrimitives.WriteInt64BigEndian(key, time);
        name.CopyTo(key.AsSpan(sizeof(long)));
        return key;
    }
}
