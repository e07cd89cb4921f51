using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace KvStore.Storage.Vfs;

/// <summary>The file calls of Windows, with their raw results and constants.</summary>
internal static partial class WindowsCalls
{
    internal const uint Read = 0x80000000, Write = 0x40000000, AddSubdirectory = 4, ShareAll = 1 | 2 | 4;
    internal const uint CreateNew = 1, OpenExisting = 3, OpenAlways = 4;
    internal const uint Normal = 0x80, BackupSemantics = 0x02000000;
    internal const uint ReplaceExisting = 1, WriteThrough = 8;
    internal const uint FailImmediately = 1, Exclusive = 2;

    internal const int InvalidFunction = 1, AccessDenied = 5, InvalidHandle = 6, SharingViolation = 32, LockViolation = 33,
        HandleDiskFull = 39, NotSupported = 50, DiskFull = 112, FileTooLarge = 223, QuotaExceeded = 1295;

    private const string Library = "kernel32.dll";

    [LibraryImport(Library, EntryPoint = "CreateFileW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    internal static partial SafeFileHandle Open(
        string path, uint access, uint share, nint security, uint disposition, uint flags, nint template);

    [LibraryImport(Library, EntryPoint = "FlushFileBuffers", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    internal static partial bool Sync(SafeFileHandle file);

    [LibraryImport(Library, EntryPoint = "DeleteFileW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    internal static partial bool Delete(string path);

    [LibraryImport(Library, EntryPoint = "MoveFileExW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    internal static partial bool Move(string from, string to, uint flags);

    [LibraryImport(Library, EntryPoint = "CreateHardLinkW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    internal static partial bool Link(string to, string existing, nint security);

    [LibraryImport(Library, EntryPoint = "GetDiskFreeSpaceExW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    internal static partial bool GetFreeSpace(string directory, out long available, nint total, nint free);

    [LibraryImport(Library, EntryPoint = "LockFileEx", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    internal static partial bool Lock(SafeFileHandle file, uint flags, uint reserved, uint bytes, uint bytesHigh, ref Place at);

    [LibraryImport(Library, EntryPoint = "UnlockFileEx", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    internal static partial bool Unlock(SafeFileHandle file, uint reserved, uint bytes, uint bytesHigh, ref Place at);

    /// <summary>struct OVERLAPPED.</summary>
    internal readonly record struct Place(nint Status, nint Transferred, long Offset, nint Event);
}
