using System.Buffers;
using System.Buffers.Binary;
using KvStore.Commands.Codecs;
using KvStore.Commands.Numbers;
using KvStore.Commands.Objects;
using KvStore.Core.Objects;

namespace KvStore.Commands.Dumps;

/// <summary>
/// What DUMP answers and RESTORE takes: <c>kind | value as in Redis's RDB files | version (2 bytes) | CRC (8 bytes)</c>. Only the plain kinds are written.
/// </summary>
internal static class Payload
{
    /// <summary>Those of Redis 5 and of Redis 7.4. A kind means the same in every version.</summary>
    private const byte WrittenVersion = 9, LatestVersion = 12;

    private const int Trailer = sizeof(ushort) + sizeof(ulong);

    /// <summary>For CRC-64 with Jones's polynomial, lowest bit first.</summary>
    private static readonly ulong[] Remainders =
        [.. Enumerable.Range(0, 256).Select(first => Enumerable.Range(0, 8).Aggregate((ulong)first, (crc, _) => crc >> 1 ^ (crc & 1) * 0x95AC9329AC4BC9B5))];

    private enum Kind : byte
    {
        Bytes = 0,
        List = 1,
        Set = 2,
        Hash = 4,
        SortedSet = 5,
        SetOfIntegers = 11,
        ZippedSortedSet = 12,
        ZippedHash = 13,
        ZippedList = 14,
        PackedHash = 16,
        PackedSortedSet = 17,
        PackedList = 18,
        PackedSet = 20,
    }

    public static ReadOnlyMemory<byte> Write(Held held, Circumstances at)
    {
        var output = new ArrayBufferWriter<byte>();
        var kind = held.Type switch
        {
            ObjectType.List => Kind.List,
            ObjectType.Set => Kind.Set,
            ObjectType.Hash => Kind.Hash,
            ObjectType.SortedSet => Kind.SortedSet,
            _ => Kind.Bytes,
        };
        output.Write([(byte)kind]);
        if (kind == Kind.Bytes) WriteString(output, held.Bytes.Span);
        else WriteMembers(output, new Draft(held, held.Type, at));
        output.Write<byte>([WrittenVersion, 0]);
        var crc = CrcOf(output.WrittenSpan, at.Work);
        BinaryPrimitives.WriteUInt64LittleEndian(output.GetSpan(sizeof(ulong)), crc);
        output.Advance(sizeof(ulong));
        return output.WrittenMemory;
    }

    /// <exception cref="RefusedException">It is damaged, too large, or of a type that is not offered.</exception>
    public static Held Read(ReadOnlyMemory<byte> payload, Circumstances at)
    {
        var bytes = payload.Span;
        var work = at.Work ?? new Work();
        if (bytes.Length < Trailer || BinaryPrimitives.ReadUInt16LittleEndian(bytes[^Trailer..]) > LatestVersion
            || BinaryPrimitives.ReadUInt64LittleEndian(bytes[^sizeof(ulong)..]) != CrcOf(bytes[..^sizeof(ulong)], work))
            throw new RefusedException("DUMP payload version or checksum are wrong");
        var reader = new PayloadReader(payload[..^Trailer], work);
        var kind = (Kind)reader.Byte();
        var held = kind == Kind.Bytes ? Held.Value(reader.Text()) : Held.Of(ReadMembers(kind, reader, at.Random, work));
        return reader.IsAtEnd ? held : throw PayloadReader.Damaged();
    }

    private static Members ReadMembers(Kind kind, PayloadReader reader, ulong random, Work work)
    {
        var (type, parts) = PartsOf(kind, reader);
        var read = type switch
        {
            ObjectType.List => NewMembers.OfList(parts, random),
            ObjectType.Set => parts.Select(name => new Member(name, default)),
            _ => parts.Chunk(2).Select(pair => pair is [var name, var value] ? new Member(name, value) : throw PayloadReader.Damaged()),
        };
        if (kind is Kind.PackedSortedSet or Kind.ZippedSortedSet)
            read = read.Select(member => member with { Value = Score.Write(Fractions.Read(member.Value.Span) ?? throw PayloadReader.Damaged()) });
        var members = NewMembers.Sorted(read, NewMembers.ByName, work);
        return members.Count > 0 && members.TrueForAll(member => member.Fits(type)) && !members.Zip(members.Skip(1), NewMembers.ByName).Contains(0)
            ? Members.OfSorted(type, members)
            : throw PayloadReader.Damaged();
    }

    /// <summary>Elements, members, or names and values in turn; read as they are asked for, whatever number the payload claims.</summary>
    private static (ObjectType Type, IEnumerable<ReadOnlyMemory<byte>> Parts) PartsOf(Kind kind, PayloadReader reader)
    {
        return kind switch
        {
            Kind.List => (ObjectType.List, Counted(() => [reader.Text()])),
            Kind.Set => (ObjectType.Set, Counted(() => [reader.Text()])),
            Kind.Hash => (ObjectType.Hash, Counted(() => [reader.Text(), reader.Text()])),
            Kind.SortedSet => (ObjectType.SortedSet, Counted(() => [reader.Text(), reader.Take(Score.Size)])),
            Kind.SetOfIntegers => (ObjectType.Set, Packings.IntSet(reader.Text())),
            Kind.ZippedSortedSet => (ObjectType.SortedSet, Packings.ZipList(reader.Text())),
            Kind.ZippedHash => (ObjectType.Hash, Packings.ZipList(reader.Text())),
            Kind.ZippedList => (ObjectType.List, Counted(() => Packings.ZipList(reader.Text()))),
            Kind.PackedHash => (ObjectType.Hash, Packings.ListPack(reader.Text())),
            Kind.PackedSortedSet => (ObjectType.SortedSet, Packings.ListPack(reader.Text())),
            Kind.PackedSet => (ObjectType.Set, Packings.ListPack(reader.Text())),
            Kind.PackedList => (ObjectType.List,
                Counted(() => reader.Length() switch { 1 => [reader.Text()], 2 => Packings.ListPack(reader.Text()), _ => throw PayloadReader.Damaged() })),
            _ => throw new RefusedException("Bad data format: only strings, hashes, lists, sets and sorted sets can be restored; nothing was changed"),
        };

        IEnumerable<ReadOnlyMemory<byte>> Counted(Func<IEnumerable<ReadOnlyMemory<byte>>> next) => Enumerable.Range(0, reader.Length()).SelectMany(_ => next());
    }

    private static void WriteMembers(ArrayBufferWriter<byte> output, Draft draft)
    {
        if (draft.Bytes > CommandLimits.MaxTogether) throw new RefusedException(NewMembers.TooMany);
        WriteLength(output, (int)draft.Count);
        foreach (var member in draft.All())
        {
            if (draft.Type != ObjectType.List) WriteString(output, member.Name.Span);
            if (draft.Type is ObjectType.List or ObjectType.Hash) WriteString(output, member.Value.Span);
            else output.Write(member.Value.Span);
        }
    }

    private static void WriteString(ArrayBufferWriter<byte> output, ReadOnlySpan<byte> bytes)
    {
        WriteLength(output, bytes.Length);
        output.Write(bytes);
    }

    private static void WriteLength(ArrayBufferWriter<byte> output, int length)
    {
        Span<byte> bytes = [0x80, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32BigEndian(bytes[1..], length is >= 0x40 and < 0x4000 ? length | 0x4000 : length);
        output.Write(length switch { < 0x40 => bytes[^1..], < 0x4000 => bytes[^2..], _ => bytes });
    }

    private static ulong CrcOf(ReadOnlySpan<byte> bytes, Work? work)
    {
        work?.Spend(bytes.Length / 4);
        var crc = 0UL;
        foreach (var next in bytes) crc = Remainders[(crc ^ next) & 0xFF] ^ crc >> 8;
        return crc;
    }
}
