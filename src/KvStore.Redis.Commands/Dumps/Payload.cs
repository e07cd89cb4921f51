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
    public const int Trailer = sizeof(ushort) + sizeof(ulong);

    public static ReadOnlyMemory<byte> Write(KeyValue current, CommandContext at)
    {
        var payload = Write(EncodingOf(current, at));
        at.Work?.Spend(payload.Length / 4);
        return payload;
    }

    public static ReadOnlyMemory<byte> Write(RdbEncoding encoding)
    {
        var writer = new PayloadWriter();
        var payload = new ArrayBufferWriter<byte>();
        writer.Raw((byte)encoding.Type);
        foreach (var chunk in encoding.Write(writer)) payload.Write(chunk.Span);
        writer.Raw(encoding.Version, 0);
        payload.Write(writer.TakeLastChunk().Span);
        return payload.WrittenMemory;
    }

    /// <exception cref="RefusedException">The payload is damaged, too large, or of an unsupported type.</exception>
    public static KeyValue Read(ReadOnlyMemory<byte> payload, CommandContext at)
    {
        var work = at.Work ?? new WorkBudget();
        work.Spend(payload.Length / 4);
        if (!IsIntact(payload.Span)) throw new RefusedException(RestoreErrors.Checksum);
        try
        {
            return Decode(new PayloadReader(payload[..^Trailer], work), payload.Span, at, work);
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

    /// <summary>Begins to read a payload without the limits of a command.</summary>
    /// <exception cref="RdbFormatException">The payload is damaged.</exception>
    public static RdbValue Open(ReadOnlyMemory<byte> payload)
    {
        // Redis leaves the checksum at zero in an atomic migration of slots.
        var lacksChecksum = payload.Length >= Trailer && !payload.Span[^sizeof(ulong)..].ContainsAnyExcept((byte)0);
        if (!lacksChecksum && !IsIntact(payload.Span)) throw PayloadReader.Damaged();
        return Open(new PayloadReader(payload[..^Trailer]), payload.Span);
    }

    private static RdbValue Open(PayloadReader reader, ReadOnlySpan<byte> payload)
    {
        var version = BinaryPrimitives.ReadUInt16LittleEndian(payload[^Trailer..]);
        return new RdbValue(reader, RdbValue.ReadType(reader, reader.Byte(), version));
    }

    private static KeyValue Decode(PayloadReader reader, ReadOnlySpan<byte> payload, CommandContext at, WorkBudget work)
    {
        var value = Open(reader, payload);
        var members = value.Type == ObjectType.Bytes
            ? []
            : MemberBuffer.Sorted(
                value.Type == ObjectType.List
                    ? MemberBuffer.OfList(value.Members.Select(element => element.Value), at.Random)
                    : value.Members,
                MemberBuffer.ByName, work);
        if (reader.IsValueInvalid && reader.OmittedBytes == 0) throw PayloadReader.Damaged();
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

    private static bool IsIntact(ReadOnlySpan<byte> payload) => payload.Length >= Trailer
        && BinaryPrimitives.ReadUInt64LittleEndian(payload[^sizeof(ulong)..]) == Crc64.Append(0, payload[..^sizeof(ulong)]);
}
