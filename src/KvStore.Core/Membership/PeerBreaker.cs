namespace KvStore.Core.Membership;

/// <summary>
/// A circuit breaker for requests to one peer. While closed, it allows requests. While open, it allows none until a pause has
/// elapsed. Requests after the pause are trials: a success closes the breaker, and a failure reopens it for twice as long. Not
/// thread-safe.
/// </summary>
internal sealed class PeerBreaker(BreakerOptions options)
{
    private int _consecutiveFailures;
    private int _failures;
    private int _requests;
    private int _openings;
    private TimeSpan _periodEnd;
    private TimeSpan _openUntil;
    private bool _isOpen;

    /// <summary>Whether requests may be sent now.</summary>
    public bool Allows(TimeSpan now) => !_isOpen || now >= _openUntil;

    /// <summary>Records a reply, whatever its content.</summary>
    public void OnSuccess(TimeSpan now)
    {
        Count(now);
        _consecutiveFailures = 0;
        _isOpen = false;
        _openings = 0;
    }

    /// <summary>Records a request that timed out or could not be sent.</summary>
    public void OnFailure(TimeSpan now)
    {
        Count(now);
        _consecutiveFailures++;
        _failures++;
        var tripped = _consecutiveFailures >= options.ConsecutiveFailures
            || (_requests >= options.MinRequests && _failures >= _requests * options.FailureRatio);
        if (_isOpen ? now >= _openUntil : tripped)
            Open(now);
    }

    /// <summary>
    /// Opens the breaker immediately because nothing can be sent. If it is already open, this counts as a failed trial.
    /// </summary>
    public void Trip(TimeSpan now)
    {
        if (Allows(now))
            Open(now);
    }

    private void Open(TimeSpan now)
    {
        _isOpen = true;
        var pause = Math.Min(options.OpenMax.Ticks, options.OpenMin.Ticks << Math.Min(_openings++, 20));
        _openUntil = now + TimeSpan.FromTicks(pause);
    }

    private void Count(TimeSpan now)
    {
        if (now >= _periodEnd)
        {
            _periodEnd = now + options.Period;
            _requests = 0;
            _failures = 0;
        }

        _requests++;
    }
}
