using KvStore.Redis.Commands.Streams;

namespace KvStore.Redis.Commands.Dumps;

/// <summary>
/// The listpack in which Redis keeps consecutive entries of a stream. IDs are stored as differences from the node's master ID.
/// <code>
/// node  := live deleted count name* 0 entry*
/// entry := flags milliseconds sequence (value* | count (name value)*) items-before
/// </code>
/// </summary>
internal static class StreamNode
{
    /// <summary>The default limits of Redis.</summary>
    private const int MaxEntries = 100, MaxBytes = 4096;

    /// <summary>The flags of an entry: XDEL has removed it, or it has the node's field names and omits them.</summary>
    private const int Deleted = 1, SameNames = 2;

    /// <exception cref="RdbFormatException">The node is damaged.</exception>
    public static IEnumerable<StreamEntry> Read(StreamId master, ReadOnlyMemory<byte> packed)
    {
        using var items = PackedEncodings.ListPack(packed).GetEnumerator();
        var left = Count() + Count();
        var names = Texts(Count());
        if (Number() != 0) throw PayloadReader.Damaged();
        for (; left > 0; left--)
        {
            var flags = Number();
            var id = unchecked(new StreamId(master.Milliseconds + (ulong)Number(), master.Sequence + (ulong)Number()));
            var fields = (flags & SameNames) == 0 ? Texts(2 * Count()) : [.. names.SelectMany(name => new[] { name, Text() })];
            Number();
            if ((flags & Deleted) == 0) yield return StreamEntry.Of(id, fields);
        }
        if (items.MoveNext()) throw PayloadReader.Damaged();

        ReadOnlyMemory<byte> Text() => items.MoveNext() ? items.Current : throw PayloadReader.Damaged();

        List<ReadOnlyMemory<byte>> Texts(long count)
        {
            var texts = new List<ReadOnlyMemory<byte>>();
            while (texts.Count < count) texts.Add(Text());
            return texts;
        }

        long Number() => ArgumentParser.TryInteger(Text(), out var number) ? number : throw PayloadReader.Damaged();

        long Count()
        {
            var count = Number();
            return count is >= 0 and <= int.MaxValue ? count : throw PayloadReader.Damaged();
        }
    }

    /// <summary>Groups entries into nodes.</summary>
    public static IEnumerable<List<StreamEntry>> Split(IEnumerable<StreamEntry> entries)
    {
        var node = new List<StreamEntry>();
        var bytes = 0L;
        foreach (var entry in entries)
        {
            if (node.Count == MaxEntries || (node.Count > 0 && bytes + entry.Encoded.Length > MaxBytes))
            {
                yield return node;
                node = [];
                bytes = 0;
            }
            node.Add(entry);
            bytes += entry.Encoded.Length;
        }
        if (node.Count > 0) yield return node;
    }

    /// <summary>Encodes a node, whose master ID is that of its first entry.</summary>
    public static byte[] Write(List<StreamEntry> entries)
    {
        var pack = new ListPackBuilder();
        var master = entries[0].Id;
        var names = NamesOf(entries[0].Fields());
        pack.Add(entries.Count);
        pack.Add(0);
        pack.Add(names.Length);
        foreach (var name in names) pack.Add(name.Span);
        pack.Add(0);
        foreach (var entry in entries)
        {
            var fields = entry.Fields();
            var before = pack.Count;
            var hasSameNames = NamesOf(fields).SequenceEqual(names, BytesComparer.Instance);
            pack.Add(hasSameNames ? SameNames : 0);
            pack.Add(unchecked((long)(entry.Id.Milliseconds - master.Milliseconds)));
            pack.Add(unchecked((long)(entry.Id.Sequence - master.Sequence)));
            if (!hasSameNames) pack.Add(fields.Length / 2);
            for (var i = hasSameNames ? 1 : 0; i < fields.Length; i += hasSameNames ? 2 : 1) pack.Add(fields[i].Span);
            pack.Add(pack.Count - before);
        }
        return pack.ToArray();
    }

    private static ReadOnlyMemory<byte>[] NamesOf(ReadOnlyMemory<byte>[] fields) => [.. fields.Where((_, i) => i % 2 == 0)];
}
