using System.Runtime.InteropServices;

namespace KvStore.Storage.Vfs;

/// <summary>
/// The C library's file calls, with their raw results and Linux constants. The .NET APIs are unsuitable: their flush hides a
/// failed fsync, and they cannot sync a directory.
/// </summary>
internal static partial class PosixCalls
{
    internal const int ReadOnly = 0;
    internal const int ReadWrite = 2;
    internal const int CreateNew = 0x40 | 0x80;
    internal const int CreateIfAbsent = 0x40;
    internal const int CloseOnExec = 0x80000;
    internal const int LockSharedNoWait = 1 | 4;
    internal const int LockExclusiveNoWait = 2 | 4;
    internal const int Unlock = 8;

    internal const int NoEntry = 2;
    internal const int Interrupted = 4;
    internal const int BadDescriptor = 9;
    internal const int WouldBlock = 11;
    internal const int AccessDenied = 13;
    internal const int NotADirectory = 20;
    internal const int FileTooLarge = 27;
    internal const int NoSpace = 28;
    internal const int NameTooLong = 36;
    internal const int QuotaExceeded = 122;

    /// <summary>The posix_fadvise values for sequential and normal access, and for a range that is needed soon.</summary>
    internal const int AdviseSequential = 2;
    internal const int AdviseWillNeed = 3;
    internal const int AdviseNormal = 0;

    /// <summary>RWF_NOWAIT: a read returns only what the page cache has.</summary>
    internal const int NoWait = 8;

    /// <summary>SYNC_FILE_RANGE_WRITE. The flags that wait would consume an error that the next sync must report.</summary>
    internal const uint StartWriteback = 2;

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int Open(string path, int flags, uint mode);

    [LibraryImport("libc", EntryPoint = "close", SetLastError = true)]
    internal static partial int Close(int descriptor);

    [LibraryImport("libc", EntryPoint = "pread", SetLastError = true)]
    internal static unsafe partial nint Read(int descriptor, byte* buffer, nint count, long offset);

    /// <summary>Each vector is an address and a length.</summary>
    [LibraryImport("libc", EntryPoint = "preadv2")]
    internal static unsafe partial nint ReadVectors(int descriptor, nint* vectors, int count, long offset, int flags);

    [LibraryImport("libc", EntryPoint = "pwrite", SetLastError = true)]
    internal static unsafe partial nint Write(int descriptor, byte* buffer, nint count, long offset);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    internal static partial int SyncData(int descriptor);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    internal static partial int SyncAll(int descriptor);

    [LibraryImport("libc", EntryPoint = "sync_file_range")]
    internal static partial int SyncRange(int descriptor, long offset, long length, uint flags);

    [LibraryImport("libc", EntryPoint = "ftruncate", SetLastError = true)]
    internal static partial int Truncate(int descriptor, long length);

    /// <returns>The error number instead of -1, or 0 on success.</returns>
    [LibraryImport("libc", EntryPoint = "posix_fallocate")]
    internal static partial int Allocate(int descriptor, long offset, long length);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    internal static partial int Advise(int descriptor, long offset, long length, int advice);

    [LibraryImport("libc", EntryPoint = "lseek", SetLastError = true)]
    internal static partial long Seek(int descriptor, long offset, int from);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    internal static partial int Lock(int descriptor, int operation);

    [LibraryImport("libc", EntryPoint = "rename", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int Rename(string from, string to);

    [LibraryImport("libc", EntryPoint = "link", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int Link(string existing, string to);

    [LibraryImport("libc", EntryPoint = "unlink", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int Unlink(string path);
}
