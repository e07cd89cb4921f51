namespace KvStore.Redis.Commands.Dumps;

/// <summary>Decoders for the encodings in which Redis packs many small strings into one.</summary>
internal static class PackedEncodings
{
    private const byte End = 0xFF;

    /// <summary><c>size of a number (4 bytes) | count (4) | number...</c></summary>
    public static IEnumerable<ReadOnlyMemory<byte>> IntSet(ReadOnlyMemory<byte> packed)
    {
        var reader = new PayloadReader(packed);
        var size = reader.Number(4);
        var count = reader.Number(4);
        if (size is not (2 or 4 or 8) || size * count != reader.Left) throw PayloadReader.Damaged();
        while (!reader.IsAtEnd) yield return reader.Digits((int)size);
    }

    /// <summary>Since Redis 7: <c>bytes (4) | count (2) | (entry, its length)... | end</c></summary>
    public static IEnumerable<ReadOnlyMemory<byte>> ListPack(ReadOnlyMemory<byte> packed) =>
        Entries(packed, beforeCount: 0, (reader, first) =>
        {
            var before = reader.Left + 1;
            var entry = first switch
            {
                < 0x80 => ArgumentParser.OfInteger(first),
                < 0xC0 => reader.Take(first & 0x3F),
                < 0xE0 => ArgumentParser.OfInteger((first << 8 | reader.Byte()) << 19 >> 19),
                < 0xF0 => reader.Take((first & 0x0F) << 8 | reader.Byte()),
                0xF0 => reader.Take(reader.Number(4)),
                < 0xF4 => reader.Digits(first - 0xF0 + 1),
                0xF4 => reader.Digits(8),
                _ => throw PayloadReader.Damaged(),
            };
            // The entry's size follows in seven bits a byte. How many bytes cannot be computed: for 16,383 Redis 7 writes three,
            // and current servers two.
            var size = before - reader.Left;
            var stated = (long)reader.Byte();
            while (stated < size) stated = (stated << 7) + (reader.Byte() & 0x7F);
            return stated == size ? entry : throw PayloadReader.Damaged();
        });

    /// <summary>
    /// Before Redis 7: <c>bytes (4) | where the last entry is (4) | count (2) | (length of the one before, entry)... | end</c>
    /// </summary>
    public static IEnumerable<ReadOnlyMemory<byte>> ZipList(ReadOnlyMemory<byte> packed) =>
        Entries(packed, beforeCount: 4, (reader, first) =>
        {
            if (first == 0xFE) reader.Take(4);
            return reader.Byte() switch
            {
                0xFE => reader.Digits(1),
                0xC0 => reader.Digits(2),
                0xF0 => reader.Digits(3),
                0xD0 => reader.Digits(4),
                0xE0 => reader.Digits(8),
                > 0xF0 and < 0xFE and var small => ArgumentParser.OfInteger(small - 0xF1),
                var length => reader.Take(reader.Length(length)),
            };
        });

    /// <summary>
    /// Before Redis 2.6: <c>count (1) | (length, field, length, padding length (1), value, padding)... | end</c>
    /// </summary>
    public static IEnumerable<ReadOnlyMemory<byte>> ZipMap(ReadOnlyMemory<byte> packed)
    {
        var reader = new PayloadReader(packed);
        reader.Byte();
        while (true)
        {
            var first = reader.Byte();
            if (first == End) break;
            yield return reader.Take(Length(first));
            var length = Length(reader.Byte());
            var padding = reader.Byte();
            yield return reader.Take(length);
            reader.Take(padding);
        }
        if (!reader.IsAtEnd) throw PayloadReader.Damaged();

        long Length(byte start) => start < 0xFE ? start : reader.Number(4);
    }

    private static IEnumerable<ReadOnlyMemory<byte>> Entries(
        ReadOnlyMemory<byte> packed, int beforeCount, Func<PayloadReader, byte, ReadOnlyMemory<byte>> read)
    {
        var reader = new PayloadReader(packed);
        var bytes = reader.Number(4);
        _ = reader.Take(beforeCount);
        var count = reader.Number(2) & ushort.MaxValue;
        var found = 0;
        for (var first = reader.Byte(); first != End; first = reader.Byte())
        {
            yield return read(reader, first);
            found++;
        }
        if (bytes != packed.Length || !reader.IsAtEnd || (count != found && count != ushort.MaxValue))
            throw PayloadReader.Damaged();
    }
}
