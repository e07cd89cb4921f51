using KvStore.Core.Causality;

namespace KvStore.Data;

/// <summary>The stored metadata of one hint. The state that it refers to is stored separately.</summary>
/// <param name="Since">The time at which the hint was stored, in milliseconds since 1970 (UTC).</param>
/// <param name="Bytes">The size of the state.</param>
/// <param name="Counts">Whether the copy counted toward a write quorum.</param>
internal readonly record struct HintRecord(long Since, int Bytes, bool Counts)
{
    private const byte Format = 1;

    /// <summary>Encodes the format and <c>Counts</c> as one byte each, then the time and the size as varints.</summary>
    public byte[] ToBytes()
    {
        Span<byte> bytes = stackalloc byte[2 + 2 * ClockCodec.MaxVarint];
        bytes[0] = Format;
        bytes[1] = Counts ? (byte)1 : (byte)0;
        var length = 2 + ClockCodec.WriteVarint(bytes[2..], (ulong)Since);
        length += ClockCodec.WriteVarint(bytes[length..], (ulong)Bytes);
        return bytes[..length].ToArray();
    }

    /// <summary>Returns false if the bytes have another format or are truncated.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out HintRecord record)
    {
        record = default;
        if (bytes.Length < 2 || bytes[0] != Format || bytes[1] > 1)
            return false;
        var counts = bytes[1] == 1;
        bytes = bytes[2..];
        if (!ClockCodec.TryReadVarint(ref bytes, out var since) || !ClockCodec.TryReadVarint(ref bytes, out var size)
            || !bytes.IsEmpty || since > long.MaxValue || size > int.MaxValue)
            return false;
        record = new HintRecord((long)since, (int)size, counts);
        return true;
    }
}
