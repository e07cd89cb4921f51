namespace KvStore.Listeners.Requests;

/// <summary>
/// Limits the bytes of a port's large requests in flight to what the cluster finishes promptly. Admission counts only requests,
/// and the memory budget says nothing about speed. The others wait in order, before their timeouts begin. Thread-safe.
/// <para>Invariant: a request waits only while another is in flight, and that one ends by its timeout.</para>
/// </summary>
internal sealed class ByteWindow(TimeProvider time)
{
    /// <summary>Smaller requests are left to admission.</summary>
    public const int MinRequestBytes = 64 << 10;

    private const long Floor = 2 << 20, Ceiling = 64 << 20;

    /// <summary>A request should take this fraction of its timeout.</summary>
    private const double Aim = 0.1;

    private readonly Lock _lock = new();
    private readonly Queue<Entry> _waiting = new();
    private long _limit = Floor, _inFlight;

    public bool HasWaiting
    {
        get
        {
            lock (_lock) return _waiting.Count > 0;
        }
    }

    /// <summary>Starts an entry now or later.</summary>
    public void Add(Entry entry)
    {
        entry.Since = time.GetTimestamp();
        lock (_lock) _waiting.Enqueue(entry);
        StartNext();
    }

    /// <summary>Returns an entry once it has started, or null for a small request.</summary>
    public async ValueTask<Entry?> Enter(long bytes, TimeSpan timeout)
    {
        if (bytes < MinRequestBytes) return null;
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var entry = new Entry((int)Math.Min(bytes, Ceiling), timeout, _ => started.TrySetResult());
        Add(entry);
        await started.Task;
        return entry;
    }

    /// <param name="entry">An entry that has started.</param>
    /// <param name="isServed">False for a refusal or failure, whose speed proves nothing.</param>
    public void End(Entry entry, bool isServed)
    {
        var (elapsed, aim) = (time.GetElapsedTime(entry.Since), entry.Timeout * Aim);
        var fitting = (long)(entry.InFlight * (elapsed <= aim / 2 ? 2 : aim / elapsed));
        lock (_lock)
        {
            _inFlight -= entry.Bytes;
            if (elapsed > aim) _limit = Math.Clamp(fitting, Floor, _limit);
            else if (isServed) _limit = Math.Clamp(fitting, _limit, Ceiling);
        }
        StartNext();
    }

    private void StartNext()
    {
        while (TakeNext() is { } next)
        {
            var waited = time.GetElapsedTime(next.Since);
            next.Since = time.GetTimestamp();
            if (next.TryStart(waited)) continue;
            lock (_lock) _inFlight -= next.Bytes;
        }
    }

    private Entry? TakeNext()
    {
        lock (_lock)
        {
            if (_inFlight >= _limit || !_waiting.TryDequeue(out var next)) return null;
            next.InFlight = _inFlight += next.Bytes;
            return next;
        }
    }

    /// <param name="Bytes">The size of the request's value or reservation.</param>
    /// <param name="Timeout">Its timeout.</param>
    /// <param name="TryStart">Is given the time for which it has waited. Returns false if the request has ended instead.</param>
    internal sealed record Entry(int Bytes, TimeSpan Timeout, Func<TimeSpan, bool> TryStart)
    {
        /// <summary>The timestamp at which it was added, and later that at which it started.</summary>
        public long Since { get; set; }

        /// <summary>The bytes in flight once it had started.</summary>
        public long InFlight { get; set; }
    }
}
