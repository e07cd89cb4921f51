using System.Runtime.InteropServices;
using KvStore.Transport.Processes;

namespace KvStore.Transport.Loop;

/// <summary>The processor time that the calling thread has used. Reading it is a system call. Thread-safe.</summary>
internal static partial class ThreadClock
{
    /// <summary>CLOCK_THREAD_CPUTIME_ID.</summary>
    private const int LinuxId = 3, MacId = 16;

    public static bool IsSupported => Platform.UsesLinuxCalls || OperatingSystem.IsMacOS();

    public static long Nanoseconds
    {
        get
        {
            _ = GetTime(OperatingSystem.IsMacOS() ? MacId : LinuxId, out var time);
            return ((long)time.Seconds * 1_000_000_000) + time.Nanoseconds;
        }
    }

    public static TimeSpan Read() => TimeSpan.FromTicks(Nanoseconds / TimeSpan.NanosecondsPerTick);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, out Time time);

    /// <summary>struct timespec.</summary>
    private readonly record struct Time(nint Seconds, nint Nanoseconds);
}
