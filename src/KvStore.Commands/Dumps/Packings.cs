namespace KvStore.Commands.Dumps;

/// <summary>The ways in which Redis packs many small strings into one. Each gives the strings.</summary>
internal static class Packings
{
    private const byte End = 0xFF;

    /// <summary><c>size of a number (4 bytes) | count (4) | number...</c></summary>
    public static IEnumerable<ReadOnlyMemory<byte>> IntSet(ReadOnlyMemory<byte> packed)
    {
        var reader = new PayloadReader(packed);
        var (size, count) = (reader.Number(4), reader.Number(4));
        if (size is not (2 or 4 or 8) || size * count != reader.Left) throw PayloadReader.Damaged();
        while (!reader.IsAtEnd) yield return reader.Digits((int)size);
    }

    /// <summary>Since Redis 7: <c>bytes (4) | count (2) | (entry, its length)... | end</c></summary>
    public static IEnumerable<ReadOnlyMemory<byte>> ListPack(ReadOnlyMemory<byte> packed) => Entries(packed, beforeCount: 0, (reader, first) =>
    {
        var before = reader.Left + 1;
        var entry = first switch
        {
            < 0x80 => Words.OfInteger(first),
            < 0xC0 => reader.Take(first & 0x3F),
            < 0xE0 => Words.OfInteger((first << 8 | reader.Byte()) << 19 >> 19),
            < 0xF0 => reader.Take((first & 0x0F) << 8 | reader.Byte()),
            0xF0 => reader.Take(reader.Number(4)),
            < 0xF4 => reader.Digits(first - 0xF0 + 1),
            0xF4 => reader.Digits(8),
            _ => throw PayloadReader.Damaged(),
        };
        // Seven bits a byte, but Redis takes a third and a fourth one early.
        reader.Take((before - reader.Left) switch { < 1 << 7 => 1, < (1 << 14) - 1 => 2, < (1 << 21) - 1 => 3, _ => 4 });
        return entry;
    });

    /// <summary>Before Redis 7: <c>bytes (4) | where the last entry is (4) | count (2) | (length of the one before, entry)... | end</c></summary>
    public static IEnumerable<ReadOnlyMemory<byte>> ZipList(ReadOnlyMemory<byte> packed) => Entries(packed, beforeCount: 4, (reader, first) =>
    {
        if (first == 0xFE) reader.Take(4);
        return reader.Byte() switch
        {
            0xFE => reader.Digits(1),
            0xC0 => reader.Digits(2),
            0xF0 => reader.Digits(3),
            0xD0 => reader.Digits(4),
            0xE0 => reader.Digits(8),
            > 0xF0 and < 0xFE and var small => Words.OfInteger(small - 0xF1),
            var length => reader.Take(reader.Length(length)),
        };
    });

    private static IEnumerable<ReadOnlyMemory<byte>> Entries(ReadOnlyMemory<byte> packed, int beforeCount, Func<PayloadReader, byte, ReadOnlyMemory<byte>> read)
    {
        var reader = new PayloadReader(packed);
        var (bytes, _, count, found) = (reader.Number(4), reader.Take(beforeCount), reader.Number(2) & ushort.MaxValue, 0);
        for (; reader.Byte() is not End and var first; found++) yield return read(reader, first);
        if (bytes != packed.Length || !reader.IsAtEnd || (count != found && count != ushort.MaxValue)) throw PayloadReader.Damaged();
    }
}
