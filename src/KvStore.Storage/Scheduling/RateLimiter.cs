namespace KvStore.Storage.Scheduling;

/// <summary>
/// Limits the combined bytes per second of several threads by making each sleep for its share. It does not sleep while the store
/// is closing.
/// </summary>
internal sealed class RateLimiter(IEngineScheduler scheduler, long bytesPerSecond, Func<bool> closing)
{
    private static readonly TimeSpan LongestSleep = TimeSpan.FromMilliseconds(100);
    private readonly Lock _lock = new();
    private TimeSpan _freeAt;

    /// <summary>Blocks until these bytes fit the rate, and then for a further delay.</summary>
    internal void Take(long bytes, TimeSpan delay = default)
    {
        TimeSpan wait = delay;
        if (bytesPerSecond > 0)
        {
            lock (_lock)
            {
                TimeSpan now = scheduler.Now;
                _freeAt = (_freeAt > now ? _freeAt : now) + TimeSpan.FromSeconds((double)bytes / bytesPerSecond);
                wait += _freeAt - now;
            }
        }

        for (; wait > TimeSpan.Zero && !closing(); wait -= LongestSleep)
            scheduler.Sleep(wait < LongestSleep ? wait : LongestSleep);
    }
}
