using System.Buffers.Binary;

namespace KvStore.Transport;

/// <summary>
/// The frames waiting to be sent on one connection. Frames added while a batch is being sent form the next batch.
/// <para>Threading: any thread may call <see cref="Add"/> and <see cref="End"/>; only the single active sender calls
/// <see cref="Take"/>. A caller that is told to send must continue until <see cref="Take"/> returns nothing.</para>
/// <para>Invariants:
/// 1. Frames are sent in the order in which they were added.
/// 2. A rejected frame leaves nothing in the queue.
/// 3. Frames added before the end are sent.</para>
/// </summary>
internal sealed class SendQueue(int highWaterMark)
{
    private const int LeastBuffer = 4 << 10, UsualBuffer = 1 << 20;

    private readonly Lock _gate = new();
    private byte[] _waiting = [], _leaving = [];
    private int _bytes;
    private bool _isSending, _isEnding;

    public bool IsEnding => Volatile.Read(ref _isEnding);

    /// <summary>The number of queued bytes above which frames are rejected.</summary>
    public int HighWaterMark { get; set; } = highWaterMark;

    /// <summary>The size of the largest buffer that is kept for later frames.</summary>
    public int KeptBytes { get; set; } = UsualBuffer;

    /// <summary>Queues a frame. Returns false if the queue is full or closed.</summary>
    /// <param name="payload">The bytes to copy into the queue.</param>
    /// <param name="hasToSend">Whether the caller must start a sender.</param>
    public bool Add(ReadOnlySpan<byte> payload, out bool hasToSend)
    {
        lock (_gate)
        {
            hasToSend = false;
            if (_isEnding || _bytes > HighWaterMark) return false;
            var length = FrameReader.PrefixBytes + payload.Length;
            if (_waiting.Length - _bytes < length)
                Array.Resize(ref _waiting, Math.Max(Math.Max(_waiting.Length * 2, LeastBuffer), _bytes + length));
            var frame = _waiting.AsSpan(_bytes, length);
            BinaryPrimitives.WriteInt32LittleEndian(frame, payload.Length);
            payload.CopyTo(frame[FrameReader.PrefixBytes..]);
            _bytes += length;
            hasToSend = !_isSending;
            return _isSending = true;
        }
    }

    /// <summary>Stops accepting frames. Returns true if the caller must start a sender, which then observes the end.</summary>
    public bool End()
    {
        lock (_gate)
        {
            if (_isEnding) return false;
            _isEnding = true;
            var hasToSend = !_isSending;
            _isSending = true;
            return hasToSend;
        }
    }

    /// <summary>Returns all queued bytes. The buffer belongs to the sender until its next call.</summary>
    /// <param name="isLast">Whether the queue is empty and closed, so that no other sender will run.</param>
    public ReadOnlyMemory<byte> Take(out bool isLast)
    {
        lock (_gate)
        {
            if (_leaving.Length > KeptBytes) _leaving = []; // Release the large buffer after a burst.
            isLast = _isEnding && _bytes == 0;
            if (_bytes == 0)
            {
                _isSending = isLast;
                return default;
            }
            var taken = _bytes;
            (_waiting, _leaving) = (_leaving, _waiting);
            _bytes = 0;
            return _leaving.AsMemory(0, taken);
        }
    }
}
