using System.Runtime.InteropServices;

namespace KvStore.Storage.Vfs;

/// <summary>Turns an error number of the operating system into the engine's exception.</summary>
internal static class FileErrors
{
    private const int MacNameTooLong = 63, MacQuotaExceeded = 69;

    internal static StorageIOException LastError(string operation, string path) =>
        ToException(operation, path, Marshal.GetLastPInvokeError());

    internal static StorageIOException FromFramework(string operation, string path, Exception error) =>
        ToException(operation, path, OperatingSystem.IsWindows() ? error.HResult & 0xFFFF : ErrnoOf(error, path));

    internal static StorageIOException ToException(string operation, string path, int errno)
    {
        string detail = Marshal.GetPInvokeErrorMessage(errno).TrimEnd('.');
        return IsDiskFull(errno)
            ? new DiskFullException(operation, path, errno, detail)
            : new StorageIOException(operation, path, errno, detail);
    }

    /// <summary>Makes a call of System.IO, and translates its exceptions.</summary>
    internal static T Wrapped<T>(string operation, string path, Func<T> call)
    {
        try
        {
            return call();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw FromFramework(operation, path, e);
        }
    }

    /// <summary>A file at the process's size limit (ulimit -f) cannot grow either, although other files still can.</summary>
    private static bool IsDiskFull(int errno) => OperatingSystem.IsWindows()
        ? errno is WindowsCalls.HandleDiskFull or WindowsCalls.DiskFull or WindowsCalls.FileTooLarge or WindowsCalls.QuotaExceeded
        : errno is PosixCalls.NoSpace or PosixCalls.FileTooLarge
            || errno == (OperatingSystem.IsMacOS() ? MacQuotaExceeded : PosixCalls.QuotaExceeded);

    /// <summary>Only a plain IOException has the error number as its HResult; the other types have Windows codes there.</summary>
    private static int ErrnoOf(Exception error, string path) => error switch
    {
        UnauthorizedAccessException => error.InnerException?.HResult ?? PosixCalls.AccessDenied,
        PathTooLongException => OperatingSystem.IsMacOS() ? MacNameTooLong : PosixCalls.NameTooLong,
        ArgumentOutOfRangeException => PosixCalls.FileTooLarge,
        DirectoryNotFoundException or FileNotFoundException or DriveNotFoundException =>
            PassesThroughFile(path) ? PosixCalls.NotADirectory : PosixCalls.NoEntry,
        _ => error.HResult,
    };

    private static bool PassesThroughFile(string? path) =>
        !string.IsNullOrEmpty(path) && (File.Exists(path) || PassesThroughFile(Path.GetDirectoryName(path)));
}
