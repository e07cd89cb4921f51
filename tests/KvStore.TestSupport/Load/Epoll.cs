using System.ComponentModel;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace KvStore.TestSupport.Load;

/// <summary>Waits for sockets to become readable, without the runtime's socket threads. One thread uses it.</summary>
internal sealed partial class Epoll(int capacity) : IDisposable
{
    private const int CloseOnExec = 0x80000, AddOperation = 1, Readable = 1, Interrupted = 4;

    /// <summary>The size of struct epoll_event, which is packed only on x86-64. Its last two integers are the user's.</summary>
    private static readonly int EventInts = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 3 : 4;

    private readonly SafeFileHandle _handle = new(Checked(Create(CloseOnExec)), ownsHandle: true);
    private readonly int[] _events = new int[capacity * EventInts];

    private int Descriptor => (int)_handle.DangerousGetHandle();

    public void Add(Socket socket, int tag)
    {
        Span<int> interest = [Readable, 0, 0, 0];
        interest[EventInts - 2] = tag;
        Checked(Control(Descriptor, AddOperation, (int)socket.Handle, interest));
    }

    /// <summary>Returns the number of readable sockets, which is 0 after the timeout.</summary>
    public int Wait(int timeoutMilliseconds)
    {
        while (true)
        {
            var ready = WaitFor(Descriptor, _events, capacity, timeoutMilliseconds);
            if (ready >= 0 || Marshal.GetLastPInvokeError() != Interrupted) return Checked(ready);
        }
    }

    /// <summary>Returns the tag of one of the sockets that the last wait counted.</summary>
    public int TagAt(int index) => _events[(index + 1) * EventInts - 2];

    public void Dispose() => _handle.Dispose();

    private static int Checked(int result) => result >= 0 ? result : throw new Win32Exception(Marshal.GetLastPInvokeError());

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(int epoll, int operation, int socket, ReadOnlySpan<int> interest);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int WaitFor(int epoll, Span<int> events, int capacity, int timeoutMilliseconds);
}
