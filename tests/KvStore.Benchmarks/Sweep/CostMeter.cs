using System.Diagnostics;
using System.Runtime.InteropServices;

namespace KvStore.Benchmarks.Sweep;

/// <summary>Measures the processor time that some servers use for one operation, without their idle rate.</summary>
internal sealed partial class CostMeter
{
    /// <summary>The least of the samples counts, because the JIT compiler and compactions only ever add time.</summary>
    private const int Samples = 4;

    private static readonly TimeSpan SampleLength = TimeSpan.FromMilliseconds(30), IdleSample = TimeSpan.FromMilliseconds(300);

    /// <summary>The last replica's work continues after the reply.</summary>
    private static readonly TimeSpan Settle = TimeSpan.FromMilliseconds(5);

    private readonly int[] _clocks;
    private readonly double _idleShare;

    public CostMeter(IEnumerable<int> processIds)
    {
        _clocks = [.. processIds.Select(ClockOf)];
        _idleShare = Enumerable.Range(0, Samples).Min(_ => SecondsOf(() => Thread.Sleep(IdleSample))) / IdleSample.TotalSeconds;
    }

    /// <summary>Returns the seconds of one operation.</summary>
    public double Measure(SweepCase operation) => Enumerable.Range(0, Samples).Min(_ => Sample(operation));

    private static int ClockOf(int processId) =>
        GetProcessClock(processId, out var clock) == 0 ? clock : throw new IOException($"The process {processId} has ended.");

    private static double Read(int clock) => GetTime(clock, out var time) == 0
        ? time.Seconds + time.Nanoseconds / 1e9
        : throw new IOException("A server has ended.");

    [LibraryImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static partial int GetProcessClock(int processId, out int clock);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, out TimeSpec time);

    private double Sample(SweepCase operation)
    {
        if (operation.Prepare is { } prepare)
        {
            prepare();
            Thread.Sleep(10 * Settle);
        }
        var count = 0;
        var clock = Stopwatch.StartNew();
        var used = SecondsOf(() =>
        {
            do
            {
                operation.Run();
                count++;
            }
            while (operation.Prepare is null && clock.Elapsed < SampleLength);

            // A follower needs about as long for a large change as its leader.
            Thread.Sleep(Settle + clock.Elapsed / count);
        });

        // The idle rate varies, and must not cancel a cheap operation.
        return Math.Max(used - _idleShare * clock.Elapsed.TotalSeconds, used / 2) / count;
    }

    private double SecondsOf(Action action)
    {
        var before = _clocks.Sum(Read);
        action();
        return _clocks.Sum(Read) - before;
    }

    private readonly record struct TimeSpec(long Seconds, long Nanoseconds);
}
