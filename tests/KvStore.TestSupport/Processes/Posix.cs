using System.Diagnostics;
using System.Runtime.InteropServices;

namespace KvStore.TestSupport.Processes;

/// <summary>Signals, and a sleep that is more precise than a millisecond.</summary>
internal static partial class Posix
{
    public const int SigHup = 1, SigInt = 2, SigKill = 9, SigTerm = 15, SigCont = 18, SigStop = 19;

    /// <summary>The result is ignored, because the process may have just exited.</summary>
    public static void Signal(int pid, int signal) => _ = Kill(pid, signal);

    public static void SleepUntil(Stopwatch clock, double seconds)
    {
        while (true)
        {
            var left = seconds - clock.Elapsed.TotalSeconds;
            if (left <= 0) break;
            _ = Sleep((uint)Math.Ceiling(Math.Min(left, 0.5) * 1e6));
        }
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int pid, int signal);

    [LibraryImport("libc", EntryPoint = "usleep")]
    private static partial int Sleep(uint microseconds);
}
