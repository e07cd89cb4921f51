using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// The one way from a partition to another. An entry is a change for its destination, and is written in the same batch as the
/// change that causes it. It stays until the destination has applied it. The entries of a destination are numbered consecutively,
/// so that no operation needs a scan. Owned by a <see cref="BatchContext"/>.
/// <para>A destination may have applied entries that a rewind has lost, so each rewind begins a new range of numbers. Where a
/// queue continues in a later range, a <em>jump</em> takes the place of the next entry.</para>
/// </summary>
internal sealed class Outbox
{
    /// <summary>From this size on, the outbox takes no more entries.</summary>
    public const long MaxBytes = 64 << 20;

    private const int DeliveryBytes = 256 << 10;
    private const int MaxRemovals = 4096;
    private const int RangeBits = 48;

    /// <summary>The first byte of a jump, with which no change begins. The next number follows.</summary>
    private const byte Jump = 0xFF;

    private readonly BatchContext _batch;
    private readonly SortedList<PartitionId, (ulong First, ulong Last)> _queues = [];

    /// <summary>At least the highest number that any entry has had.</summary>
    private ulong _sequence;
    private long _bytes;
    private bool _isChanged;

    public Outbox(BatchContext batch)
    {
        _batch = batch;
        if (!batch.Rows.TryGet(RowKeys.OutboxTotals, out var value)) return;
        var reader = new FieldReader(value);
        _sequence = reader.Number();
        _bytes = reader.Count();
        for (var count = reader.Items(); count > 0; count--)
            _queues.Add(new PartitionId((int)reader.Count()), (reader.Number(), reader.Number()));
    }

    public bool IsFull => _bytes >= MaxBytes;

    /// <summary>The size of the entries.</summary>
    public long Bytes => _bytes;

    /// <summary>The newest entry of each destination that has entries.</summary>
    public OutboxMark[] Newest
    {
        get
        {
            var marks = new OutboxMark[_queues.Count];
            for (var i = 0; i < marks.Length; i++) marks[i] = new(_queues.GetKeyAtIndex(i), _queues.GetValueAtIndex(i).Last);
            return marks;
        }
    }

    /// <summary>Returns the number of rewinds that preceded an entry.</summary>
    public static int RewindsBefore(ulong sequence) => (int)(sequence >> RangeBits);

    /// <summary>Whether an entry is still stored. If not, its destination has applied it.</summary>
    public bool Holds(OutboxMark mark) => _queues.TryGetValue(mark.Destination, out var queue) && queue.First <= mark.Sequence;

    public OutboxMark Add(PartitionId destination, DeferredChange change)
    {
        _sequence = Math.Max(_sequence, (ulong)_batch.Ring.Rewinds.Count << RangeBits) + 1;
        var (first, last) = _queues.TryGetValue(destination, out var queue)
            ? (queue.First, queue.Last + 1)
            : (_sequence, _sequence);
        if (RewindsBefore(last) < RewindsBefore(_sequence))
        {
            _batch.Rows.Put(RowKeys.OutboxEntry(destination, last), (byte[])[Jump, .. RowKeys.BigEndian(_sequence)]);
            last = _sequence;
        }
        var entry = change.Encode();
        _batch.Rows.Put(RowKeys.OutboxEntry(destination, last), entry);
        _queues[destination] = (first, last);
        _bytes += entry.Length;
        _isChanged = true;
        return new OutboxMark(destination, last);
    }

    /// <summary>Deletes a limited number of the entries that their destinations have applied.</summary>
    public void Remove(IReadOnlyDictionary<PartitionId, ulong> delivered)
    {
        var left = MaxRemovals;
        foreach (var (destination, (first, last)) in _queues.ToArray())
        {
            var next = first;
            var end = Math.Min(last, delivered.GetValueOrDefault(destination));
            for (; next <= end && left > 0 && !_batch.HasReadEnough; next++, left--)
            {
                var place = next;
                _bytes -= Read(destination, ref next).Length;
                if (place != next) _batch.Rows.Delete(RowKeys.OutboxEntry(destination, place));
                _batch.Rows.Delete(RowKeys.OutboxEntry(destination, next));
                _isChanged = true;
            }
            if (next > last) _queues.Remove(destination);
            else _queues[destination] = (next, last);
        }
    }

    /// <summary>Returns the oldest entries of a destination that follow a number. There must be one.</summary>
    public OutboxDelivery DeliveryTo(PartitionId destination, ulong after)
    {
        var entries = new List<OutboxEntry>();
        var bytes = 0L;
        var (first, last) = _queues[destination];
        for (var next = Math.Max(first, after + 1); next <= last && bytes < DeliveryBytes; next++)
        {
            var change = Read(destination, ref next);
            entries.Add(new OutboxEntry(next, change));
            bytes += entries[^1].Change.Length + sizeof(ulong);
        }
        return new OutboxDelivery(_batch.Ring.LogsSince, _batch.Partition, destination, entries);
    }

    public void Flush()
    {
        if (!_isChanged) return;
        var fields = new FieldBuffer();
        fields.Number(_sequence);
        fields.Count(_bytes);
        fields.Count(_queues.Count);
        foreach (var (destination, (first, last)) in _queues)
        {
            fields.Count(destination.Value);
            fields.Number(first);
            fields.Number(last);
        }
        _batch.Rows.Put(RowKeys.OutboxTotals, fields.Written);
        _batch.Agenda = _batch.Agenda with { HasOutbox = _queues.Count > 0 };
        _isChanged = false;
    }

    /// <summary>Follows a jump, and then changes the number to that of the entry.</summary>
    private ReadOnlyMemory<byte> Read(PartitionId destination, ref ulong sequence)
    {
        if (!_batch.Rows.TryGet(RowKeys.OutboxEntry(destination, sequence), out var entry))
            throw new RowsUnavailableException(RowsProblem.Damaged);
        _batch.BytesRead += entry.Length;
        if (entry.Span is not [Jump, ..]) return entry;
        sequence = RowKeys.ReadNumber(entry.ToArray(), 1);
        return Read(destination, ref sequence);
    }
}

/// <summary>The entries of an outbox for one destination, up to a number.</summary>
internal readonly record struct OutboxMark(PartitionId Destination, ulong Sequence);
