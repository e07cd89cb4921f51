using KvStore.Core.Objects;
using KvStore.Redis.Commands.Streams;

namespace KvStore.Redis.Commands.Dumps;

/// <summary>
/// Decodes a stream in any of Redis's encodings. It holds one node of entries, or the pending entries of one group, at a time.
/// One owner; not thread-safe.
/// </summary>
internal sealed class RdbStreamReader(PayloadReader reader, RdbType type)
{
    private StreamId _first;
    private long _length;

    /// <exception cref="RdbFormatException">The data is damaged.</exception>
    public IEnumerable<Member> Cells()
    {
        var check = new StreamCheck();
        foreach (var item in Items())
        {
            // A string that is too large is read as empty. The value is then refused, and the rest is only skipped.
            if (reader.OmittedBytes > 0 || reader.IsValueInvalid || !Require(check.Add(item) is null)) continue;
            foreach (var cell in item.ToCells()) yield return cell;
        }
    }

    private IEnumerable<StreamItem> Items()
    {
        for (var nodes = reader.Length(); nodes > 0; nodes--)
        {
            var master = reader.Text();
            var packed = reader.Text();
            if (reader.OmittedBytes > 0 || !Require(master.Length == StreamId.Size)) continue;
            foreach (var entry in reader.Unpack(() => StreamNode.Read(StreamId.Read(master.Span), packed)))
            {
                if (_length++ == 0) _first = entry.Id;
                yield return new StreamItem.Entry(entry);
            }
        }
        var counters = Counters();
        yield return counters;
        for (var groups = reader.Length(); groups > 0; groups--)
        {
            foreach (var item in Group(counters)) yield return item;
        }
        if (type < RdbType.Stream4) yield break;
        foreach (var item in Idempotence()) yield return item;
    }

    private StreamItem.Counters Counters()
    {
        var length = reader.Length();
        var last = Id();
        Require(length == _length);
        if (type < RdbType.Stream2) return new StreamItem.Counters(last, StreamId.Zero, length);
        Id(); // that of the first entry
        return new StreamItem.Counters(last, Id(), AtLeast(0));
    }

    private IEnumerable<StreamItem> Group(StreamItem.Counters stream)
    {
        var group = reader.Text();
        var last = Id();
        yield return new StreamItem.Group(
            group, last, type >= RdbType.Stream2 ? AtLeast(GroupPosition.Unknown) : EntriesThrough(last, stream));
        var unowned = new Dictionary<StreamId, PendingEntry>();
        var hasUnnamed = false;
        for (var left = reader.Length(); left > 0; left--)
        {
            var entry = new PendingEntry(RawId(), Consumer: default, Time(), AtLeast(0));
            Require(unowned.TryAdd(entry.Id, entry));
        }
        for (var consumers = reader.Length(); consumers > 0; consumers--)
        {
            var name = reader.Text();
            var seenAt = Time();
            hasUnnamed |= name.IsEmpty;
            var activeAt = type >= RdbType.Stream3 ? Time() : seenAt;
            yield return new StreamItem.GroupConsumer(group, new Consumer(name, seenAt, activeAt));
            for (var left = reader.Length(); left > 0; left--) yield return Owned(name);
        }
        // XNACK of Redis 8.8 leaves entries without an owner. XPENDING shows them with an empty name, and they stay claimable.
        var released = type >= RdbType.Stream5 ? reader.Length() : 0;
        if (released > 0 && !hasUnnamed)
            yield return new StreamItem.GroupConsumer(group, new Consumer(default, 0, Consumer.Never));
        for (; released > 0; released--) yield return Owned(consumer: default);
        Require(unowned.Count == 0);

        StreamItem.Pending Owned(ReadOnlyMemory<byte> consumer)
        {
            Require(unowned.Remove(RawId(), out var entry));
            return new StreamItem.Pending(group, entry with { Consumer = consumer });
        }
    }

    /// <summary>Redis 6 does not count the entries that a group has read. Later servers infer the count in these cases.</summary>
    private long EntriesThrough(StreamId id, StreamItem.Counters stream) =>
        _length == 0 || id < _first ? 0 : id == stream.LastId ? _length : id == _first ? 1 : GroupPosition.Unknown;

    private IEnumerable<StreamItem> Idempotence()
    {
        var seconds = AtLeast(0);
        var size = AtLeast(0);
        for (var producers = reader.Length(); producers > 0; producers--)
        {
            var producer = reader.Text();
            for (var left = reader.Length(); left > 0; left--)
                yield return new StreamItem.IdempotentAdd(AddName.Of(producer, message: reader.Text()), Id());
        }
        var state = new IdempotenceState(seconds, size, Added: AtLeast(0), Duplicates: AtLeast(0));

        // Redis writes these fields for every stream. With their cell, XINFO STREAM has fields that older clients reject.
        if (state != IdempotenceState.Default) yield return new StreamItem.Idempotence(state);
    }

    private long AtLeast(long least)
    {
        var number = unchecked((long)reader.Unsigned());
        return Require(number >= least) ? number : least;
    }

    /// <summary>The rest of an invalid stream is still read, so that the keys after it can be imported.</summary>
    private bool Require(bool condition)
    {
        reader.IsValueInvalid |= !condition;
        return condition;
    }

    private long Time() => reader.Number(sizeof(long));

    private StreamId Id() => new(reader.Unsigned(), reader.Unsigned());

    private StreamId RawId() => StreamId.Read(reader.Take(StreamId.Size).Span);
}
