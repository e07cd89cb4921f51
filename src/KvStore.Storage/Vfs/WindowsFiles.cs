using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace KvStore.Storage.Vfs;

/// <summary>
/// The files of Windows. Stateless.
/// <para>Invariant: every handle shares all access, so an open file can be read, linked, renamed and deleted. It cannot be
/// replaced.</para>
/// <para>The system decides this, so it is not asserted. <c>FileSystemSpec</c> checks it on Windows.</para>
/// </summary>
internal sealed class WindowsFiles : INativeFiles
{
    /// <summary>A lock also blocks reads and writes, so it covers one byte that no file reaches.</summary>
    private const long LockedByte = 1L << 62;

    private const int LongestPauseMilliseconds = 1024;

    public IWritableFile Create(string path) =>
        new PortableFile(path, Open(path, WindowsCalls.Read | WindowsCalls.Write, WindowsCalls.CreateNew), Sync);

    public IWritableFile OpenWrite(string path) =>
        new PortableFile(path, Open(path, WindowsCalls.Read | WindowsCalls.Write), Sync);

    public IRandomAccessFile OpenRead(string path) => new PortableFile(path, Open(path, WindowsCalls.Read), Sync);

    public void Delete(string path) => Call("unlink", path, () => WindowsCalls.Delete(Extended(path)));

    public void Rename(string from, string to) => Call(
        "rename", from,
        () => WindowsCalls.Move(Extended(from), Extended(to), WindowsCalls.ReplaceExisting | WindowsCalls.WriteThrough));

    public void Link(string existing, string to) =>
        Call("link", existing, () => WindowsCalls.Link(Extended(to), Extended(existing), 0));

    public void SyncDirectory(string directory)
    {
        // A flush needs some right to write, and this is the only one that a user has in the root of the system drive.
        using SafeFileHandle handle =
            Open(AsFolder(directory), WindowsCalls.AddSubdirectory, flags: WindowsCalls.BackupSemantics);
        // Some network shares cannot flush a directory.
        if (!WindowsCalls.Sync(handle)
            && Marshal.GetLastPInvokeError() is not (WindowsCalls.InvalidFunction or WindowsCalls.NotSupported))
            throw FileErrors.LastError("fsync", directory);
    }

    public IDisposable Lock(string path, bool isShared)
    {
        SafeFileHandle handle = isShared
            ? Open(path, WindowsCalls.Read)
            : Open(path, WindowsCalls.Read | WindowsCalls.Write, WindowsCalls.OpenAlways);
        var place = new WindowsCalls.Place { Offset = LockedByte };
        if (WindowsCalls.Lock(handle, WindowsCalls.FailImmediately | (isShared ? 0 : WindowsCalls.Exclusive), 0, 1, 0, ref place))
            return new FileLock(handle, () => _ = WindowsCalls.Unlock(handle, 0, 1, 0, ref place));
        int error = Marshal.GetLastPInvokeError();
        handle.Dispose();
        throw error == WindowsCalls.LockViolation
            ? new StoreLockedException(path)
            : FileErrors.ToException("flock", path, error);
    }

    /// <summary>Unlike <see cref="DriveInfo"/>, this call also knows shares, and volumes that are mounted in a folder.</summary>
    public long FreeBytes(string directory) => WindowsCalls.GetFreeSpace(Extended(AsFolder(directory)), out long free, 0, 0)
        ? free
        : throw FileErrors.LastError("statvfs", directory);

    public bool ReportsFailedSync()
    {
        using var invalid = new SafeFileHandle(0, ownsHandle: false);
        return !WindowsCalls.Sync(invalid) && Marshal.GetLastPInvokeError() == WindowsCalls.InvalidHandle;
    }

    /// <summary>Makes a call, and repeats it for two seconds while a virus scanner or an indexer may hold the file.</summary>
    internal static void Call(string operation, string path, Func<bool> call, Action<int>? wait = null)
    {
        for (int pause = 1; !call(); pause *= 2)
        {
            int error = Marshal.GetLastPInvokeError();
            if (error is not (WindowsCalls.SharingViolation or WindowsCalls.AccessDenied) || pause > LongestPauseMilliseconds)
                throw FileErrors.ToException(operation, path, error);
            (wait ?? Thread.Sleep)(pause);
        }
    }

    /// <summary>Returns the form of a full path that may exceed 260 characters.</summary>
    internal static string WithPrefix(string full) => full switch
    {
        ['\\', '\\', '?' or '.', '\\', ..] => full,
        ['\\', '\\', .. string share] => $@"\\?\UNC\{share}",
        _ => $@"\\?\{full}",
    };

    private static string Extended(string path) => WithPrefix(Path.GetFullPath(path).Replace('/', '\\'));

    /// <summary>Without a separator, a drive's name means its current directory.</summary>
    private static string AsFolder(string path) => Path.EndsInDirectorySeparator(path) ? path : $"{path}/";

    private static void Sync(SafeFileHandle handle, string operation, string path)
    {
        if (!WindowsCalls.Sync(handle))
            throw FileErrors.LastError(operation, path);
    }

    private static SafeFileHandle Open(
        string path, uint access, uint disposition = WindowsCalls.OpenExisting, uint flags = WindowsCalls.Normal)
    {
        SafeFileHandle? handle = null;
        Call("open", path, () =>
        {
            handle = WindowsCalls.Open(Extended(path), access, WindowsCalls.ShareAll, 0, disposition, flags, 0);
            return !handle.IsInvalid;
        });
        return handle!;
    }
}
