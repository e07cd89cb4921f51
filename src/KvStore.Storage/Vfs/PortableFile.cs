using Microsoft.Win32.SafeHandles;

namespace KvStore.Storage.Vfs;

/// <summary>A file that is read and written through .NET. One thread at a time writes, and any number read.</summary>
/// <param name="path">The name with which it was opened.</param>
/// <param name="handle">Closed with this object.</param>
/// <param name="sync">The system's own sync call, because that of .NET hides failures.</param>
internal sealed class PortableFile(string path, SafeFileHandle handle, Action<SafeFileHandle, string, string> sync)
    : IWritableFile, IRandomAccessFile
{
    private static readonly byte[] Zeros = new byte[256 << 10];

    public string Path => path;

    public long Position { get; private set; }

    public long Length => FileErrors.Wrapped("lseek", path, () => RandomAccess.GetLength(handle));

    public void Append(ReadOnlySpan<byte> bytes)
    {
        WriteAt(Position, bytes);
        Position += bytes.Length;
    }

    public void WriteAt(long offset, ReadOnlySpan<byte> bytes)
    {
        try
        {
            RandomAccess.Write(handle, bytes, offset);
        }
        catch (Exception e) when (IsRefusal(e))
        {
            throw FileErrors.FromFramework("pwrite", path, e);
        }
    }

    public int Read(long offset, Span<byte> destination)
    {
        try
        {
            int done = 0;
            while (done < destination.Length && RandomAccess.Read(handle, destination[done..], offset + done) is > 0 and int read)
                done += read;
            return done;
        }
        catch (Exception e) when (IsRefusal(e))
        {
            throw FileErrors.FromFramework("pread", path, e);
        }
    }

    public void Sync() => sync(handle, "fdatasync", path);

    public void SetLength(long length)
    {
        try
        {
            RandomAccess.SetLength(handle, length);
        }
        catch (Exception e) when (IsRefusal(e))
        {
            throw FileErrors.FromFramework("ftruncate", path, e);
        }
    }

    public void Allocate(long length)
    {
        try
        {
            // Windows reserves the space when a file is extended. Other systems leave a hole.
            if (OperatingSystem.IsWindows() && length > Length)
                RandomAccess.SetLength(handle, length);
            for (long end = Length; end < length; end += Zeros.Length)
                RandomAccess.Write(handle, Zeros.AsSpan(0, (int)Math.Min(Zeros.Length, length - end)), end);
        }
        catch (Exception e) when (IsRefusal(e))
        {
            throw FileErrors.FromFramework("posix_fallocate", path, e);
        }
    }

    public void AdviseSequential(bool sequential)
    {
        // Windows and macOS detect sequential reads themselves.
    }

    public void Dispose() => handle.Dispose();

    /// <summary>.NET reports a file that is too large as an argument out of range.</summary>
    private static bool IsRefusal(Exception e) => e is IOException or UnauthorizedAccessException or ArgumentOutOfRangeException;
}
