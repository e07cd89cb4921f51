using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;
using KvStore.Redis.Commands.Streams;

namespace KvStore.Redis.Commands.Dumps;

/// <summary>
/// Turns the cells of a stream into a consistent <see cref="StreamContent"/>, although the stream may have changed between the
/// pages in which they were read. Only its groups are held in memory. One owner; not thread-safe.
/// </summary>
/// <param name="entries">An empty spool, which receives the entries.</param>
internal sealed class StreamSpool(MemberSpool entries)
{
    /// <summary>The index of the first entry of each range (<see cref="IdRanges"/>).</summary>
    private readonly List<(uint Range, long Start)> _runs = [];

    private readonly List<Member> _others = [];
    private readonly List<StreamItem> _idempotence = [];
    private StreamId _highest;

    /// <summary>Adds a cell. Entries must come in the order of their names.</summary>
    public void Add(Member cell)
    {
        if (!StreamItem.IsEntry(cell))
        {
            if (StreamItem.Of(cell) is not { } item) return;
            if (StreamItem.IsOfIdempotence(cell)) _idempotence.Add(item);
            else _others.Add(cell);
            return;
        }
        var entry = StreamEntry.Of(cell);
        if (_runs.Count == 0 || _runs[^1].Range != entry.Range) _runs.Add((entry.Range, entries.Count));
        _highest = StreamId.Max(_highest, entry.Id);
        entries.Add(cell);
    }

    /// <summary>Returns the items of <see cref="ToContent"/>, and those that the encodings of Redis 7 cannot hold.</summary>
    public IEnumerable<StreamItem> ToItems() => StreamItem.AllOf(ToContent()).Concat(_idempotence);

    /// <summary>Returns the stream. Its entries can be read until the spool is disposed.</summary>
    public StreamContent ToContent()
    {
        var state = Members.OfSorted(ObjectType.Stream, _others.OrderBy(cell => cell.Name, BytesComparer.Order));
        var view = new StreamDraft(new ObjectDraft(KeyValue.Of(state), ObjectType.Stream, default));
        var isMerged = view.Header.HasIsolatedWriters;
        // A group's position in a merged stream depends on the first entries that it has not read.
        foreach (var entry in isMerged ? FirstUnread([.. ConsumerGroup.All(view).Select(group => group.Position)]) : [])
            state = state.With(entry.ToCell());
        var stream = StreamContent.Of(state);
        var all = Enumerable.Range(0, _runs.Count).Select(Run).DefaultIfEmpty([])
            .Aggregate((a, b) => StreamDraft.Merge(a, b, backwards: false));
        return stream with
        {
            Length = entries.Count,
            Entries = Distinct(all),
            LastId = StreamId.Max(stream.LastId, _highest),
            EntriesAdded = Math.Max(stream.EntriesAdded, entries.Count),
            Groups = [.. stream.Groups.Select(group => group with
            {
                EntriesRead = isMerged ? GroupPosition.Unknown : group.EntriesRead,
                Consumers = [.. group.Consumers.UnionBy(group.Pending.Select(OwnerOf), one => one.Name, BytesComparer.Instance)],
            })],
        };
    }

    /// <summary>Drops an entry whose ID both sides of a network partition have used, in different ranges.</summary>
    public static IEnumerable<StreamEntry> Distinct(IEnumerable<StreamEntry> entries)
    {
        var last = StreamId.Zero;
        foreach (var entry in entries)
        {
            if (entry.Id > last) yield return entry;
            last = entry.Id;
        }
    }

    /// <summary>The owner may have joined its group after the consumers were read.</summary>
    private static Consumer OwnerOf(PendingEntry entry) => new(entry.Consumer, entry.DeliveredAt, entry.DeliveredAt);

    private IEnumerable<StreamEntry> Run(int index) =>
        entries.From(_runs[index].Start).Select(StreamEntry.Of).TakeWhile(entry => entry.Range == _runs[index].Range);

    private IEnumerable<StreamEntry> FirstUnread(GroupPosition[] groups)
    {
        for (var i = 0; i < _runs.Count; i++)
        {
            var range = _runs[i].Range;
            var positions = new Queue<StreamId>(groups.Select(group => group.In(range)).Order());
            foreach (var entry in Run(i).TakeWhile(_ => positions.Count > 0))
            {
                if (entry.Id > positions.Peek()) yield return entry with { Encoded = default };
                while (positions.TryPeek(out var position) && entry.Id > position) positions.Dequeue();
            }
        }
    }
}
