namespace KvStore.Core.Gossip;

/// <summary>
/// A failure detector for one peer, after Hayashibara et al., "The phi accrual failure detector" (2004). Phi is -log10 of the
/// probability that a heartbeat still arrives after the current silence, assuming that the last <see cref="WindowSize"/>
/// intervals are normally distributed. Each recorded interval is capped near the point where suspicion begins, so an outage does
/// not distort the distribution and a lasting slowdown is learned gradually. Not thread-safe.
/// </summary>
internal sealed class PhiDetector(GossipOptions options)
{
    /// <summary>The number of intervals in the sample window.</summary>
    public const int WindowSize = 64;

    private readonly float[] _window = new float[WindowSize];
    private TimeSpan _last;
    private int _beats;
    private int _samples;
    private double _sum;
    private double _sumOfSquares;

    /// <summary>Records a heartbeat, whether it arrived directly or through other nodes.</summary>
    public void OnBeat(TimeSpan now)
    {
        if (_beats++ > 0)
            AddSample((float)Math.Min((now - _last).TotalSeconds, MaxInterval()));
        _last = now;
    }

    /// <summary>Subtracts a pause of this process from the current silence.</summary>
    public void OnLocalPause(TimeSpan pause, TimeSpan now) => _last = _last + pause < now ? _last + pause : now;

    /// <summary>Returns the current phi value; 0 before the first heartbeat.</summary>
    public double Phi(TimeSpan now)
    {
        if (_beats == 0)
            return 0;
        var (mean, deviation) = Distribution();
        var silence = (now - _last - options.AcceptablePause).TotalSeconds;
        return silence <= 0 ? 0 : MinusLogOfTail((silence - mean) / deviation);
    }

    private (double Mean, double Deviation) Distribution()
    {
        var mean = _samples == 0 ? options.Interval.TotalSeconds : _sum / _samples;
        var variance = _samples < 2 ? Math.Pow(mean / 4, 2) : Math.Max(0, _sumOfSquares / _samples - mean * mean);
        return (mean, Math.Max(Math.Sqrt(variance), options.MinDeviation.TotalSeconds));
    }

    /// <summary>
    /// Returns the approximate silence at which suspicion begins. A tail of 10^-8 is five to six standard deviations out.
    /// </summary>
    private double MaxInterval()
    {
        var (mean, deviation) = Distribution();
        return mean + options.AcceptablePause.TotalSeconds + 6 * deviation;
    }

    /// <summary>
    /// Returns -log10 of the upper tail of the normal distribution, by the logistic approximation 1 / (1 + e^(y (1.5976 +
    /// 0.070566 y^2))). Large values are computed in log space, because the tail itself would underflow.
    /// </summary>
    private static double MinusLogOfTail(double y)
    {
        var exponent = y * (1.5976 + 0.070566 * y * y);
        var log = exponent > 30 ? exponent : Math.Log(1 + Math.Exp(exponent));
        return log / Math.Log(10);
    }

    private void AddSample(float interval)
    {
        var slot = (_beats - 2) % WindowSize;
        if (_samples == WindowSize)
        {
            _sum -= _window[slot];
            _sumOfSquares -= (double)_window[slot] * _window[slot];
        }
        else
        {
            _samples++;
        }

        _window[slot] = interval;
        _sum += interval;
        _sumOfSquares += (double)interval * interval;
    }
}
