namespace KvStore.Http.Api;

/// <summary>Counts events by name in windows of one minute. A window begins with its first event. Thread-safe.</summary>
internal sealed class MinuteCounter(TimeProvider time)
{
    private readonly Dictionary<string, int> _counts = [];
    private readonly Lock _gate = new();
    private long _begun;

    /// <summary>Counts an event, and returns the number of events with this name in the current window.</summary>
    public int Add(string name)
    {
        lock (_gate)
        {
            if (time.GetElapsedTime(_begun) >= TimeSpan.FromMinutes(1)) _counts.Clear();
            if (_counts.Count == 0) _begun = time.GetTimestamp();
            return _counts[name] = _counts.GetValueOrDefault(name) + 1;
        }
    }
}
