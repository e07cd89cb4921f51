using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Streams;

/// <summary>
/// A command's view of a consumer group: its position, consumers and pending entries. One owner; not thread-safe.
/// <para>Invariants: (1) a command that writes a pending entry also writes its consumer, and one that writes a consumer also
/// writes the position, so a concurrent removal leaves no orphan; (2) an ID is pending for several consumers only if each side of
/// a network partition delivered it, and only until it is acknowledged or claimed.</para>
/// </summary>
internal sealed class ConsumerGroup
{
    private const int SeenMilliseconds = 5000;

    private readonly ObjectDraft _cells;
    private readonly byte[] _consumers, _pending;

    private ConsumerGroup(StreamDraft stream, ReadOnlyMemory<byte> name, GroupPosition position)
    {
        Stream = stream;
        Name = name;
        Position = position;
        _cells = stream.Cells;
        _consumers = CellNames.Consumers(name.Span);
        _pending = CellNames.Pending(name.Span);
    }

    public StreamDraft Stream { get; }

    public ReadOnlyMemory<byte> Name { get; }

    public GroupPosition Position { get; private set; }

    public long Now => _cells.At.Now;

    public long ConsumerCount => _cells.Under(_consumers).Count;

    public long PendingCount => _cells.Under(_pending).Count;

    public long ReleasedCount => PendingCount - _cells.Under(CellNames.Owned(Name.Span)).Count;

    /// <summary>The consumers in name order.</summary>
    public IEnumerable<Consumer> Consumers =>
        _cells.Walk(_cells.Under(_consumers)).Select(cell => Consumer.Of(cell, _consumers.Length));

    public static ConsumerGroup? Find(StreamDraft stream, ReadOnlyMemory<byte> name)
    {
        var prefix = CellNames.Group(name.Span);
        var versions = stream.Cells.Under(prefix);
        return versions.Count == 0
            ? null
            : new ConsumerGroup(
                stream, name,
                stream.Cells.Walk(versions).Select(cell => GroupPosition.Decode(cell.Name[prefix.Length..]))
                    .Aggregate(GroupPosition.Join));
    }

    /// <summary>Enumerates a stream's groups in name order.</summary>
    public static IEnumerable<ConsumerGroup> All(StreamDraft stream) =>
        stream.Cells.Walk(stream.Cells.Under(CellNames.Groups)).Select(cell => (ReadOnlyMemory<byte>)CellNames.GroupOf(cell))
            .Distinct(BytesComparer.Instance).Select(name => Find(stream, name)!);

    public static void Create(StreamDraft stream, ReadOnlyMemory<byte> name, GroupPosition position) =>
        new ConsumerGroup(stream, name, position).MoveTo(position);

    public void MoveTo(GroupPosition position)
    {
        _cells.ReplaceUnder(CellNames.Group(Name.Span), position.Encode());
        Position = position;
    }

    public void Destroy()
    {
        foreach (var prefix in new[] { CellNames.Owned(Name.Span), _pending, _consumers, CellNames.Group(Name.Span) })
            _cells.Remove(_cells.Under(prefix));
    }

    public Consumer? FindConsumer(ReadOnlyMemory<byte> name) =>
        _cells.Find((byte[])[.. _consumers, .. name.Span]) is { } cell ? Consumer.Of(cell, _consumers.Length) : null;

    /// <summary>Records an attempt to read or claim, creating the consumer if necessary, and writes the position.</summary>
    /// <param name="name">The consumer's name.</param>
    /// <param name="isActive">Whether it has become the owner of an entry.</param>
    /// <param name="position">The group's new position, if it has moved.</param>
    public void Touch(ReadOnlyMemory<byte> name, bool isActive, GroupPosition? position = null)
    {
        var consumer = new Consumer(name, Now, isActive ? Now : FindConsumer(name)?.ActiveAt ?? Consumer.Never);
        var cell = consumer.ToCell(Name.Span);
        _cells.Put(cell.Name, cell.Value);
        MoveTo(position ?? Position);
    }

    /// <summary>Records an attempt that found nothing, but only every few seconds, so that polling rarely writes.</summary>
    public void MarkSeen(ReadOnlyMemory<byte> name)
    {
        if (FindConsumer(name) is not { } known || known.SeenAt <= Now - SeenMilliseconds) Touch(name, isActive: false);
    }

    /// <summary>Removes a consumer with its pending entries, and returns their number.</summary>
    public long RemoveConsumer(ReadOnlyMemory<byte> name)
    {
        var count = PendingCountOf(name);
        foreach (var entry in PendingOf(name, StreamId.Zero, StreamId.Highest).ToList()) Remove(entry);
        _cells.Remove((byte[])[.. _consumers, .. name.Span]);
        return count;
    }

    public long PendingCountOf(ReadOnlyMemory<byte> consumer) => _cells.Under(CellNames.Owned(Name.Span, consumer.Span)).Count;

    /// <summary>Enumerates a snapshot of the pending entries of an inclusive interval, in ID order.</summary>
    public IEnumerable<PendingEntry> Pending(StreamId first, StreamId last, bool backwards = false) =>
        _cells.Walk(_cells.Between(_pending, first, last), backwards).Select(cell => PendingEntry.Of(cell, _pending.Length));

    /// <summary>Enumerates one consumer's pending entries. None may be removed before the enumeration has reached it.</summary>
    public IEnumerable<PendingEntry> PendingOf(ReadOnlyMemory<byte> consumer, StreamId first, StreamId last) =>
        _cells.Walk(_cells.Between(CellNames.Owned(Name.Span, consumer.Span), first, last))
            .Select(owned => _cells.Find((byte[])[.. _pending, .. CellNames.IdOf(owned).ToBytes(), .. consumer.Span]))
            .Where(cell => cell is not null).Select(cell => PendingEntry.Of(cell!.Value, _pending.Length));

    /// <summary>Returns the latest delivery of an entry, or null if it is not pending.</summary>
    public PendingEntry? FindPending(StreamId id) =>
        Pending(id, id).OrderByDescending(entry => entry.DeliveredAt).Cast<PendingEntry?>().FirstOrDefault();

    /// <summary>Makes an entry pending for one consumer only. The caller must also <see cref="Touch"/> that consumer.</summary>
    public void Assign(PendingEntry entry)
    {
        Acknowledge(entry.Id);
        foreach (var cell in entry.ToCells(Name.Span)) _cells.Put(cell.Name, cell.Value);
    }

    /// <summary>Makes an entry pending without an owner, and writes the position.</summary>
    public void Release(StreamId id, long deliveries)
    {
        Assign(new PendingEntry(id, Consumer: default, DeliveredAt: 0, deliveries));
        MoveTo(Position);
    }

    /// <summary>Whether an entry of a range is still to be delivered or acknowledged.</summary>
    public bool Needs(uint range, StreamId id) => id > Position.In(range) || _cells.Between(_pending, id, id).Count > 0;

    /// <summary>Removes an ID from the pending entries, and returns whether it was among them.</summary>
    public bool Acknowledge(StreamId id)
    {
        var deliveries = Pending(id, id).ToList();
        deliveries.ForEach(Remove);
        return deliveries.Count > 0;
    }

    private void Remove(PendingEntry entry)
    {
        foreach (var cell in entry.BothCells(Name.Span)) _cells.Remove(cell.Name);
    }
}
