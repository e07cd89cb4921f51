namespace KvStore.Redis.Commands.Streams;

/// <summary>
/// Computes a group's <c>entries-read</c> and <c>lag</c> by the rules of Redis, which leave them unknown in some cases. Those
/// rules assume that entries arrive in order, so in a stream with isolated writers the undelivered entries are counted instead.
/// A snapshot of the stream's counters; one owner.
/// </summary>
internal sealed class GroupProgress(StreamDraft stream)
{
    private const long Unknown = GroupPosition.Unknown;

    private readonly StreamHeader _header = stream.Header;
    private readonly long _length = stream.Length, _added = stream.EntriesAdded;
    private readonly StreamId _first = stream.First?.Id ?? StreamId.Zero;

    public long? EntriesRead(GroupPosition position) =>
        _header.HasIsolatedWriters ? _added - stream.CountAfter(position)
        : position.EntriesRead == Unknown ? null : position.EntriesRead;

    public long? Lag(GroupPosition position)
    {
        if (_header.HasIsolatedWriters) return stream.CountAfter(position);
        var last = position.LastId;
        if (_length == 0 || (last < _first && _header.MaxDeletedId < _first)) return _length;
        var read = position.EntriesRead != Unknown && !HasDeletionsFrom(last) ? position.EntriesRead : CountThrough(last);
        return read == Unknown ? null : _added - read;
    }

    /// <summary>Returns the position after the delivery of an entry.</summary>
    public GroupPosition After(GroupPosition position, StreamEntry entry)
    {
        var isCounting = position.EntriesRead is not (Unknown or long.MaxValue)
            && position.LastId >= _first && !HasDeletionsFrom(position.LastId);
        return position.After(entry.Range, entry.Id) with
        {
            EntriesRead = isCounting ? position.EntriesRead + 1 : CountThrough(entry.Id),
        };
    }

    private bool HasDeletionsFrom(StreamId id) => _header.MaxDeletedId != StreamId.Zero && id <= _header.MaxDeletedId;

    /// <summary>Returns how many entries were ever added up to an ID, if the counters of a non-empty stream tell.</summary>
    private long CountThrough(StreamId id)
    {
        if (id != StreamId.Zero && id < _header.MaxDeletedId) return Unknown;
        if (id == _header.LastId) return _added;
        return id > _first || _header.MaxDeletedId >= _first ? Unknown : _added - _length + (id == _first ? 1 : 0);
    }
}
