using System.Diagnostics.Metrics;
using KvStore.Storage;

namespace KvStore.Node.Disk;

/// <summary>
/// The metrics of storage and replicas, in the meter <c>KvStore.Storage</c>. Thread-safe. Without a listener, each costs a
/// comparison.
/// </summary>
internal static class StorageMetrics
{
    public const string MeterName = "KvStore.Storage";

    private static readonly Meter Meter = new(MeterName);
    private static readonly Counter<long> Batches =
        Meter.CreateCounter<long>("kv.storage.batches", description: "batches handed to the engine");
    private static readonly Histogram<int> BatchRecords =
        Meter.CreateHistogram<int>("kv.storage.batch.records", description: "records in one batch");
    private static readonly Histogram<int> BatchBytes =
        Meter.CreateHistogram<int>("kv.storage.batch.size", "By", "bytes in one batch");
    private static readonly Counter<long> DiskReads =
        Meter.CreateCounter<long>("kv.storage.reads.disk", description: "reads handed to a reader");
    private static readonly Counter<long> DamagedKeys =
        Meter.CreateCounter<long>("kv.replica.damaged", description: "keys found unreadable");
    private static readonly Counter<long> BusyReplicas =
        Meter.CreateCounter<long>("kv.replica.busy", description: "writes refused because the engine was behind");

    /// <summary>Observed instead of recorded, because each request has several.</summary>
    private static long _memoryReads;

    static StorageMetrics() => Meter.CreateObservableCounter(
        "kv.storage.reads.memory", () => Interlocked.Read(ref _memoryReads), description: "reads served from memory");

    internal static void CountBatch(int records, int bytes)
    {
        Batches.Add(1);
        BatchRecords.Record(records);
        BatchBytes.Record(bytes);
    }

    internal static void Count(CachedLookup answer)
    {
        if (answer == CachedLookup.NotCached) DiskReads.Add(1);
        else Interlocked.Increment(ref _memoryReads);
    }

    internal static void CountDamage() => DamagedKeys.Add(1);

    internal static void CountBusy() => BusyReplicas.Add(1);

    /// <summary>
    /// Registers the observable metrics of an open store, tagged with the node's id. They are read only while there is a
    /// listener. A meter stays alive until it is disposed, so it references the store weakly; otherwise the store of a node that
    /// is killed in a simulation would leak.
    /// </summary>
    internal static IDisposable Observe(NodeDisk disk)
    {
        var node = new KeyValuePair<string, object?>("node", disk.Data.Identity.Node.ToString());
        var meter = new Meter(MeterName);
        var observed = new WeakReference<NodeDisk>(disk);
        Gauge("kv.storage.keys", null, "stored keys, including deleted ones", d => d.AllKeys);
        Gauge("kv.storage.items", null, "stored items of DynamoDB tables", d => d.Rows.Items);
        Gauge("kv.storage.events", null, "stored events of journals", d => d.Rows.IfComplete()?.Events);
        Gauge("kv.storage.snapshots", null, "stored snapshots of journals", d => d.Rows.IfComplete()?.Snapshots);
        Gauge("kv.storage.behind", null, "1: writes are refused", d => d.IsBehind ? 1 : 0);
        Gauge("kv.storage.table.size", "By", "bytes in tables", d => d.Store.Statistics().Levels.Sum(level => level.Bytes));
        Gauge("kv.storage.memtable.size", "By", "bytes in memtables", d => d.Store.Statistics().MemtableBytes);
        Gauge("kv.storage.cache.size", "By", "bytes of cached blocks", d => d.Store.Statistics().BlockCacheBytes);
        Count("kv.storage.cache.hits", null, "blocks found in the cache", d => d.Store.Statistics().BlockCacheHits);
        Count("kv.storage.cache.misses", null, "blocks read from disk", d => d.Store.Statistics().BlockCacheMisses);
        Count("kv.storage.syncs", null, "syncs of the log", d => d.Store.Statistics().LogSyncs);
        Count("kv.storage.compaction.written", "By", "bytes written by compactions", d =>
            d.Store.Statistics().CompactionWrittenBytes);
        Gauge("kv.storage.damage", null, "corruptions found by background work", d => d.Store.Statistics().Damage.Count);
        return meter;

        void Gauge(string name, string? unit, string description, Func<NodeDisk, long?> value) =>
            meter.CreateObservableGauge(name, () => Ask(value), unit, description);

        void Count(string name, string? unit, string description, Func<NodeDisk, long?> value) =>
            meter.CreateObservableCounter(name, () => Ask(value), unit, description);

        Measurement<long>[] Ask(Func<NodeDisk, long?> value) =>
            observed.TryGetTarget(out var target) && value(target) is { } known ? [new Measurement<long>(known, node)] : [];
    }
}
