namespace KvStore.Core.Health;

/// <summary>The shortest duration of the current and the previous period. Not thread-safe.</summary>
internal sealed class RecentMinimum(TimeSpan period)
{
    private TimeSpan _current = TimeSpan.MaxValue, _previous = TimeSpan.MaxValue, _since;

    public bool IsKnown => _current != TimeSpan.MaxValue;

    /// <summary>Zero until it is known.</summary>
    public TimeSpan Value => !IsKnown ? TimeSpan.Zero : _current < _previous ? _current : _previous;

    public void Add(TimeSpan duration, TimeSpan now)
    {
        if (now - _since >= period)
        {
            _previous = _current;
            _current = TimeSpan.MaxValue;
            _since = now;
        }
        if (duration < _current) _current = duration;
    }
}
