using System.Runtime.InteropServices;

namespace KvStore.Transport.Processes;

/// <summary>The process's limit on open files and sockets.</summary>
internal static partial class DescriptorLimit
{
    private const int NumberOfFilesOnLinux = 7, NumberOfFilesOnMac = 8;

    /// <summary>Returns the limit, or null if there is none, as on Windows.</summary>
    public static int? OfThisProcess()
    {
        if (OperatingSystem.IsWindows()) return null;
        var resource = OperatingSystem.IsMacOS() ? NumberOfFilesOnMac : NumberOfFilesOnLinux;
        var isKnown = GetLimit(resource, out var limit) == 0;
        return isKnown && limit.Now <= int.MaxValue ? (int)limit.Now : null;
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out Limit limit);

    /// <summary>struct rlimit: the soft limit and the hard limit.</summary>
    private readonly struct Limit
    {
        public readonly nuint Now;
        private readonly nuint _highest;
    }
}
