using System.IO.Pipelines;

namespace KvStore.Redis.Server.Sockets;

/// <summary>
/// The output of a connection as Kestrel's HTTP layer expects it: a failed flush closes the connection and does not throw, which
/// Kestrel would log as an error of the application. One writer at a time.
/// </summary>
internal sealed class HttpOutput(PipeWriter socket, Func<Task> close) : PipeWriter
{
    public override bool CanGetUnflushedBytes => socket.CanGetUnflushedBytes;

    public override long UnflushedBytes => socket.UnflushedBytes;

    public override Span<byte> GetSpan(int sizeHint = 0) => socket.GetSpan(sizeHint);

    public override Memory<byte> GetMemory(int sizeHint = 0) => socket.GetMemory(sizeHint);

    public override void Advance(int bytes) => socket.Advance(bytes);

    public override void CancelPendingFlush() => socket.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => socket.Complete(exception);

    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            return await socket.FlushAsync(cancellationToken);
        }
        catch (Exception broken) when (broken is IOException or ObjectDisposedException)
        {
            await close();
            return new FlushResult(isCanceled: false, isCompleted: true);
        }
    }
}
