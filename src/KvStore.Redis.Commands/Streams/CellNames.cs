using System.Buffers.Binary;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Streams;

/// <summary>
/// The names of a stream's cells, as docs/internals/formats/objects.md#streams describes them, and lookups by prefix. The names
/// are persisted.
/// </summary>
internal static class CellNames
{
    /// <summary>The length of an entry's name, in bytes.</summary>
    public const int EntrySize = 1 + sizeof(uint) + StreamId.Size;

    /// <summary>The cells of <see cref="IdempotentAdds"/>, which follow all others.</summary>
    public const byte IdempotenceKind = 7, AddByNameKind = 8, AddByProducerKind = 9, AddByTimeKind = 10;

    // The header follows the entries, so that an append usually changes one leaf.
    private const byte EntryKind = 1, HeaderKind = 2, GroupKind = 3, ConsumerKind = 4, PendingKind = 5, OwnedKind = 6;

    public static ReadOnlySpan<byte> Header => [HeaderKind];

    public static ReadOnlySpan<byte> Groups => [GroupKind];

    public static ReadOnlySpan<byte> AllConsumers => [ConsumerKind];

    /// <summary>Returns the prefix of the entries of a range.</summary>
    public static byte[] Entries(uint range)
    {
        byte[] name = [EntryKind, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32BigEndian(name.AsSpan(1), range);
        return name;
    }

    public static byte[] Entry(uint range, StreamId id) => [.. Entries(range), .. id.ToBytes()];

    public static bool IsEntry(Member cell) => cell.Name.Span is [EntryKind, ..];

    public static uint RangeOf(Member entry) => BinaryPrimitives.ReadUInt32BigEndian(entry.Name.Span[1..]);

    /// <summary>Returns the ID with which a name ends.</summary>
    public static StreamId IdOf(Member cell) => StreamId.Read(cell.Name.Span[^StreamId.Size..]);

    /// <summary>Returns the prefix of a group's state.</summary>
    public static byte[] Group(ReadOnlySpan<byte> group) => [GroupKind, .. Terminated(group)];

    /// <summary>Returns the prefix of a group's consumers. The consumer's name follows.</summary>
    public static byte[] Consumers(ReadOnlySpan<byte> group) => [ConsumerKind, .. Terminated(group)];

    /// <summary>Returns the prefix of a group's pending entries. The ID and the consumer's name follow.</summary>
    public static byte[] Pending(ReadOnlySpan<byte> group) => [PendingKind, .. Terminated(group)];

    /// <summary>Returns the prefix of a group's index of pending entries by consumer.</summary>
    public static byte[] Owned(ReadOnlySpan<byte> group) => [OwnedKind, .. Terminated(group)];

    /// <summary>Returns the prefix of one consumer's part of that index. The ID follows.</summary>
    public static byte[] Owned(ReadOnlySpan<byte> group, ReadOnlySpan<byte> consumer) =>
        [.. Owned(group), .. Terminated(consumer)];

    /// <summary>Returns the name of the group whose state a cell holds.</summary>
    public static byte[] GroupOf(Member state)
    {
        var name = new List<byte>();
        for (var rest = state.Name.Span[1..]; rest is not [0, 0, ..]; rest = rest[(rest[0] == 0 ? 2 : 1)..]) name.Add(rest[0]);
        return [.. name];
    }

    /// <summary>Returns the number of cells below a name.</summary>
    public static long Seek(this ObjectDraft cells, ReadOnlySpan<byte> name)
    {
        cells.Work.Spend(WorkBudget.Search, name.Length);
        return cells.RankOf(name);
    }

    /// <summary>Returns the number of cells that are below a prefix or start with it.</summary>
    public static long SeekPast(this ObjectDraft cells, ReadOnlySpan<byte> prefix)
    {
        var above = prefix.TrimEnd(byte.MaxValue).ToArray();
        above[^1]++;
        return cells.Seek(above);
    }

    /// <summary>Returns the ranks of the cells that start with a prefix.</summary>
    public static RankRange Under(this ObjectDraft cells, ReadOnlySpan<byte> prefix) =>
        new(cells.Seek(prefix), cells.SeekPast(prefix));

    /// <summary>Returns the ranks of the cells in which an ID of an inclusive interval follows a prefix.</summary>
    public static RankRange Between(this ObjectDraft cells, ReadOnlySpan<byte> prefix, StreamId first, StreamId last) =>
        new(cells.Seek([.. prefix, .. first.ToBytes()]), cells.SeekPast([.. prefix, .. last.ToBytes()]));

    /// <summary>Replaces all cells that start with a prefix by one, whose name ends with the state.</summary>
    public static void ReplaceUnder(this ObjectDraft cells, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> state)
    {
        cells.Remove(cells.Under(prefix));
        cells.Put((byte[])[.. prefix, .. state]);
    }

    /// <summary>Encodes a name so that it is a prefix of no other, and keeps its order.</summary>
    private static byte[] Terminated(ReadOnlySpan<byte> name)
    {
        var encoded = new byte[name.Length + name.Count((byte)0) + 2];
        var at = 0;
        foreach (var one in name)
        {
            encoded[at++] = one;
            if (one == 0) encoded[at++] = byte.MaxValue;
        }
        return encoded;
    }
}
