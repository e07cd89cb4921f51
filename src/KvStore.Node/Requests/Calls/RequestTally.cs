namespace KvStore.Node.Calls;

/// <summary>Counts the requests that one port has answered on one kind of data. Thread-safe.</summary>
/// <param name="port">The value of the label "port".</param>
/// <param name="data">The value of the label "data".</param>
internal sealed class RequestTally(string port, string data)
{
    private static readonly TimeSpan LongWait = TimeSpan.FromMilliseconds(250);

    private long _done, _failed;
    private volatile Period _current = new();
    private Period _previous = new();

    public string Port => port;

    public string Data => data;

    /// <summary>Includes the requests whose errors are the client's own, such as a wrong type or a missing right.</summary>
    public long Done => Volatile.Read(ref _done);

    /// <summary>The requests that the cluster could not serve, or whose outcome is unknown.</summary>
    public long Failed => Volatile.Read(ref _failed);

    public void Count(bool hasFailed)
    {
        if (hasFailed) Interlocked.Increment(ref _failed);
        else Interlocked.Increment(ref _done);
    }

    /// <summary>Counts a request that has ended with its connection. After a long wait, its client has timed out.</summary>
    public void CountAbandoned(TimeSpan waited)
    {
        if (waited >= LongWait) Count(hasFailed: true);
    }

    /// <summary>Records a request that may never be answered. Its reply counts only if <see cref="Period.TryEnd"/>.</summary>
    public Period Begin()
    {
        var period = _current;
        period.Begin();
        return period;
    }

    /// <summary>Counts the unanswered requests that began before the previous call as failed. One timer calls it.</summary>
    public void ExpireUnanswered()
    {
        Interlocked.Add(ref _failed, _previous.Close());
        _previous = _current;
        _current = new Period();
    }

    /// <summary>The number of unanswered requests that began between two expiries, which spares each a timer.</summary>
    internal sealed class Period
    {
        private long _open;

        public void Begin() => Interlocked.Increment(ref _open);

        /// <summary>Returns false if the request has already been counted as failed.</summary>
        public bool TryEnd() => Interlocked.Decrement(ref _open) >= 0;

        public long Close() => Interlocked.Exchange(ref _open, 0);
    }
}
