namespace KvStore.Core.Handoff;

/// <summary>
/// Estimates the rate and the remaining time of a ring change. The time follows from the partitions that have been filled so far,
/// because small ones move without an image, and nobody knows the size of an image before it is made. Not thread-safe.
/// <para>Invariant: the progress of a change never falls, although an image ends before its partition is filled.</para>
/// </summary>
internal sealed class MoveProgress
{
    /// <summary>Long enough to span the pauses between groups of partitions.</summary>
    private static readonly TimeSpan RateWindow = TimeSpan.FromSeconds(30);

    /// <summary>Bounds the samples that are kept. A shorter time would also give no meaningful rate.</summary>
    private static readonly TimeSpan Resolution = TimeSpan.FromSeconds(1);

    /// <summary>With less of a partition done, the estimate would be arbitrarily long.</summary>
    private const double MinProgress = 0.05;

    /// <summary>The first sample is the newest one that has left the window, if there is any.</summary>
    private readonly List<MoveSample> _recent = [];

    private MoveSample? _first;
    private int _filled;
    private double _done;
    private TimeSpan _advancedAt;

    public void OnRest() => _first = null;

    public MoveEstimate OnSample(MoveSample sample)
    {
        // A reversal, or a change that follows without a rest, has fewer filled partitions.
        var first = _first is not null && sample.Filled >= _filled ? _first : Begin(sample);
        _filled = sample.Filled;
        if (DoneIn(sample) > _done || sample == first) _advancedAt = sample.At;
        _done = Math.Max(_done, DoneIn(sample));
        Remember(sample);
        var oldest = _recent[0];
        var seconds = Math.Max(Resolution.TotalSeconds, (sample.At - oldest.At).TotalSeconds);
        return new MoveEstimate(
            BytesReceived: sample.BytesReceived - first.BytesReceived,
            BytesSent: sample.BytesSent - first.BytesSent,
            ReceiveRate: (long)((sample.BytesReceived - oldest.BytesReceived) / seconds),
            SendRate: (long)((sample.BytesSent - oldest.BytesSent) / seconds),
            RemainingSeconds(first, sample));
    }

    private static double DoneIn(MoveSample sample) => sample.Filled + Math.Min(sample.PartlyFilled, sample.Unfilled);

    private MoveSample Begin(MoveSample sample)
    {
        _first = sample;
        _done = 0;
        _recent.Clear();
        return sample;
    }

    private void Remember(MoveSample sample)
    {
        if (_recent.Count == 0 || sample.At - _recent[^1].At >= Resolution) _recent.Add(sample);
        while (_recent.Count > 1 && sample.At - _recent[1].At >= RateWindow) _recent.RemoveAt(0);
    }

    private long? RemainingSeconds(MoveSample first, MoveSample sample)
    {
        if (sample.Unfilled == 0) return 0;
        var progress = _done - DoneIn(first);
        var elapsed = sample.At - first.At;
        if (progress < MinProgress || elapsed < Resolution) return null;

        // The change waits for a failed node or a full disk, and nobody knows how long that will take.
        if (sample.At - _advancedAt > RateWindow) return null;
        var left = Math.Max(0, sample.Filled + sample.Unfilled - _done);
        return (long)Math.Ceiling(elapsed.TotalSeconds * left / progress);
    }
}

/// <summary>A node's figures of the running ring change. The default is that of a ring at rest.</summary>
/// <param name="BytesReceived">The bytes of images that it has received during the change.</param>
/// <param name="BytesSent">The bytes of images that it has sent during the change.</param>
/// <param name="ReceiveRate">The recent bytes per second.</param>
/// <param name="SendRate">The recent bytes per second.</param>
/// <param name="RemainingSeconds">The time until all partitions of the cluster are filled; null if it is unknown.</param>
internal readonly record struct MoveEstimate(
    long BytesReceived, long BytesSent, long ReceiveRate, long SendRate, long? RemainingSeconds);

/// <summary>What a node knows of a running ring change at one moment.</summary>
/// <param name="At">The monotonic clock.</param>
/// <param name="Filled">The partitions whose new primaries have their data.</param>
/// <param name="Unfilled">The partitions that wait or are being filled.</param>
internal sealed record MoveSample(TimeSpan At, int Filled, int Unfilled)
{
    /// <summary>The sum of the transferred shares of the unfilled partitions whose images this node sends or receives.</summary>
    public double PartlyFilled { get; init; }

    /// <summary>The bytes of images since the node's start.</summary>
    public long BytesReceived { get; init; }

    /// <inheritdoc cref="BytesReceived"/>
    public long BytesSent { get; init; }
}
