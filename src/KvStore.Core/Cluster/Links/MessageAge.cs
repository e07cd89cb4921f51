namespace KvStore.Core.Links;

/// <summary>
/// Estimates the age of messages from one peer process without synchronized clocks. The age is the local receive time minus the
/// peer's send time, minus the smallest such difference observed. Not thread-safe.
/// <para>Invariants: (1) while drift stays within the limit, the age never exceeds the message's transit time plus the drift
/// during it, so nothing is dropped early; (2) the age is too low by at most the transit time of the fastest message plus the
/// possible drift since then.</para>
/// </summary>
/// <param name="maxDrift">The maximum drift between the two clocks, as a fraction of elapsed time.</param>
internal sealed class MessageAge(double maxDrift)
{
    private TimeSpan _minDelay;
    private TimeSpan _sampledAt;
    private bool _hasSample;

    /// <summary>Returns the age of a message that has just arrived. Both clocks are monotonic.</summary>
    public TimeSpan OnReceived(TimeSpan sentAt, TimeSpan now)
    {
        var difference = now - sentAt;
        var minDelay = _minDelay + (now - _sampledAt) * maxDrift;
        _minDelay = !_hasSample || difference < minDelay ? difference : minDelay;
        _hasSample = true;
        _sampledAt = now;
        return difference - _minDelay;
    }

    /// <summary>Returns a time that the peer's clock has certainly reached at a local time. It needs one message.</summary>
    public TimeSpan EarliestPeerTime(TimeSpan at) => at - _minDelay - (at - _sampledAt).Duration() * maxDrift;
}
