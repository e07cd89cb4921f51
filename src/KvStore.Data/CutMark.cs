using System.Buffers.Binary;
using KvStore.Storage;

namespace KvStore.Data;

/// <summary>The record that gives the following writes of a commit log their stamp.</summary>
/// <param name="Stamp">Higher than that of the log's previous mark.</param>
/// <param name="Time">The node's time, which is the cluster's while its own clock is far off.</param>
internal readonly record struct CutMark(long Stamp, DateTimeOffset Time)
{
    private const int Size = 2 * sizeof(long);

    public static CutMark? LastOf(LsmStore store) => Read(store.Get(DataKeys.Mark));

    /// <summary>Returns null if the bytes are not a mark.</summary>
    public static CutMark? Read(ReadOnlySpan<byte> bytes) =>
        bytes.Length == Size && TimeOf(BinaryPrimitives.ReadInt64BigEndian(bytes[sizeof(long)..])) is { } time
            ? new CutMark(BinaryPrimitives.ReadInt64BigEndian(bytes), time)
            : null;

    /// <summary>Converts milliseconds since 1970. Returns null for a number that is no such time.</summary>
    public static DateTimeOffset? TimeOf(long? milliseconds) =>
        milliseconds is { } value and >= 0 && value <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(value)
            : null;

    public byte[] ToBytes()
    {
        var bytes = new byte[Size];
        BinaryPrimitives.WriteInt64BigEndian(bytes, Stamp);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(sizeof(long)), Math.Max(0, Time.ToUnixTimeMilliseconds()));
        return bytes;
    }
}
