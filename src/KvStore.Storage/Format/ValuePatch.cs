using System.Buffers.Binary;
using KvStore.Storage.Iterators;

namespace KvStore.Storage.Format;

/// <summary>
/// The value of a <see cref="ValueKind.Patch"/>: the number of bytes to keep (u32), and the head that precedes them. They are the
/// last bytes of the key's latest put, its <em>base</em>, so a read needs only the newest patch. A key without a base that long
/// is absent.
/// </summary>
internal static class ValuePatch
{
    public static byte[] Encode(ReadOnlySpan<byte> head, int keptBytes)
    {
        byte[] patch = [0, 0, 0, 0, .. head];
        BinaryPrimitives.WriteInt32LittleEndian(patch, keptBytes);
        return patch;
    }

    public static ReadOnlySpan<byte> HeadOf(ReadOnlySpan<byte> patch) => patch[Math.Min(patch.Length, sizeof(int))..];

    /// <summary>Returns the bytes of a base that a patch keeps. Returns false if it has too few.</summary>
    public static bool TryKeep(scoped ReadOnlySpan<byte> patch, ReadOnlySpan<byte> value, out ReadOnlySpan<byte> kept)
    {
        bool fits = BinaryPrimitives.TryReadUInt32LittleEndian(patch, out uint length) && length <= value.Length;
        kept = fits ? value[^(int)length..] : default;
        return fits;
    }

    /// <summary>Passes the value of a put to a sink, with the newer patch that the read has found, if any.</summary>
    public static LookupState Deliver<TSink>(byte[]? patch, ReadOnlySpan<byte> value, ref TSink sink)
        where TSink : struct, IValueSink, allows ref struct
    {
        if (patch is null)
            sink.Accept(value);
        else if (TryKeep(patch, value, out ReadOnlySpan<byte> kept))
            sink.Accept(HeadOf(patch), kept);
        else
            return LookupState.Deleted;
        return LookupState.Found;
    }
}
