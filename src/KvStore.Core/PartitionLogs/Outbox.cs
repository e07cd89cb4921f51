using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// The one way from a partition to another. An entry is a list of row changes for its destination, and is written in the same
/// batch as the change that causes it. It stays until the destination has applied it.
/// </summary>
internal static class Outbox
{
    /// <summary>From this size on, the outbox takes no more entries.</summary>
    public const long MaxBytes = 64 << 20;

    private const int DeliveryBytes = 256 << 10;
    private const int MaxDeliveries = 16;

    public static bool IsFull(BatchContext batch) => ReadTotals(batch).Bytes >= MaxBytes;

    public static void Add(BatchContext batch, PartitionId destination, IReadOnlyList<RowWrite> writes)
    {
        var (sequence, bytes) = ReadTotals(batch);
        var entry = new FieldBuffer();
        RowWrite.WriteAll(entry, writes);
        batch.Rows.Put(RowKeys.OutboxEntry(destination, sequence + 1), entry.Written);
        WriteTotals(batch, sequence + 1, bytes + entry.Written.Length);
    }

    private static (ulong Sequence, long Bytes) ReadTotals(BatchContext batch)
    {
        if (!batch.Rows.TryGet(RowKeys.OutboxTotals, out var value)) return default;
        var reader = new FieldReader(value);
        return (reader.Number(), reader.Count());
    }

    private static void WriteTotals(BatchContext batch, ulong sequence, long bytes)
    {
        var fields = new FieldBuffer();
        fields.Number(sequence);
        fields.Count(bytes);
        batch.Rows.Put(RowKeys.OutboxTotals, fields.Written);
        batch.Agenda = batch.Agenda with { HasOutbox = bytes > 0 };
    }

    /// <summary>
    /// Deletes delivered entries, and returns the oldest entries of other destinations as a list of deliveries.
    /// </summary>
    /// <param name="Delivered">The deliveries that their destinations have applied.</param>
    /// <param name="Busy">The destinations to leave out.</param>
    /// <param name="First">The destination to begin with, so that each gets its turn.</param>
    public sealed record Take(IReadOnlyList<OutboxDelivery> Delivered, IReadOnlySet<PartitionId> Busy, PartitionId First)
        : IRowFunction
    {
        public bool IsRead => true;

        public bool Scans => true;

        public LogResult Run(BatchContext batch, in CallIdentity call)
        {
            foreach (var delivery in Delivered) Remove(batch, delivery);
            var (deliveries, first) = (new List<OutboxDelivery>(), RowKeys.OutboxEntry(First, 0));
            Collect(batch, RowKeys.Outbox with { Begin = first }, deliveries);
            Collect(batch, RowKeys.Outbox with { End = first }, deliveries);
            return LogResult.Done(deliveries);
        }

        private static void Remove(BatchContext batch, OutboxDelivery delivery)
        {
            var (sequence, bytes) = ReadTotals(batch);
            foreach (var entry in delivery.Entries)
            {
                var key = RowKeys.OutboxEntry(delivery.Destination, entry.Sequence);
                if (!batch.Rows.TryGet(key, out var value)) continue;
                batch.Rows.Delete(key);
                WriteTotals(batch, sequence, bytes -= value.Length);
            }
        }

        private void Collect(BatchContext batch, RowRange range, List<OutboxDelivery> deliveries)
        {
            while (deliveries.Count + Busy.Count < MaxDeliveries && batch.Rows.Scan(range).FirstOrDefault().Key is { } key)
            {
                var destination = RowKeys.ReadOutboxEntry(key).Destination;
                var end = RowKeys.OutboxEntry(destination, ulong.MaxValue);
                range = range with { Begin = end };
                if (Busy.Contains(destination)) continue;
                var (entries, bytes) = (new List<OutboxEntry>(), 0L);
                foreach (var row in batch.Rows.Scan(new RowRange(key, end)))
                {
                    entries.Add(new OutboxEntry(RowKeys.ReadOutboxEntry(row.Key).Sequence, row.Value));
                    if ((bytes += row.Key.Length + row.Value.Length) >= DeliveryBytes) break;
                }
                deliveries.Add(new OutboxDelivery(batch.Ring.LogsSince!.Value, batch.Partition, destination, entries));
            }
        }
    }
}
