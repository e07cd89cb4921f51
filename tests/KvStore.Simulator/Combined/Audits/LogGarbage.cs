using KvStore.Core.Buckets;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Data;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.Node;
using KvStore.Simulator.Objects;

namespace KvStore.Simulator.Combined.Audits;

/// <summary>Finds the rows of a node's logs that are not live data.</summary>
internal static class LogGarbage
{
    /// <summary>The area of a bucket's pages (docs/internals/formats/partition-log.md).</summary>
    private const byte PageArea = 0x03;

    /// <inheritdoc cref="Garbage.In"/>
    public static IEnumerable<string> In(KvNode node, long time) =>
        from partition in node.Ring.PartitionsOf(node.Settings.Id, node.Ring.Replicas)
        let log = LogCheck.LogOf(node, partition)
        where log.ReadState() is not null
        from garbage in In(node, log, time)
        select $"{garbage} in the log of {partition}";

    private static IEnumerable<string> In(KvNode node, StoredLog log, long time)
    {
        if (log.Scan(RowKeys.Decisions).Any()) yield return "decisions:";
        if (log.Scan(RowKeys.Outbox).Any()) yield return "outbox entries:";
        if (log.Scan(RowKeys.Replies).Any()) yield return "recorded replies:";
        foreach (var reservation in StrongReservation.In(log)) yield return $"a reservation: {reservation}";
        foreach (var stored in BucketRows.In(log))
        {
            var bucket = node.Ring.Buckets.Find(stored.Bucket.Name);
            var found = bucket?.CreatedAt != stored.Bucket.CreatedAt ? [$"the rows of a flushed bucket: {stored.Bucket.Name}"]
                : bucket.Name == TableBucket.Name ? InTables(log, new TableRowKeys(stored))
                : InKeys(log, new BucketRows(bucket), time);
            foreach (var garbage in found) yield return garbage;
        }
    }

    private static IEnumerable<string> InTables(StoredLog log, TableRowKeys keys)
    {
        var ledger = new RowRange(keys.LedgerPeriod(0).Begin, keys.LedgerPeriod(long.MaxValue).Begin);
        if (log.Scan(ledger).Any()) yield return "decisions of table transactions:";
        foreach (var table in keys.TablesIn(log).Where(table => log.Scan(keys.Intents(table)).Any()))
            yield return $"intents: of table {table}";
    }

    private static IEnumerable<string> InKeys(StoredLog log, BucketRows bucket, long time)
    {
        var pages = new ReachedPages(log, bucket);
        foreach (var row in log.Scan(bucket.Records()))
        {
            var name = new BucketKey(bucket.Bucket.Name, bucket.ReadOrdered(row.Key).Key);
            var value = StrongRecord.Decode(row.Value, cells => cells.On(pages, name)).Value;
            if (value.OmittedBytes > 0 && pages.Read(name, page: -1)?.Length != value.OmittedBytes)
                yield return $"a lost string: {name}";
            if (!value.Exists) yield return $"a tombstone: {name}";
            else if (value.IsExpiredAt(time)) yield return $"an expired value: {name}";
            if (value.Members is { } members && StoredObjects.TextOf(members.Cells, name, pages) is null)
                yield return $"a lost page: {name}";
        }
        var orphans = log.Scan(bucket.All).Count(row => BucketRows.WithinBucket(row.Key)[0] == PageArea && !pages.Has(row.Key));
        if (orphans > 0) yield return $"orphaned pages: {orphans} of {bucket.Bucket.Name}";
    }

    /// <summary>Remembers the pages that were read.</summary>
    private sealed class ReachedPages(StoredLog log, BucketRows bucket) : IPageStore
    {
        private readonly HashSet<string> _reached = [];

        public NodeId Holder => NodeId.None;

        public bool Has(byte[] row) => _reached.Contains(Convert.ToHexString(row));

        public byte[]? Read(BucketKey key, long page)
        {
            var row = bucket.Page(key.Key, page);
            _reached.Add(Convert.ToHexString(row));
            return log.TryGet(row, out var bytes) ? bytes.ToArray() : null;
        }
    }
}
