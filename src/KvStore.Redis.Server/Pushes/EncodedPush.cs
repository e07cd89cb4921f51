using System.Buffers;

namespace KvStore.Redis.Server.Pushes;

/// <summary>
/// An out-of-band message for any number of connections. It is encoded at most once for each protocol version. Thread-safe.
/// </summary>
/// <param name="content">Normally a <see cref="RespReply.Push"/>.</param>
internal sealed class EncodedPush(RespReply content)
{
    private ArrayBufferWriter<byte>? _resp2, _resp3;
    private int _holders;

    /// <summary>The approximate size in bytes.</summary>
    public long Size { get; } = content.Size;

    /// <summary>Creates a push of these items, which RESP2 writes as an array.</summary>
    public static EncodedPush Of(params IReadOnlyList<RespReply> items) => new(new RespReply.Push(items));

    /// <summary>A race only encodes the message twice.</summary>
    public ReadOnlyMemory<byte> In(RespVersion version)
    {
        ref var encoded = ref version == RespVersion.Resp3 ? ref _resp3 : ref _resp2;
        if (Volatile.Read(ref encoded) is { } known) return known.WrittenMemory;
        var buffer = new ArrayBufferWriter<byte>((int)Size);
        RespWriter.Write(buffer, content, version);
        Volatile.Write(ref encoded, buffer);
        return buffer.WrittenMemory;
    }

    /// <summary>Adds a connection that holds the message. Returns the bytes to charge, which only the first one does.</summary>
    public long Hold() => Interlocked.Increment(ref _holders) == 1 ? Footprint : 0;

    /// <summary>Returns the bytes to release, which only the last holder does.</summary>
    public long Release() => Interlocked.Decrement(ref _holders) == 0 ? Footprint : 0;

    /// <summary>The content and its encoding.</summary>
    private long Footprint => 2 * Size;
}
