using System.Diagnostics;
using System.Runtime.InteropServices;
using KvStore.Transport.Processes;

namespace KvStore.Transport.Delays;

/// <summary>
/// Timers on a thread of their own, because .NET's timers follow the kernel's coarse clock and are several milliseconds off.
/// A process has at most one, from its first use. Thread-safe.
/// </summary>
internal sealed partial class PreciseClock : IDelayClock
{
    private const int CallingThread = 0, SchedOther = 0;

    private static readonly Lazy<PreciseClock> Instance = new(() => new PreciseClock());

    private readonly object _gate = new();
    private readonly PriorityQueue<TaskCompletionSource, TimeSpan> _timers = new();
    private readonly long _started = Stopwatch.GetTimestamp();

    private PreciseClock() => new Thread(Run) { IsBackground = true, Name = "kv-delay" }.UnsafeStart();

    public static PreciseClock Shared => Instance.Value;

    public TimeSpan Now => Stopwatch.GetElapsedTime(_started);

    public Task Until(TimeSpan due)
    {
        if (due <= Now) return Task.CompletedTask;
        var timer = new TaskCompletionSource();
        lock (_gate)
        {
            _timers.Enqueue(timer, due);
            if (_timers.Peek() == timer) Monitor.Pulse(_gate);
        }
        return timer.Task;
    }

    private void Run()
    {
        // Under the SCHED_BATCH that it inherits in a node, each timer would wait for the end of another thread's time slice.
        var priority = 0;
        if (Platform.UsesLinuxCalls) _ = SetScheduler(CallingThread, SchedOther, in priority);
        while (true)
        {
            var (timer, due) = TakeNext();
            while (true)
            {
                var left = (due - Now).TotalMicroseconds;
                if (left <= 0) break;
                if (OperatingSystem.IsWindows()) Thread.Sleep(1);
                else _ = SleepMicroseconds((uint)Math.Ceiling(left));
            }
            timer.SetResult();
        }
    }

    /// <summary>Waits until a timer is due within a millisecond, which is the resolution of a monitor.</summary>
    private (TaskCompletionSource Timer, TimeSpan Due) TakeNext()
    {
        lock (_gate)
        {
            while (true)
            {
                if (!_timers.TryPeek(out _, out var due))
                {
                    Monitor.Wait(_gate);
                    continue;
                }
                var left = (int)(due - Now).TotalMilliseconds;
                if (left <= 0) return (_timers.Dequeue(), due);
                Monitor.Wait(_gate, left);
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "sched_setscheduler")]
    private static partial int SetScheduler(int thread, int policy, in int priority);

    [LibraryImport("libc", EntryPoint = "usleep")]
    private static partial int SleepMicroseconds(uint microseconds);
}

/// <summary>The monotonic time of an emulated network. Thread-safe.</summary>
internal interface IDelayClock
{
    TimeSpan Now { get; }

    /// <summary>Completes at the given time, and never earlier. Continuations run on the clock's thread.</summary>
    Task Until(TimeSpan due);
}
