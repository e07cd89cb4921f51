using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;

namespace KvStore.Benchmarks.Actors;

/// <summary>
/// One result: the operations in a period, the CPU time of both processes and the allocation of this one per operation, and
/// latencies if each operation was timed.
/// </summary>
internal sealed record Measurement(
    string Name, long Operations, TimeSpan Elapsed, double CpuMicroseconds, double Bytes, double? P50, double? P99)
{
    internal double PerSecond => Operations / Elapsed.TotalSeconds;

    /// <summary>
    /// Samples <paramref name="operations"/>, a counter that other threads increment, over the measured period after a warm-up.
    /// </summary>
    internal static Measurement Take(
        string name, Plan plan, Func<long> operations, Latencies? latencies = null, RoundTripPeer? peer = null)
    {
        LetRun(plan.WarmUp);
        latencies?.Start();
        using var process = Process.GetCurrentProcess();
        var cpu = Cpu(process, peer);
        var bytes = GC.GetTotalAllocatedBytes();
        var count = operations();
        var clock = Stopwatch.StartNew();
        LetRun(plan.Length);
        var elapsed = clock.Elapsed;
        var done = operations() - count;
        var spent = Cpu(process, peer) - cpu;
        var allocated = GC.GetTotalAllocatedBytes() - bytes;
        return new Measurement(name, done, elapsed, spent.TotalMicroseconds / Math.Max(1, done),
            (double)allocated / Math.Max(1, done),
            latencies?.Percentile(0.50), latencies?.Percentile(0.99));
    }

    /// <summary>Blocks for the duration of a measurement.</summary>
    private static void LetRun(TimeSpan time)
    {
        using var never = new ManualResetEventSlim();
        never.Wait(time);
    }

    private static TimeSpan Cpu(Process process, RoundTripPeer? peer)
    {
        process.Refresh();
        return process.TotalProcessorTime + (peer?.ProcessorTime ?? TimeSpan.Zero);
    }

    internal JsonObject ToJson()
    {
        var json = new JsonObject
        {
            ["name"] = Name,
            ["perSecond"] = Math.Round(PerSecond),
            ["operations"] = Operations,
            ["seconds"] = Math.Round(Elapsed.TotalSeconds, 3),
            ["cpuMicrosecondsPerOperation"] = Math.Round(CpuMicroseconds, 3),
            ["bytesPerOperation"] = Math.Round(Bytes),
        };
        if (P50 is not null)
        {
            json["p50Microseconds"] = Math.Round(P50.Value, 1);
            json["p99Microseconds"] = Math.Round(P99!.Value, 1);
        }
        return json;
    }

    internal string ToLine() => string.Create(CultureInfo.InvariantCulture,
        $"{Name,-64}{PerSecond,14:N0}{CpuMicroseconds,11:0.00}{Bytes,10:N0}{P50,9:0.0}{P99,9:0.0}\n");
}
