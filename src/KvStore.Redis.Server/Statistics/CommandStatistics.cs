using System.Numerics;

namespace KvStore.Redis.Server.Statistics;

/// <summary>The calls of one command or subcommand, and a histogram of their durations. Thread-safe.</summary>
internal sealed class CommandStatistics(string name)
{
    /// <summary>Each power of two has eight buckets, so a percentile is at most 12.5 % too high.</summary>
    private const int Bits = 3, PerOctave = 1 << Bits;

    private readonly long[] _buckets = new long[BucketOf(uint.MaxValue) + 1];
    private readonly Func<RespReply, (int Hits, int Misses)>? _lookups = KeyLookups.Of(name);
    private long _hits, _misses;
    private long _microseconds;
    private long _rejected;
    private long _failed;

    /// <summary>As Redis spells it: "get", "client|list".</summary>
    public string Name => name;

    /// <summary>Includes failed calls, but not rejected ones.</summary>
    public long Calls => _buckets.Sum();

    public long Microseconds => Volatile.Read(ref _microseconds);

    public long Rejected => Volatile.Read(ref _rejected);

    public long Failed => Volatile.Read(ref _failed);

    public long Hits => Volatile.Read(ref _hits);

    public long Misses => Volatile.Read(ref _misses);

    public void RecordLookups(RespReply reply)
    {
        if (_lookups?.Invoke(reply) is not var (hits, misses)) return;
        if (hits > 0) Interlocked.Add(ref _hits, hits);
        if (misses > 0) Interlocked.Add(ref _misses, misses);
    }

    public void RecordRejection() => Interlocked.Increment(ref _rejected);

    public void RecordCall(TimeSpan duration, bool failed)
    {
        var microseconds = (uint)Math.Clamp(duration.Ticks / TimeSpan.TicksPerMicrosecond, 0, uint.MaxValue);
        Interlocked.Increment(ref _buckets[BucketOf(microseconds)]);
        Interlocked.Add(ref _microseconds, microseconds);
        if (failed) Interlocked.Increment(ref _failed);
    }

    /// <summary>The duration in microseconds that this fraction of the calls did not exceed.</summary>
    public long Percentile(double fraction)
    {
        var bucket = 0;
        var remaining = (long)Math.Ceiling(Calls * fraction);
        while (bucket < _buckets.Length - 1 && (remaining -= _buckets[bucket]) > 0) bucket++;
        var shift = Math.Max(0, bucket / PerOctave - 1);
        return ((bucket - shift * PerOctave + 1L) << shift) - 1;
    }

    private static int BucketOf(uint microseconds)
    {
        var shift = Math.Max(0, BitOperations.Log2(microseconds) - Bits);
        return shift * PerOctave + (int)(microseconds >> shift);
    }
}
