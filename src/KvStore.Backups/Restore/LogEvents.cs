using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Data;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Restoring;
using KvStore.Storage.Format;
using KvStore.Upgrade.Rings;
using KvStore.Wire;

namespace KvStore.Backups.Restore;

/// <summary>Finds, in a node's commit log, the first write with which a restore lacks a bucket's keys or a table.</summary>
internal static class LogEvents
{
    private static readonly byte[] CatalogueBatches = DataKeys.InPartition(CatalogueRows.Partition, DataKeys.LogBatchArea);

    /// <summary>Returns the events in log entries, given the last mark before them.</summary>
    public static IEnumerable<ArchiveEvent> In(byte[] entries, CutMark? before = null)
    {
        var found = new List<ArchiveEvent>();
        var mark = before ?? default;
        foreach (var entry in LogEntries.In(entries))
        {
            mark = entry.Mark ?? mark;
            var rest = entry.Operations.Span;
            try
            {
                while (LogEntries.TryTake(ref rest, out var kind, out var key, out var value))
                {
                    if (kind != ValueKind.Put) continue;
                    if (key.StartsWith(CatalogueBatches)) found.AddRange(Deletions(value.ToArray(), mark));
                    else if (StoredRings.In(key, value) is { } ring && Loss(ring, mark) is { } loss) found.Add(loss);
                }
            }
            catch (Exception problem) when (problem is WireFormatException or RowsUnavailableException)
            {
                // A record of a newer release must not stop the backup.
            }
        }
        return found;
    }

    /// <summary>A <see cref="RingReader"/> that skips a ring of a newer release, which must not stop the backup.</summary>
    public static Ring? RingIn(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        try
        {
            return StoredRings.In(key, value);
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    /// <summary>An accepted batch counts, because a restore applies a log's open slot.</summary>
    private static IEnumerable<ArchiveEvent> Deletions(byte[] batch, CutMark mark) =>
        from table in (LogBatch.Decode(batch)?.Writes ?? []).Select(SavedRows.DeletedBy).OfType<TableDefinition>()
        select new ArchiveEvent($"table-{table.Id}", mark.Stamp, mark.Time, "delete-table", table.Name);

    private static ArchiveEvent? Loss(Ring ring, CutMark mark)
    {
        var names = ring.Buckets.Dropped.Where(bucket => bucket.DroppedAt == ring.Epoch).Select(bucket => bucket.Name).ToList();
        if (names.Count == 0) return null;
        return new ArchiveEvent(
            $"ring-{ring.Epoch}", mark.Stamp, mark.Time, ring.Buckets.Find(names[0]) is null ? "drop" : "flush",
            names.Count <= 3 ? string.Join(", ", names) : $"{names[0]}, {names[1]}, ..., {names[^1]}");
    }
}
