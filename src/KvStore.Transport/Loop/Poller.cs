using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using KvStore.Transport.Processes;
using Microsoft.Win32.SafeHandles;

namespace KvStore.Transport.Loop;

/// <summary>
/// Reports which sockets have become ready, through edge-triggered epoll(7). Closing a socket unregisters it with the kernel.
/// <para>One thread at a time calls <see cref="Wait"/> and then <see cref="Dispatch"/>. The other members are thread-safe.</para>
/// </summary>
internal sealed partial class Poller : IDisposable
{
    private const uint In = 0x1, Out = 0x4, Error = 0x8, HangUp = 0x10, ReadHangUp = 0x2000, EdgeTriggered = 1u << 31;
    private const int CloseOnExec = 0x80000, Add = 1, Interrupted = 4, MaxEvents = 256;

    /// <summary>The size of struct epoll_event, which is packed only on x86. Its last eight bytes are the caller's.</summary>
    private static readonly int EventSize = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 12 : 16;

    private readonly SafeFileHandle _epoll = Opened(EpollCreate(CloseOnExec));
    private readonly SafeFileHandle _interrupt = Opened(EventFd(0, CloseOnExec));
    private readonly ConcurrentDictionary<long, LoopStream> _streams = new();
    private readonly byte[] _events = new byte[MaxEvents * EventSize];
    private long _lastId;

    /// <summary>Each write to an eventfd is an edge, so it is never read. Its id is 0.</summary>
    public Poller() => Register(_interrupt, In, id: 0);

    public static bool IsSupported =>
        Platform.UsesLinuxCalls && RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.Arm64;

    /// <summary>Registers a stream's socket. Returns an id that is never reused, unlike the descriptor.</summary>
    /// <exception cref="IOException">The kernel has refused.</exception>
    public long Watch(LoopStream stream, SafeHandle socket)
    {
        var id = Interlocked.Increment(ref _lastId);
        _streams[id] = stream;
        try
        {
            Register(socket, In | Out | ReadHangUp, id);
        }
        catch
        {
            Forget(id);
            throw;
        }
        return id;
    }

    public void Forget(long id) => _streams.TryRemove(id, out _);

    /// <summary>Returns the number of events, which may be 0 even after blocking.</summary>
    public int Wait(bool mayBlock)
    {
        StageMeter.CountSystemCall();
        try
        {
            var count = EpollWait(_epoll, _events, MaxEvents, mayBlock ? -1 : 0);
            return count >= 0 || Marshal.GetLastPInvokeError() == Interrupted ? Math.Max(0, count) : throw Failure();
        }
        catch (ObjectDisposedException)
        {
            return 0;
        }
    }

    /// <summary>Passes the events of the last <see cref="Wait"/> to their streams, which only queue work.</summary>
    public void Dispatch(int count)
    {
        for (var i = 0; i < count; i++)
        {
            var item = _events.AsSpan(i * EventSize, EventSize);
            if (!_streams.TryGetValue(BinaryPrimitives.ReadInt64LittleEndian(item[^sizeof(long)..]), out var stream)) continue;
            var flags = BinaryPrimitives.ReadUInt32LittleEndian(item);
            stream.OnReady(
                canRead: (flags & In) != 0, canWrite: (flags & Out) != 0, isEnding: (flags & (Error | HangUp | ReadHangUp)) != 0);
        }
    }

    /// <summary>Makes the present or the next <see cref="Wait"/> return.</summary>
    public void Interrupt()
    {
        try
        {
            _ = EventFdWrite(_interrupt, 1);
        }
        catch (ObjectDisposedException)
        {
            // The loop has ended.
        }
    }

    /// <summary>Closing the eventfd would withdraw its event, so that is left to its finalizer.</summary>
    public void Dispose()
    {
        _epoll.Dispose();
        Interrupt();
    }

    private void Register(SafeHandle descriptor, uint flags, long id)
    {
        Span<byte> item = stackalloc byte[EventSize];
        BinaryPrimitives.WriteUInt32LittleEndian(item, flags | EdgeTriggered);
        BinaryPrimitives.WriteInt64LittleEndian(item[^sizeof(long)..], id);
        if (EpollControl(_epoll, Add, descriptor, item) != 0) throw Failure();
    }

    private static SafeFileHandle Opened(int descriptor) => descriptor >= 0 ? new(descriptor, ownsHandle: true) : throw Failure();

    private static IOException Failure() => new($"The event loop cannot use epoll: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int EpollCreate(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int EpollControl(SafeHandle epoll, int operation, SafeHandle descriptor, ReadOnlySpan<byte> item);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int EpollWait(SafeHandle epoll, Span<byte> events, int maxEvents, int timeoutMilliseconds);

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    private static partial int EventFd(uint initial, int flags);

    [LibraryImport("libc", EntryPoint = "eventfd_write")]
    private static partial int EventFdWrite(SafeHandle descriptor, ulong value);
}
