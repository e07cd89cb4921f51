namespace KvStore.Storage.Vfs;

/// <summary>
/// A file open for writing, used by one thread at a time. It is unbuffered: data passed to <see cref="Append"/> survives a
/// process crash, and after <see cref="Sync"/> also a machine crash. Disposing closes the file without syncing it.
/// </summary>
internal interface IWritableFile : IDisposable
{
    string Path { get; }

    /// <summary>The offset of the next <see cref="Append"/>.</summary>
    long Position { get; }

    /// <summary>Writes all bytes at <see cref="Position"/> and moves it. A failure may leave a part of them in the file; the
    /// position then stays where it was.</summary>
    void Append(ReadOnlySpan<byte> bytes);

    /// <summary>Writes all bytes at an offset; <see cref="Position"/> stays.</summary>
    void WriteAt(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>
    /// Makes all bytes written so far durable. After a failure their state is unknown: never retry.
    /// </summary>
    void Sync();

    /// <summary>Truncates the file to a length, or extends it with zeros.</summary>
    void SetLength(long length);

    /// <summary>
    /// Preallocates space up to a length, extending the file with zeros. A later write below it cannot run out of space.
    /// </summary>
    void Allocate(long length);

    /// <summary>Like <see cref="WriteAt"/>, for a file that grows in order and is synced only at its end.</summary>
    internal void AppendAt(long offset, ReadOnlySpan<byte> bytes) => WriteAt(offset, bytes);
}
