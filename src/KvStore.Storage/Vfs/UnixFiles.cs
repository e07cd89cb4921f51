using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace KvStore.Storage.Vfs;

/// <summary>
/// The files of macOS. It also runs on Linux, where only two constants and the sync call differ. Stateless.
/// <para>Invariant: no call has variadic arguments, which .NET cannot pass on Apple's processors.</para>
/// </summary>
internal sealed partial class UnixFiles : INativeFiles
{
    private const int MacFullSync = 51, MacNotSupported = 45, Invalid = 22, NoSuchControl = 25;

    private static readonly int CloseOnExec = OperatingSystem.IsMacOS() ? 0x1000000 : PosixCalls.CloseOnExec;
    private static readonly int WouldBlock = OperatingSystem.IsMacOS() ? 35 : PosixCalls.WouldBlock;

    public IWritableFile Create(string path)
    {
        CreateEmpty(path);
        try
        {
            return OpenWrite(path);
        }
        catch (StorageIOException)
        {
            _ = PosixCalls.Unlink(path);
            throw;
        }
    }

    public IWritableFile OpenWrite(string path) => new PortableFile(path, Open(path, PosixCalls.ReadWrite), Sync);

    public IRandomAccessFile OpenRead(string path) => new PortableFile(path, Open(path, PosixCalls.ReadOnly), Sync);

    public void Delete(string path) => Call("unlink", path, () => PosixCalls.Unlink(path));

    public void Rename(string from, string to) => Call("rename", from, () => PosixCalls.Rename(from, to));

    public void Link(string existing, string to) => Call("link", existing, () => PosixCalls.Link(existing, to));

    public void SyncDirectory(string directory)
    {
        using SafeFileHandle handle = Open(directory, PosixCalls.ReadOnly);
        Sync(handle, "fsync", directory);
    }

    public IDisposable Lock(string path, bool isShared)
    {
        try
        {
            if (!isShared && !File.Exists(path))
                CreateEmpty(path);
        }
        catch (StorageIOException) when (File.Exists(path))
        {
            // Another process has just created it, and the lock decides.
        }

        SafeFileHandle handle = Open(path, isShared ? PosixCalls.ReadOnly : PosixCalls.ReadWrite);
        if (LockFile(handle, isShared ? PosixCalls.LockSharedNoWait : PosixCalls.LockExclusiveNoWait) == 0)
            return new FileLock(handle, () => _ = LockFile(handle, PosixCalls.Unlock));
        int errno = Marshal.GetLastPInvokeError();
        handle.Dispose();
        throw errno == WouldBlock ? new StoreLockedException(path) : FileErrors.ToException("flock", path, errno);
    }

    public bool ReportsFailedSync()
    {
        using var invalid = new SafeFileHandle(-1, ownsHandle: false);
        return FullSync(invalid) == -1 && Marshal.GetLastPInvokeError() == PosixCalls.BadDescriptor;
    }

    private static void Sync(SafeFileHandle handle, string operation, string path) =>
        Call(operation, path, () => FullSync(handle));

    /// <summary>
    /// On macOS, fsync leaves the data in the drive's cache. It is used only on a file system without F_FULLFSYNC, and never
    /// after an I/O error, which it could hide.
    /// </summary>
    private static int FullSync(SafeFileHandle handle)
    {
        if (!OperatingSystem.IsMacOS())
            return SyncFile(handle);
        int result = Control(handle, MacFullSync);
        bool isMissing = result == -1 && Marshal.GetLastPInvokeError() is MacNotSupported or Invalid or NoSuchControl;
        return isMissing ? SyncFile(handle) : result;
    }

    /// <summary>Uses .NET, because the mode is a variadic argument of open.</summary>
    private static void CreateEmpty(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        FileErrors.Wrapped("open", path, () => new FileStream(path, options)).Dispose();
    }

    /// <summary>Avoids .NET, which locks each file that it opens, and refuses directories.</summary>
    private static SafeFileHandle Open(string path, int flags) =>
        new(Call("open", path, () => OpenExisting(path, flags | CloseOnExec)), ownsHandle: true);

    private static int Call(string operation, string path, Func<int> call)
    {
        while (true)
        {
            int result = call();
            if (result != -1)
                return result;
            if (Marshal.GetLastPInvokeError() != PosixCalls.Interrupted)
                throw FileErrors.LastError(operation, path);
        }
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int OpenExisting(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, int command);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int SyncFile(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int LockFile(SafeFileHandle file, int operation);
}
