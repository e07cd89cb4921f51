using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// Holds the encoded messages of a link until they are sent, in a buffer that it reuses. Owned by the link's actor.
/// <para>Invariant: the buffer is overwritten only after all its messages were copied to a socket, or discarded.</para>
/// </summary>
internal sealed class MessageBodies
{
    private const int BufferBytes = 64 << 10;

    /// <summary>A larger message gets an array of its own.</summary>
    public const int MaxBuffered = BufferBytes / 2;

    private byte[] _buffer = [];
    private int _used;
    private bool _isShared;

    public ReadOnlyMemory<byte> Encode(IWireMessage message) => Add(WireCodec.EncodeTransient(message));

    public ReadOnlyMemory<byte> Add(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > MaxBuffered) return bytes.ToArray();
        if (bytes.Length > _buffer.Length - _used)
        {
            _buffer = new byte[BufferBytes];
            _used = 0;
            _isShared = false;
        }
        var body = _buffer.AsMemory(_used, bytes.Length);
        bytes.CopyTo(body.Span);
        _used += bytes.Length;
        return body;
    }

    /// <summary>Records that a batch was passed to a route that encodes it later, such as Akka.Remote.</summary>
    public void OnShared() => _isShared = true;

    /// <summary>Records that the link has no queued message and no pending effect.</summary>
    public void OnDrained()
    {
        if (!_isShared) _used = 0;
    }
}
