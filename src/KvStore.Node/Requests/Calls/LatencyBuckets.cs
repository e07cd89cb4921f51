using System.Numerics;
using KvStore.Wire;

namespace KvStore.Node.Calls;

/// <summary>
/// A histogram of request latencies whose bounds grow by the square root of two. Unlike percentiles, the counts of several nodes
/// can be added. Thread-safe.
/// </summary>
internal sealed class LatencyBuckets
{
    /// <summary>The number of buckets. The last one counts all latencies of 12 seconds or more.</summary>
    private const int Steps = 48;

    private readonly long[] _counts = new long[Steps];
    private long _failed;

    public void OnAnswered(TimeSpan took, int count = 1)
    {
        var microseconds = (ulong)Math.Clamp(took.Ticks / TimeSpan.TicksPerMicrosecond, 1, uint.MaxValue);
        Interlocked.Add(ref _counts[Math.Min(BitOperations.Log2(microseconds * microseconds), Steps - 1)], count);
    }

    public void OnFailed(int count = 1) => Interlocked.Add(ref _failed, count);

    public ReportProtocol.RequestFigures Read() => new(Interlocked.Read(ref _failed), [.. _counts]);
}
