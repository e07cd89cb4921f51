using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace KvStore.Listeners.Security;

/// <summary>
/// The process's limit on open files and sockets, and the part of it that clients may not use. The storage engine must create
/// files and nodes must connect to each other, however many clients there are. If no descriptor is left, the runtime terminates
/// the process.
/// <para>A new descriptor has the lowest free number (POSIX, accept), so its number is a lower bound on the descriptors in
/// use.</para>
/// </summary>
/// <param name="Most">The limit; descriptors are numbered from 0.</param>
/// <param name="Taken">The number in use before the first client connects.</param>
internal sealed partial record FileDescriptors(long Most, long Taken)
{
    private const int SmallestReserve = 32, LargestReserve = 1024, NumberOfFilesOnLinux = 7, NumberOfFilesOnMac = 8;

    /// <summary>The lowest descriptor that no client may use.</summary>
    public long FirstReserved => Most - Math.Clamp((Most - Taken) / 4, SmallestReserve, LargestReserve);

    /// <summary>Returns this process's limits. Windows has none.</summary>
    public static FileDescriptors OfThisProcess()
    {
        var resource = OperatingSystem.IsMacOS() ? NumberOfFilesOnMac : NumberOfFilesOnLinux;
        if (OperatingSystem.IsWindows() || GetLimit(resource, out var limit) != 0 || limit.Now > int.MaxValue)
            return new FileDescriptors(long.MaxValue, 0);
        using var next = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        return new FileDescriptors((long)limit.Now, next.Handle);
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
