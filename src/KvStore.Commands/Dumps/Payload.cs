using System.Buffers;
using System.Buffers.Binary;
using KvStore.Commands.Codecs;
using KvStore.Commands.Objects;
using KvStore.Core.Objects;
using KvStore.Core.Placement;

namespace KvStore.Commands.Dumps;

/// <summary>
/// The payload of DUMP and RESTORE: <c>type | value as in Redis's RDB files | version (2 bytes) | CRC (8 bytes)</c>. Only the
/// unpacked types are written.
/// </summary>
internal static class Payload
{
    /// <summary>The RDB version of Redis 5, which every later server reads.</summary>
    private const byte WrittenVersion = 9;

    /// <summary>The RDB version of Redis 7.4, the last that a node of cluster version 3 accepts.</summary>
    private const int LatestVersionAtV3 = 12;

    private const int Trailer = sizeof(ushort) + sizeof(ulong);

    public static ReadOnlyMemory<byte> Write(KeyValue current, CommandContext at)
    {
        var output = new ArrayBufferWriter<byte>();
        var kind = current.Type switch
        {
            ObjectType.List => RdbType.List,
            ObjectType.Set => RdbType.Set,
            ObjectType.Hash => RdbType.Hash,
            ObjectType.SortedSet => RdbType.SortedSet,
            _ => RdbType.String,
        };
        output.Write([(byte)kind]);
        if (kind == RdbType.String) WriteString(output, current.Bytes.Span);
        else WriteMembers(output, new ObjectDraft(current, current.Type, at));
        output.Write<byte>([WrittenVersion, 0]);
        var crc = CrcOf(output.WrittenSpan, at.Work);
        BinaryPrimitives.WriteUInt64LittleEndian(output.GetSpan(sizeof(ulong)), crc);
        output.Advance(sizeof(ulong));
        return output.WrittenMemory;
    }

    /// <exception cref="RefusedException">The payload is damaged, too large, or of an unsupported type.</exception>
    public static KeyValue Read(ReadOnlyMemory<byte> payload, CommandContext at)
    {
        var bytes = payload.Span;
        var work = at.Work ?? new WorkBudget();
        if (bytes.Length < Trailer
            || BinaryPrimitives.ReadUInt64LittleEndian(bytes[^sizeof(ulong)..]) != CrcOf(bytes[..^sizeof(ulong)], work))
            throw new RefusedException("DUMP payload version or checksum are wrong");
        try
        {
            return Decode(
                new PayloadReader(payload[..^Trailer], work), BinaryPrimitives.ReadUInt16LittleEndian(bytes[^Trailer..]), at,
                work);
        }
        catch (RdbFormatException)
        {
            throw new RefusedException("Bad data format");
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
        // The outcome must not depend on whether the key's primary was upgraded already.
        if (at.Level < ClusterVersion.V4 && !IsKnownAtV3(type, version)) throw new RefusedException(CommandErrors.NotYet);
        if (value.Type == ObjectType.Bytes) return KeyValue.Value(value.Bytes);
        return members.Count > 0 && !members.Zip(members.Skip(1), MemberBuffer.ByName).Contains(0)
            ? KeyValue.Of(Members.OfSorted(value.Type, members))
            : throw PayloadReader.Damaged();
    }

    private static bool IsKnownAtV3(RdbType type, int version) =>
        version <= LatestVersionAtV3
        && type is <= RdbType.SetListPack and not (RdbType.SortedSetWithTextScores or RdbType.HashZipMap or RdbType.ListZipList);

    private static void WriteMembers(ArrayBufferWriter<byte> output, ObjectDraft draft)
    {
        if (draft.Bytes > CommandLimits.MaxAtomicBytes) throw new RefusedException(MemberBuffer.TooMany);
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

    private static ulong CrcOf(ReadOnlySpan<byte> bytes, WorkBudget? work)
    {
        work?.Spend(bytes.Length / 4);
        return Crc64.Append(0, bytes);
    }
}
