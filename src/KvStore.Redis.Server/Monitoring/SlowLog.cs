using System.Text;
using KvStore.Wire;

namespace KvStore.Redis.Server.Monitoring;

/// <summary>
/// The latest slow commands of a node's connections. Under load most commands are slow, so a small one is kept as it is, and
/// formatted only when the log is read. Thread-safe.
/// </summary>
internal sealed class SlowLog
{
    /// <summary>The highest <see cref="MaxLength"/>. An entry has up to about 6 KiB.</summary>
    public const int LengthLimit = 10_000;

    private const int MaxWords = 32, MaxWordBytes = 128, SmallBytes = 4096;

    private readonly Lock _lock = new();
    private readonly Queue<Entry> _entries = new();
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
    public void Observe(RespSession session, PipelinedCommand command)
    {
        var microseconds = command.Duration.Ticks / TimeSpan.TicksPerMicrosecond;
        var threshold = SlowerThan;
        if (microseconds >= threshold && threshold >= 0)
            Add(session, command.Sent!, command.ArgumentBytes, microseconds, command.Origin?.Partitions ?? 0);
    }

    /// <summary>Returns the entries as SLOWLOG GET does, newest first.</summary>
    public List<RespReply> Entries()
    {
        Entry[] entries;
        lock (_lock) entries = [.. _entries.Reverse()];
        return [.. entries.Select(entry => entry.ToReply())];
    }

    /// <summary>Returns the newest entries for the web UI.</summary>
    public ReportProtocol.SlowLogExcerpt Newest(int count)
    {
        Entry[] entries;
        lock (_lock) entries = [.. _entries.Reverse().Take(count)];
        var threshold = SlowerThan;
        return new(threshold < 0 ? null : threshold, [.. entries.Select(entry => entry.ToReported())]);
    }

    public void Clear()
    {
        lock (_lock) _entries.Clear();
    }

    private static List<byte[]> WordsOf(RespCommand command) => LoggedCommand.Words(command, MaxWords, MaxWordBytes);

    private void Add(RespSession session, RespCommand command, long argumentBytes, long microseconds, int partitions)
    {
        object kept = argumentBytes <= SmallBytes && !LoggedCommand.MayHoldSecret(command) ? command : WordsOf(command);
        var name = session.Name;
        var at = session.Runtime.Time.GetUtcNow();
        if (name.Length > MaxWordBytes) name = name[..MaxWordBytes];
        lock (_lock)
        {
            _entries.Enqueue(new Entry(_nextId++, at, microseconds, kept, session.Peer, name) { Partitions = partitions });
            Trim();
        }
    }

    private void Trim()
    {
        while (_entries.Count > _maxLength) _entries.Dequeue();
    }

    /// <summary>Its command is a <see cref="RespCommand"/>, or the words to show.</summary>
    private readonly record struct Entry(long Id, DateTimeOffset At, long Microseconds, object Command, string Peer, string Name)
    {
        public int Partitions { get; init; }

        private List<byte[]> Sent => Command as List<byte[]> ?? WordsOf((RespCommand)Command);

        /// <summary>Clients expect exactly six fields, so the note is one more word, like that on omitted arguments.</summary>
        private List<byte[]> Words =>
            Partitions > 1 ? [.. Sent, Encoding.ASCII.GetBytes($"... (across {Partitions} partitions)")] : Sent;

        public RespReply.Array ToReply() => new(
        [
            new RespReply.Integer(Id), new RespReply.Integer(At.ToUnixTimeSeconds()), new RespReply.Integer(Microseconds),
            new RespReply.Array(Words.ConvertAll(word => new RespReply.Bulk(word))), RespReply.OfText(Peer),
            RespReply.OfText(Name),
        ]);

        public ReportProtocol.SlowCommand ToReported() =>
            new(At.ToUnixTimeMilliseconds(), Microseconds, [.. Words.Select(WithinReportLimit)], Peer, Name);

        /// <summary>Only arguments are abbreviated. A peer could not decode an unknown command's long name.</summary>
        private static ReadOnlyMemory<byte> WithinReportLimit(byte[] word) =>
            word.AsMemory(0, Math.Min(word.Length, ReportProtocol.MaxWordBytes));
    }
}
