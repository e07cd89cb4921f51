namespace KvStore.Redis.Server.Statistics;

/// <summary>A total, and its increase during the last complete second. It needs no timer. Thread-safe.</summary>
internal sealed class RateCounter
{
    private readonly Lock _lock = new();
    private long _total;
    private long _second;
    private long _totalAtSecond;
    private long _rate;

    public long Total => Volatile.Read(ref _total);

    public void Add(long amount, long nowMilliseconds)
    {
        Advance(nowMilliseconds / 1000);
        Interlocked.Add(ref _total, amount);
    }

    public long PerSecond(long nowMilliseconds)
    {
        Advance(nowMilliseconds / 1000);
        return Volatile.Read(ref _rate);
    }

    private void Advance(long second)
    {
        if (second <= Volatile.Read(ref _second)) return;
        lock (_lock)
        {
            if (second <= _second) return;
            var total = Total;
            _rate = second == _second + 1 ? total - _totalAtSecond : 0;
            _totalAtSecond = total;
            Volatile.Write(ref _second, second);
        }
    }
}
