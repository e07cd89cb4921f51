using System.Runtime.InteropServices;
using KvStore.Transport.Processes;

namespace KvStore.Server.Timing;

/// <summary>
/// Raises the nice value of a thread, which on Linux is its own (setpriority(2)). A busy processor then gives it a smaller share,
/// but never none, so its work ends and it releases its locks. .NET's <see cref="ThreadPriority"/> has no effect there.
/// Thread-safe.
/// <para>Without privileges the change is permanent, and threads that the thread starts inherit it. Any thread that queues work
/// may start one for .NET's pool, so it is only for a node whose requests run on the event loop.</para>
/// </summary>
internal static partial class BackgroundPriority
{
    /// <summary>A quarter of a processor beside a busy thread. With less, level 0 would grow, and writes would stall.</summary>
    public const int OfCompaction = 5;

    /// <summary>A tenth of a processor beside a busy thread.</summary>
    public const int OfScans = 10;

    [ThreadStatic]
    private static bool _isLowered;

    /// <summary>Lowers the calling thread's priority by some steps, unless that has been done.</summary>
    public static void Lower(int steps)
    {
        if (_isLowered || !Platform.UsesLinuxCalls) return;
        _isLowered = true;

        // If a sandbox forbids the call, the thread keeps its priority, and its work is still paced.
        _ = Nice(steps);
    }

    [LibraryImport("libc", EntryPoint = "nice")]
    private static partial int Nice(int increment);
}
