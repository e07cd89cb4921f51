namespace KvStore.Core.Pacing;

/// <summary>
/// Computes the share of its full speed at which a node's background work may run. The share grows while the node's requests are
/// as fast as they are without that work, and is halved when they slow down. Latency shows contention for any resource, also on
/// the other replicas. Not thread-safe.
/// <para>Invariants: (1) the share is at least <see cref="Min"/>, so the work always ends; (2) an idle node has the full share;
/// (3) the baseline rises only at the minimum share, when the background work cannot be the cause.</para>
/// <para>Based on LEDBAT (RFC 6817).</para>
/// </summary>
internal sealed class BackgroundShare
{
    public const double Min = 1.0 / 64;

    /// <summary>The shortest time over which latency is averaged.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMilliseconds(200);

    /// <summary>A node with fewer requests per second than this counts as idle.</summary>
    private const double IdleRate = 20;

    private const double Tolerance = 1.5, Growth = 1.1;

    /// <summary>The baseline follows over about a minute, so that an overload does not soon count as normal.</summary>
    private const double BaselineWeight = 1.0 / 256;

    /// <summary>A window of this length had no background work, which samples more often.</summary>
    private static readonly TimeSpan Undisturbed = TimeSpan.FromSeconds(5);

    private TimeSpan _sampledAt, _latency;
    private TimeSpan? _baseline;
    private long _requests;
    private double _share = 1;

    /// <summary>Returns the share, from <see cref="Min"/> to 1.</summary>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="requests">The number of requests that the node has answered since its start.</param>
    /// <param name="latency">The sum of their latencies.</param>
    /// <param name="roundTrip">The longest round trip to another site.</param>
    public double At(TimeSpan now, long requests, TimeSpan latency, TimeSpan roundTrip = default)
    {
        var elapsed = now - _sampledAt;
        var count = requests - _requests;
        if (elapsed < Window) return _share;
        if (count < IdleRate * elapsed.TotalSeconds)
        {
            _share = 1;
            _baseline = null;
        }
        else Adjust((latency - _latency) / count, elapsed, noise: roundTrip / Math.Sqrt(count));
        _sampledAt = now;
        _requests = requests;
        _latency = latency;
        return _share;
    }

    /// <summary>
    /// Only some requests wait for another site, so the mean varies by chance. The noise is about two standard errors of that.
    /// </summary>
    private void Adjust(TimeSpan mean, TimeSpan elapsed, TimeSpan noise)
    {
        if (_baseline is not { } baseline || elapsed >= Undisturbed)
        {
            // Work at the full share may have disturbed this window. The next one then sets the baseline.
            _baseline = _share <= Min || elapsed >= Undisturbed ? mean : null;
            _share = Min;
            return;
        }
        // The load has fallen since the baseline was set.
        if (mean + noise < baseline / 2) _baseline = baseline * 0.9;
        else if (mean < baseline || _share <= Min) _baseline = baseline + ((mean - baseline) * BaselineWeight);
        _share = mean > (baseline * Tolerance) + noise ? Math.Max(Min, _share / 2) : Math.Min(1, _share * Growth);
    }
}
