using System.Net.Sockets;
using KvStore.Node.Settings;
using KvStore.Transport.Processes;

namespace KvStore.Listeners;

/// <summary>
/// The process's limit on open files and sockets, and the part of it that clients may not use. The storage engine must create
/// files and nodes must connect to each other, however many clients there are. If no descriptor is left, the runtime terminates
/// the process.
/// <para>A new descriptor has the lowest free number (POSIX, accept), so its number is a lower bound on the descriptors in
/// use.</para>
/// </summary>
/// <param name="Most">The limit; descriptors are numbered from 0.</param>
/// <param name="Taken">The number in use before the first client connects.</param>
internal sealed record FileDescriptors(long Most, long Taken)
{
    private const int SmallestReserve = 32, LargestReserve = 1024;

    /// <summary>The most tables that the engine keeps open.</summary>
    public int OpenTables { get; init; }

    /// <summary>The lowest descriptor that no client may use.</summary>
    public long FirstReserved => Most - Math.Clamp((Most - Taken) / 4, SmallestReserve, LargestReserve) - ReservedForTables;

    /// <summary>
    /// The engine may open its tables after the clients have connected. The general reserve allows for the first ones. The upper
    /// bound keeps a very high setting from locking all clients out.
    /// </summary>
    private long ReservedForTables => Math.Clamp(OpenTables - StorageSettings.MinAutoOpenTables, 0, Most / 4);

    /// <summary>Returns this process's limits. Windows has none.</summary>
    public static FileDescriptors OfThisProcess()
    {
        if (DescriptorLimit.OfThisProcess() is not { } limit) return new FileDescriptors(long.MaxValue, 0);
        using var next = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        return new FileDescriptors(limit, next.Handle);
    }
}
