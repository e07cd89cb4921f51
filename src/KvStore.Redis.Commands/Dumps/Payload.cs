using System.Buffers;
using System.Buffers.Binary;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Objects;
using KvStore.Redis.Commands.Streams;

namespace KvStore.Redis.Commands.Dumps;

/// <summary>
/// The payload of DUMP and RESTORE: <c>type | value as in Redis's RDB files | version (2 bytes) | CRC (8 bytes)</c>. It has the
/// lowest version that can hold the value, because a server refuses a higher one than its own.
/// </summary>
internal static class Payload
{
    private const int Trailer = sizeof(ushort) + sizeof(ulong);

    public static ReadOnlyMemory<byte> Write(KeyValue current, CommandContext at)
    {
        var encoding = EncodingOf(current, at);
        var writer = new PayloadWriter();
        var payload = new ArrayBufferWriter<byte>();
        writer.Raw((byte)encoding.Type);
        foreach (var chunk in encoding.Write(writer)) payload.Write(chunk.Span);
        writer.Raw(encoding.Version, 0);
        payload.Write(writer.TakeLastChunk().Span);
        at.Work?.Spend(payload.WrittenCount / 4);
        return payload.WrittenMemory;
    }

    /// <exception cref="RefusedException">The payload is damaged, too large, or of an unsupported type.</exception>
    public static KeyValue Read(ReadOnlyMemory<byte> payload, CommandContext at)
    {
        var bytes = payload.Span;
        var work = at.Work ?? new WorkBudget();
        if (bytes.Length < Trailer
            || BinaryPrimitives.ReadUInt64LittleEndian(bytes[^sizeof(ulong)..]) != CrcOf(bytes[..^sizeof(ulong)], work))
            throw new RefusedException(RestoreErrors.Checksum);
        try
        {
            return Decode(
                new PayloadReader(payload[..^Trailer], work), BinaryPrimitives.ReadUInt16LittleEndian(bytes[^Trailer..]), at,
                work);
        }
        catch (RdbFormatException)
        {
            throw new RefusedException(RestoreErrors.DataFormat);
        }
        catch (RefusedException refused) when (refused.Error == MemberBuffer.TooMany)
        {
            throw new RefusedException(
                $"The value has more than {CommandLimits.MaxAtomicBytes} bytes, the most that RESTORE accepts. "
                + "Nothing was changed. Use kv import for this key.");
        }
    }

    private static KeyValue Decode(PayloadReader reader, int version, CommandContext at, WorkBudget work)
    {
        var type = RdbValue.ReadType(reader, reader.Byte(), version);
        var value = new RdbValue(reader, type);
        var members = value.Type == ObjectType.Bytes
            ? []
            : MemberBuffer.Sorted(
                value.Type == ObjectType.List
                    ? MemberBuffer.OfList(value.Members.Select(element => element.Value), at.Random)
                    : value.Members,
                MemberBuffer.ByName, work);
        if (value.Refusal is { } refusal) throw new RefusedException($"{refusal} Nothing was changed.");
        if (!reader.IsAtEnd) throw PayloadReader.Damaged();
        if (value.Type == ObjectType.Bytes) return KeyValue.Value(value.Bytes);
        return members.Count > 0 && !members.Zip(members.Skip(1), MemberBuffer.ByName).Contains(0)
            ? KeyValue.Of(Members.OfSorted(value.Type, members))
            : throw PayloadReader.Damaged();
    }

    private static RdbEncoding EncodingOf(KeyValue current, CommandContext at)
    {
        if (current.Members is not { } members) return RdbEncoding.OfString(current.Bytes);
        if (members.Bytes > CommandLimits.MaxAtomicBytes) throw new RefusedException(MemberBuffer.TooMany);
        if (current.Type != ObjectType.Stream)
            return RdbEncoding.Of(current.Type, [.. new ObjectDraft(current, current.Type, at).All()]);
        var stream = StreamContent.Of(members, at.Work);
        return RdbEncoding.Of(stream with { Entries = [.. StreamSpool.Distinct(stream.Entries)] }, RdbType.Stream3);
    }

    private static ulong CrcOf(ReadOnlySpan<byte> bytes, WorkBudget work)
    {
        work.Spend(bytes.Length / 4);
        return Crc64.Append(0, bytes);
    }
}
