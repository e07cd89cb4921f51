namespace Petabridge.Cmd.Host;

/// <summary>
/// The bounded queue of frames to write to one client. Owner: its <see cref="ConnectionActor"/>.
/// <para>Invariant: at most one write is in progress, and its bytes count against the bound until it completes.</para>
/// </summary>
internal sealed class FrameQueue(long maxBytes)
{
    private readonly Queue<byte[]> _waiting = [];
    private long _bytes;
    private int _inFlight;

    public bool IsEmpty => _bytes == 0;

    /// <summary>Queues a frame. Returns false and drops the frame if the client has left too much unread.</summary>
    public bool TryAdd(byte[] frame)
    {
        if (_bytes > 0 && _bytes + frame.Length > maxBytes) return false;
        _waiting.Enqueue(frame);
        _bytes += frame.Length;
        return true;
    }

    /// <summary>Returns the next frame to write, or null if a write is in progress or the queue is empty.</summary>
    public byte[]? Next()
    {
        if (_inFlight > 0 || !_waiting.TryDequeue(out var frame)) return null;
        _inFlight = frame.Length;
        return frame;
    }

    public void OnWritten()
    {
        _bytes -= _inFlight;
        _inFlight = 0;
    }
}
