using System.Collections.Concurrent;

namespace KvStore.Testing;

/// <summary>Pauses or breaks all connections of one actor system. Thread-safe.</summary>
internal sealed class NetworkGate
{
    private readonly ConcurrentDictionary<Stream, bool> _streams = [];
    private TaskCompletionSource? _closed;
    private volatile bool _isBroken;

    public bool IsOpen => Volatile.Read(ref _closed) is null;

    public void Close() =>
        Interlocked.CompareExchange(ref _closed, new(TaskCreationOptions.RunContinuationsAsynchronously), null);

    public void Open() => Interlocked.Exchange(ref _closed, null)?.SetResult();

    /// <summary>Closes every connection, now and later.</summary>
    public void Break()
    {
        _isBroken = true;
        foreach (var stream in _streams.Keys) stream.Dispose();
        Open();
    }

    public Stream Wrap(Stream stream)
    {
        _streams[stream] = true;
        return new GatedStream(this, stream);
    }

    private async ValueTask Pass(CancellationToken cancelled)
    {
        if (Volatile.Read(ref _closed) is { } closed) await closed.Task.WaitAsync(cancelled).ConfigureAwait(false);
        if (_isBroken) throw new IOException("The node has been stopped.");
    }

    /// <summary>The transport uses only the asynchronous methods.</summary>
    private sealed class GatedStream(NetworkGate gate, Stream inner) : Stream
    {
        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var count = await inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            await gate.Pass(cancellationToken).ConfigureAwait(false);
            return count;
        }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await gate.Pass(cancellationToken).ConfigureAwait(false);
            await inner.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
        }

        public override void Flush() => inner.Flush();

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            gate._streams.TryRemove(inner, out _);
            inner.Dispose();
            base.Dispose(disposing);
        }
    }
}
