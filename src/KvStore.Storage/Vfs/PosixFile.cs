using System.Runtime.InteropServices;

namespace KvStore.Storage.Vfs;

/// <summary>
/// One descriptor, for writing or reading. Closing while another thread is inside a call is the caller's error: the engine
/// closes a file only when nothing holds it any more. A file that was dropped without closing is closed by the finalizer.
/// </summary>
internal sealed class PosixFile : IWritableFile, IRandomAccessFile
{
    /// <summary>
    /// The descriptor; -1 until it is open. The finalizer also runs after a failed open, and must not close descriptor 0.
    /// </summary>
    private readonly int _descriptor = -1;
    private int _closed;
    private bool _lacksCachedReads;
    private Writeback _writeback;

    internal PosixFile(string path, int flags)
    {
        Path = path;
        _descriptor = OpenDescriptor(path, flags | PosixCalls.CloseOnExec);
    }

    ~PosixFile() => CloseOnce();

    public string Path { get; }

    public long Position { get; private set; }

    public long Length
    {
        get
        {
            long end = PosixCalls.Seek(_descriptor, 0, from: 2);
            return end >= 0 ? end : throw Failed("lseek");
        }
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        AppendAt(Position, bytes);
        Position += bytes.Length;
    }

    public void AppendAt(long offset, ReadOnlySpan<byte> bytes)
    {
        WriteAt(offset, bytes);
        var due = _writeback.Advance(offset + bytes.Length);

        // The result does not matter: the call promises nothing, and leaves a failed write for the sync to report.
        if (due.Length > 0)
            _ = PosixCalls.SyncRange(_descriptor, due.Offset, due.Length, PosixCalls.StartWriteback);
    }

    public unsafe void WriteAt(long offset, ReadOnlySpan<byte> bytes)
    {
        fixed (byte* start = bytes)
        {
            int done = 0;
            while (done < bytes.Length)
            {
                nint written = PosixCalls.Write(_descriptor, start + done, bytes.Length - done, offset + done);
                if (written > 0)
                    done += (int)written;
                else if (written == 0 || Marshal.GetLastPInvokeError() != PosixCalls.Interrupted)
                    throw Failed("pwrite");
            }
        }
    }

    public unsafe int Read(long offset, Span<byte> destination)
    {
        fixed (byte* start = destination)
        {
            int done = 0;
            while (done < destination.Length)
            {
                nint read = PosixCalls.Read(_descriptor, start + done, destination.Length - done, offset + done);
                if (read == 0)
                    break;
                if (read > 0)
                    done += (int)read;
                else if (Marshal.GetLastPInvokeError() != PosixCalls.Interrupted)
                    throw Failed("pread");
            }

            return done;
        }
    }

    /// <summary>Fills the span from the page cache. Returns false if that needs the disk, fails or is not supported.</summary>
    public unsafe bool TryReadCached(long offset, Span<byte> destination)
    {
        fixed (byte* start = destination)
        {
            nint* vector = stackalloc nint[] { (nint)start, destination.Length };
            try
            {
                return !_lacksCachedReads
                    && PosixCalls.ReadVectors(_descriptor, vector, 1, offset, PosixCalls.NoWait) == destination.Length;
            }
            catch (EntryPointNotFoundException)
            {
                _lacksCachedReads = true;
                return false;
            }
        }
    }

    /// <summary>Starts to read a range into the page cache. It waits only if the disk's queue is full.</summary>
    public void Prefetch(long offset, int length) =>
        _ = PosixCalls.Advise(_descriptor, offset, length, PosixCalls.AdviseWillNeed);

    public void Sync()
    {
        while (PosixCalls.SyncData(_descriptor) != 0)
        {
            if (Marshal.GetLastPInvokeError() != PosixCalls.Interrupted)
                throw Failed("fdatasync");
        }
    }

    public void SetLength(long length)
    {
        if (PosixCalls.Truncate(_descriptor, length) != 0)
            throw Failed("ftruncate");
    }

    public void Allocate(long length)
    {
        int error;
        do
            error = PosixCalls.Allocate(_descriptor, 0, length);
        while (error == PosixCalls.Interrupted);
        if (error != 0)
            throw FileErrors.ToException("posix_fallocate", Path, error);
    }

    public void AdviseSequential(bool sequential) => _ = PosixCalls.Advise(
        _descriptor, 0, 0, sequential ? PosixCalls.AdviseSequential : PosixCalls.AdviseNormal);

    public void Dispose()
    {
        CloseOnce();
        GC.SuppressFinalize(this);
    }

    internal static int OpenDescriptor(string path, int flags)
    {
        const uint ownerOnly = 0b110_000_000;
        while (true)
        {
            int descriptor = PosixCalls.Open(path, flags, ownerOnly);
            if (descriptor >= 0)
                return descriptor;
            if (Marshal.GetLastPInvokeError() != PosixCalls.Interrupted)
                throw FileErrors.LastError("open", path);
        }
    }

    private StorageIOException Failed(string operation) => FileErrors.LastError(operation, Path);

    private void CloseOnce()
    {
        if (Interlocked.Exchange(ref _closed, 1) == 0 && _descriptor >= 0)
            _ = PosixCalls.Close(_descriptor);
    }
}
