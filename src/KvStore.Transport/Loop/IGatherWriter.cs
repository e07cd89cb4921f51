namespace KvStore.Transport.Loop;

/// <summary>A connection that sends several buffers with one system call. Disposing of it closes it.</summary>
internal interface IGatherWriter : IDisposable
{
    /// <summary>Sends the buffers in order. The list belongs to the writer until it completes, and is then empty.</summary>
    ValueTask WriteAsync(List<ArraySegment<byte>> buffers, CancellationToken cancelled);
}
