using KvStore.Core.Placement;

namespace KvStore.Node.Images;

/// <summary>A node's running image transfers, and its totals since it started. Thread-safe.</summary>
internal sealed class ImageTransfers
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<ulong, ImageTransfer> _running = [];
    private readonly long[] _received = new long[Enum.GetValues<ImageKind>().Length];
    private long _bytesSent;
    private long _bytesReceived;

    /// <summary>The bytes of all images, including those of failed transfers. A repeated chunk counts once.</summary>
    public long BytesSent => Interlocked.Read(ref _bytesSent);

    /// <inheritdoc cref="BytesSent"/>
    public long BytesReceived => Interlocked.Read(ref _bytesReceived);

    /// <summary>Returns the number of images that have arrived whole.</summary>
    public long ImagesReceived(ImageKind kind) => Interlocked.Read(ref _received[(int)kind]);

    /// <summary>Returns the running transfers.</summary>
    public IReadOnlyList<ImageTransfer> Snapshot()
    {
        lock (_gate) return [.. _running.Values];
    }

    public void Begin(ulong id, ImageTransfer transfer)
    {
        lock (_gate) _running.Add(id, transfer);
    }

    /// <summary>Records that a transfer has reached an offset.</summary>
    public void Advance(ulong id, long bytesDone, long length)
    {
        lock (_gate)
        {
            if (!_running.TryGetValue(id, out var transfer) || bytesDone < transfer.BytesDone) return;
            ref var total = ref transfer.Direction == ImageDirection.In ? ref _bytesReceived : ref _bytesSent;
            Interlocked.Add(ref total, bytesDone - transfer.BytesDone);
            _running[id] = transfer with { BytesDone = bytesDone, Length = length };
        }
    }

    public void CountReceived(ImageKind kind) => Interlocked.Increment(ref _received[(int)kind]);

    public void End(ulong id)
    {
        lock (_gate) _running.Remove(id);
    }
}
