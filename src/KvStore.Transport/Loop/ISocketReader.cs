namespace KvStore.Transport.Loop;

/// <summary>Reads a socket without a task. One reader at a time. Disposing of it closes the socket.</summary>
internal interface ISocketReader : IDisposable
{
    /// <summary>Returns the number of bytes read, which is 0 at the end of the stream, or null if none has arrived.</summary>
    /// <exception cref="IOException">The connection has failed.</exception>
    int? TryRead(Span<byte> buffer);

    /// <summary>Runs the reader once, on the loop, if anything has happened since the last <see cref="TryRead"/>.</summary>
    void WhenReadable(IThreadPoolWorkItem reader);

    /// <summary>Ends the present or the next wait of <see cref="WhenReadable"/>. Thread-safe.</summary>
    void WakeReader();
}
