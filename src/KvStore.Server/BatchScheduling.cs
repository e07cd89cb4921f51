using System.Globalization;
using System.Runtime.InteropServices;
using KvStore.Transport.Processes;

namespace KvStore.Server;

/// <summary>
/// Puts this process's threads under Linux's SCHED_BATCH policy (sched(7)), so that a thread that wakes up does not preempt a
/// running one. Every message wakes a thread. With no idle core, each wake-up would cost two context switches and cold caches for
/// a few microseconds of work, and would prevent batching. An idle core is still used immediately.
/// </summary>
internal static partial class BatchScheduling
{
    private const int SchedBatch = 3;
    private const string Threads = "/proc/self/task";

    /// <summary>Applies the policy to the existing threads; new threads inherit it. Call it early, while there are few.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public static string? Begin()
    {
        if (!Platform.UsesLinuxCalls || !Directory.Exists(Threads)) return null;
        var none = default(Parameters);
        foreach (var thread in Directory.EnumerateDirectories(Threads))
        {
            var id = int.Parse(Path.GetFileName(thread), CultureInfo.InvariantCulture);
            if (SetScheduler(id, SchedBatch, in none) == 0) continue;
            var why = Marshal.GetLastPInvokeErrorMessage();
            if (Directory.Exists(thread)) return why;
        }
        return null;
    }

    [LibraryImport("libc", EntryPoint = "sched_setscheduler", SetLastError = true)]
    private static partial int SetScheduler(int thread, int policy, in Parameters parameters);

    /// <summary>struct sched_param. SCHED_BATCH requires a priority of 0.</summary>
    private readonly struct Parameters
    {
        private readonly int _priority;
    }
}
