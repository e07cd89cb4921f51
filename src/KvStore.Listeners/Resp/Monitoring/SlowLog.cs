namespace KvStore.Listeners.Resp.Monitoring;

/// <summary>The latest slow commands of a node's connections. Thread-safe.</summary>
internal sealed class SlowLog
{
    /// <summary>The highest <see cref="MaxLength"/>. An entry has up to about 6 KiB.</summary>
    public const int LengthLimit = 10_000;

    private const int MaxWords = 32, MaxWordBytes = 128;

    private readonly Lock _lock = new();
    private readonly Queue<RespReply> _entries = new();
    private long _slowerThan = 10_000, _maxLength = 128, _nextId;

    /// <summary>The duration in microseconds from which a command is logged; negative for none.</summary>
    public long SlowerThan
    {
        get => Volatile.Read(ref _slowerThan);
        set => Volatile.Write(ref _slowerThan, value);
    }

    public long MaxLength
    {
        get => Volatile.Read(ref _maxLength);
        set
        {
            lock (_lock)
            {
                _maxLength = value;
                Trim();
            }
        }
    }

    /// <summary>Logs a command if it was slow.</summary>
    public void Observe(RespSession session, RespCommand command, TimeSpan duration)
    {
        var (microseconds, threshold) = (duration.Ticks / TimeSpan.TicksPerMicrosecond, SlowerThan);
        if (microseconds >= threshold && threshold >= 0) Add(session, command, microseconds);
    }

    /// <summary>Returns the entries as SLOWLOG GET does, newest first.</summary>
    public List<RespReply> Entries()
    {
        lock (_lock) return [.. _entries.Reverse()];
    }

    public void Clear()
    {
        lock (_lock) _entries.Clear();
    }

    private void Add(RespSession session, RespCommand command, long microseconds)
    {
        var words = LoggedCommand.Words(command, MaxWords, MaxWordBytes).ConvertAll(word => new RespReply.Bulk(word));
        var name = session.Name;
        lock (_lock)
        {
            _entries.Enqueue(new RespReply.Array(
            [
                new RespReply.Integer(_nextId++), new RespReply.Integer(session.Runtime.Time.GetUtcNow().ToUnixTimeSeconds()),
                new RespReply.Integer(microseconds), new RespReply.Array(words), RespReply.OfText(session.Peer),
                RespReply.OfText(name[..Math.Min(name.Length, MaxWordBytes)]),
            ]));
            Trim();
        }
    }

    private void Trim()
    {
        while (_entries.Count > _maxLength) _entries.Dequeue();
    }
}
