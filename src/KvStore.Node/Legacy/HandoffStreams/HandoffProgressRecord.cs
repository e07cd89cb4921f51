using KvStore.Core.Causality;
using KvStore.Core.HandoffStreams;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Node.HandoffStreams;

/// <summary>
/// The progress of a stream, as stored on its receiver's disk: <c>format (1 byte) | complete (1 byte) | the source's seen vector
/// | state key of the last name, or nothing</c>. A record that cannot be read or decoded is treated as absent, and the stream
/// starts from the beginning.
/// </summary>
internal static class HandoffProgressRecord
{
    private const byte Format = 1;
    private const int Header = 2;

    public static byte[] BytesOf(HandoffId handoff, HandoffProgress progress)
    {
        var seen = progress.Seen ?? VersionVector.Empty;
        var last = progress.After is { } after ? DataKeys.State(handoff.Partition, after) : [];
        var bytes = new byte[Header + ClockCodec.MaxSize(seen) + last.Length];
        (bytes[0], bytes[1]) = (Format, progress.IsComplete ? (byte)1 : (byte)0);
        var length = Header + ClockCodec.Write(bytes.AsSpan(Header), seen);
        last.CopyTo(bytes, length);
        return bytes[..(length + last.Length)];
    }

    public static HandoffProgress Load(LsmStore store, HandoffId handoff)
    {
        try
        {
            var bytes = store.Get(DataKeys.Handoff(handoff));
            return bytes is { Length: > Header } && bytes[0] == Format ? Read(bytes) : default;
        }
        catch (StorageException failure) when (failure is CorruptionException or StorageIOException)
        {
            // The healer drops the block. Receiving a key twice is harmless, whereas a failure here would stop the node.
            return default;
        }
    }

    private static HandoffProgress Read(ReadOnlySpan<byte> bytes)
    {
        var isComplete = bytes[1] == 1;
        var rest = bytes[Header..];
        if (!ClockCodec.TryReadVector(ref rest, out var seen)) return default;
        if (rest.IsEmpty) return new HandoffProgress(null, isComplete, seen);
        return DataKeys.TryReadState(rest, out _, out var name) ? new HandoffProgress(name, isComplete, seen) : default;
    }
}
