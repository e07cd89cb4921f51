using KvStore.Redis.Commands.Streams;

namespace KvStore.Redis.Commands.Dumps;

/// <summary>Checks that the items from a file or a payload form a valid stream. One owner; not thread-safe.</summary>
internal sealed class StreamCheck
{
    private readonly HashSet<ReadOnlyMemory<byte>> _groups = new(BytesComparer.Instance);
    private readonly HashSet<ReadOnlyMemory<byte>> _consumers = new(BytesComparer.Instance);
    private readonly HashSet<StreamId> _pending = [];
    private ReadOnlyMemory<byte>? _group;
    private StreamId _last;
    private bool _hasCounters;
    private bool _hasIdempotence;

    /// <summary>The problem if the stream ends here, or null.</summary>
    public string? ProblemAtEnd => _hasCounters ? null : "The entries of a stream must be followed by an item with its last ID.";

    /// <summary>Adds the next item, and returns its problem, or null.</summary>
    public string? Add(StreamItem item) => item switch
    {
        StreamItem.Entry { Value: var entry } => Add(entry),
        StreamItem.Counters counters => Add(counters),
        StreamItem.Group group => ProblemAtEnd ?? Add(group),
        StreamItem.GroupConsumer consumer when IsCurrent(consumer.GroupName) =>
            _consumers.Add(consumer.Value.Name) ? null : "A group has the same consumer twice.",
        StreamItem.Pending pending
            when IsCurrent(pending.GroupName) && (pending.Value.IsReleased || _consumers.Contains(pending.Value.Consumer)) =>
            _pending.Add(pending.Value.Id) ? null : $"The entry {pending.Value.Id} is pending twice in one group.",
        StreamItem.Idempotence { Value: var state } => ProblemAtEnd ?? Add(state),
        StreamItem.IdempotentAdd => ProblemAtEnd,
        _ => "A consumer must follow its group, and a pending entry must follow its consumer.",
    };

    private string? Add(StreamEntry entry)
    {
        var before = _last;
        _last = entry.Id;
        return _hasCounters ? $"The entry {entry.Id} must precede the item with the stream's last ID."
            : entry.Id <= before ? $"The entry {entry.Id} must have a higher ID than {before}."
            : entry.Fields().Length is var count && (count == 0 || count % 2 != 0)
                ? $"The entry {entry.Id} must have at least one field, and a value for each."
            : null;
    }

    private string? Add(StreamItem.Counters counters)
    {
        var isSecond = _hasCounters;
        _hasCounters = true;
        return isSecond ? "A stream has one item with its last ID."
            : counters.LastId < _last ? $"The stream's last ID must be at least that of its last entry, {_last}."
            : null;
    }

    private string? Add(StreamItem.Group group)
    {
        _group = group.Name;
        _consumers.Clear();
        _pending.Clear();
        return _groups.Add(group.Name) ? null : "A stream has the same group twice.";
    }

    private string? Add(IdempotenceState state)
    {
        if (_hasIdempotence) return "A stream has one item with the settings of IDMP.";
        _hasIdempotence = true;
        return state.IsValid
            ? null
            : $"The duration of IDMP must be from 1 to {IdempotenceState.MaxSeconds:N0} seconds, "
                + $"and its size from 1 to {IdempotenceState.MaxSize:N0}.";
    }

    private bool IsCurrent(ReadOnlyMemory<byte> group) => _group is { } current && current.Span.SequenceEqual(group.Span);
}
