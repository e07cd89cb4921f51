using System.Runtime.InteropServices;

namespace KvStore.Storage.Vfs;

/// <summary>Linux's files, through direct C library calls (<see cref="PosixCalls"/> explains why). Stateless.</summary>
internal sealed class LinuxFiles : INativeFiles
{
    public IWritableFile Create(string path) => new PosixFile(path, PosixCalls.ReadWrite | PosixCalls.CreateNew);

    public IWritableFile OpenWrite(string path) => new PosixFile(path, PosixCalls.ReadWrite);

    public IRandomAccessFile OpenRead(string path) => new PosixFile(path, PosixCalls.ReadOnly);

    public void Delete(string path)
    {
        if (PosixCalls.Unlink(path) != 0)
            throw FileErrors.LastError("unlink", path);
    }

    public void Rename(string from, string to)
    {
        if (PosixCalls.Rename(from, to) != 0)
            throw FileErrors.LastError("rename", from);
    }

    public void Link(string existing, string to)
    {
        if (PosixCalls.Link(existing, to) != 0)
            throw FileErrors.LastError("link", existing);
    }

    public void SyncDirectory(string directory)
    {
        int descriptor = PosixFile.OpenDescriptor(directory, PosixCalls.ReadOnly | PosixCalls.CloseOnExec);
        try
        {
            while (PosixCalls.SyncAll(descriptor) != 0)
            {
                if (Marshal.GetLastPInvokeError() != PosixCalls.Interrupted)
                    throw FileErrors.LastError("fsync", directory);
            }
        }
        finally
        {
            _ = PosixCalls.Close(descriptor);
        }
    }

    public IDisposable Lock(string path, bool isShared) => isShared
        ? TakeLock(path, PosixCalls.ReadOnly, PosixCalls.LockSharedNoWait)
        : TakeLock(path, PosixCalls.ReadWrite | PosixCalls.CreateIfAbsent, PosixCalls.LockExclusiveNoWait);

    public bool ReportsFailedSync() =>
        PosixCalls.SyncData(-1) == -1 && Marshal.GetLastPInvokeError() == PosixCalls.BadDescriptor
        && PosixCalls.SyncAll(-1) == -1 && Marshal.GetLastPInvokeError() == PosixCalls.BadDescriptor;

    private static HeldLock TakeLock(string path, int flags, int operation)
    {
        int descriptor = PosixFile.OpenDescriptor(path, flags | PosixCalls.CloseOnExec);
        if (PosixCalls.Lock(descriptor, operation) == 0)
            return new HeldLock(descriptor);

        int errno = Marshal.GetLastPInvokeError();
        _ = PosixCalls.Close(descriptor);
        throw errno == PosixCalls.WouldBlock
            ? new StoreLockedException(path)
            : FileErrors.ToException("flock", path, errno);
    }

    private sealed class HeldLock(int descriptor) : IDisposable
    {
        private int _closed;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _closed, 1) != 0)
                return;

            // Closing alone would leave the lock with a child process that was forked and has not called exec yet.
            _ = PosixCalls.Lock(descriptor, PosixCalls.Unlock);
            _ = PosixCalls.Close(descriptor);
        }
    }
}
