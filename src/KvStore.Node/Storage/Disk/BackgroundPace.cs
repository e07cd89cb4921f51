using Akka.Actor;
using KvStore.Core.Pacing;

namespace KvStore.Node.Disk;

/// <summary>
/// Paces a node's background work by its <see cref="BackgroundShare"/>. A worker reports each step, and is given the delay before
/// its next one. The workers of one kind share a rate. Thread-safe.
/// </summary>
internal sealed class BackgroundPace(ITimeProvider clock)
{
    /// <summary>Shorter than the timeout of any peer that waits for the work.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(2);

    /// <summary>A shorter delay is not worth a timer. It adds to the next one.</summary>
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(5);

    /// <summary>The stored bytes per second that a node may send under any load, so that no move takes days.</summary>
    private const long GuaranteedTransferRate = 32 << 20;

    private readonly Lock _gate = new();
    private readonly BackgroundShare _share = new();
    private readonly TimeSpan[] _freeAt = new TimeSpan[Enum.GetValues<PacedWork>().Length];
    private readonly TimeSpan _startedAt = clock.MonotonicClock;
    private long _requests, _latencyTicks;

    /// <summary>Returns the longest round trip to another site.</summary>
    public Func<TimeSpan> RoundTrip { get; set; } = () => TimeSpan.Zero;

    /// <summary>Returns the size that an uncompressed byte has on this node's disk, on average.</summary>
    public Func<double> CompressedShare { get; set; } = () => 1;

    /// <summary>The current share of the full rates.</summary>
    public double Share
    {
        get
        {
            lock (_gate) return ShareAt(Now);
        }
    }

    /// <summary>The least time between two ring epochs of a move: none at the full share, and 0.75 s at the minimum.</summary>
    public TimeSpan MoveStepInterval => TimeSpan.FromMilliseconds(12) * ((1 / Share) - 1);

    private TimeSpan Now => clock.MonotonicClock - _startedAt;

    /// <summary>Returns the bytes per second at the full share.</summary>
    public static long FullRateOf(PacedWork work) => work switch
    {
        PacedWork.Transfer => (long)(GuaranteedTransferRate / BackgroundShare.Min),
        PacedWork.Backup => 64 << 20,
        _ => 512 << 20,
    };

    public void OnRequest(TimeSpan latency, int count = 1)
    {
        Interlocked.Add(ref _latencyTicks, latency.Ticks * count);
        Interlocked.Add(ref _requests, count);
    }

    /// <summary>Reserves the stored size of states that are about to be sent, and returns how long to wait.</summary>
    public TimeSpan TakeTransfer(long uncompressedBytes) =>
        Take(PacedWork.Transfer, (long)(uncompressedBytes * CompressedShare()));

    /// <summary>Reserves an amount of work, and returns how long to wait.</summary>
    public TimeSpan Take(PacedWork work, long amount)
    {
        lock (_gate)
        {
            var now = Now;
            var share = ShareAt(now);
            if (share >= 1) return TimeSpan.Zero;
            ref var freeAt = ref _freeAt[(int)work];
            var delay = (freeAt > now ? freeAt - now : TimeSpan.Zero) + TimeSpan.FromSeconds(amount / (FullRateOf(work) * share));
            if (delay > MaxDelay) delay = MaxDelay;
            freeAt = now + delay;
            return delay < MinDelay ? TimeSpan.Zero : delay;
        }
    }

    private double ShareAt(TimeSpan now) =>
        _share.At(now, Interlocked.Read(ref _requests), TimeSpan.FromTicks(Interlocked.Read(ref _latencyTicks)), RoundTrip());
}
