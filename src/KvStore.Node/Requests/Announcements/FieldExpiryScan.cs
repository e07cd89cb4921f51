using Akka.Actor;
using KvStore.Core.Announcements;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Announcements;

/// <summary>
/// Finds the hashes with expiring fields that some interests select in a node's partitions. No index lists them, so it reads the
/// selected keys. Each run reads one page, after which the requester sends the job again. Runs on a scanner.
/// </summary>
/// <param name="replyTo">Receives each <see cref="Page"/>.</param>
/// <param name="ring">The ring.</param>
/// <param name="self">This node.</param>
/// <param name="interests">The keys and prefixes.</param>
/// <param name="after">Ignores the fields that have expired by this time, in milliseconds since 1970 (UTC).</param>
internal sealed class FieldExpiryScan(IActorRef replyTo, Ring ring, NodeId self, IReadOnlyList<Interest> interests, long after)
    : DiskJob(replyTo, new PartitionId(0))
{
    /// <summary>A page ends with this cost, to which each record and each range adds its size and an overhead.</summary>
    private const int PageBytes = 2 << 20, Overhead = 256;

    private IEnumerator<KeyRange>? _ranges;
    private KeyRange? _rest;
    private List<ExpiringHash> _found = [];
    private long _bytes;

    public long After => after;

    protected override (object, long) Run(LsmStore store)
    {
        _ranges ??= Ranges().GetEnumerator();
        _found = [];
        for (_bytes = 0; _bytes < PageBytes; _bytes += Overhead)
        {
            if (_rest is null && !_ranges.MoveNext()) return (new Page(this, _found, IsLast: true), 0);
            try
            {
                _rest = Read(store, _rest ?? _ranges.Current);
            }
            catch (StorageException)
            {
                // The other primaries have these keys too, and the healer repairs this copy.
                _rest = null;
            }
        }
        return (new Page(this, _found, IsLast: false), _bytes);
    }

    private IEnumerable<KeyRange> Ranges()
    {
        var own = ring.PartitionsOf(self, ring.Replicas).ToHashSet();
        var buckets = ring.Buckets.Definitions.Concat(ring.Buckets.Implicit).Where(bucket => !bucket.Name.IsReserved).ToList();
        foreach (var interest in interests)
        {
            foreach (var bucket in buckets.Where(one => interest.Bucket == one.Name || interest.Bucket == Interest.AnyBucket))
            {
                if (interest.Kind == InterestKind.Prefix)
                {
                    foreach (var partition in own) yield return OfPrefix(partition, bucket, interest.Name);
                    continue;
                }
                var home = ring.PartitionOf(bucket.TokenOf(interest.Name));
                if (own.Contains(home)) yield return OfKey(home, bucket, interest.Name);
            }
        }
    }

    private static KeyRange OfKey(PartitionId partition, BucketDefinition bucket, Key key)
    {
        var record = bucket.IsStrong
            ? new LogKeys(partition).Row(new BucketRows(bucket).Record(key))
            : DataKeys.State(partition, new BucketKey(bucket.Name, key));
        return new KeyRange(partition, bucket, key, record, End: null);
    }

    /// <summary>The records of a strong bucket are ordered by token, so all of them are read.</summary>
    private static KeyRange OfPrefix(PartitionId partition, BucketDefinition bucket, Key prefix)
    {
        if (!bucket.IsStrong)
        {
            var states = RowRange.WithPrefix([.. DataKeys.States(partition, bucket.Name), .. prefix.Span]);
            return new KeyRange(partition, bucket, prefix, states.Begin, states.End);
        }
        var keys = new LogKeys(partition);
        var records = new BucketRows(bucket).Records();
        return new KeyRange(partition, bucket, prefix, keys.Row(records.Begin), keys.Row(records.End));
    }

    /// <summary>Returns the rest of the range if the page is full, and otherwise null.</summary>
    private KeyRange? Read(LsmStore store, KeyRange range)
    {
        if (range.End is null)
        {
            if (store.Get(range.Begin) is { } value) Examine(store, range, range.Begin, value);
            return null;
        }
        var bounds = new IterateOptions { LowerBound = range.Begin, UpperBound = range.End, FillCache = false };
        using var records = store.NewIterator(bounds);
        for (records.SeekToFirst(); records.Valid; records.Next())
        {
            if (_bytes >= PageBytes) return range with { Begin = records.Key.ToArray() };
            Examine(store, range, records.Key, records.Value);
        }
        return null;
    }

    private void Examine(LsmStore store, KeyRange range, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _bytes += Overhead + value.Length;
        if (range.Bucket.IsStrong) ExamineRecord(store, range, key, value);
        else if (!SiblingSetCodec.IsPlain(value) && DataKeys.TryReadState(key, out _, out var name)
            && SiblingSetCodec.TryRead(value.ToArray(), out var state))
            Add(name, state.Hash, state.Cells.On(new StoredPages(store, self, range.Partition), name));
    }

    private void ExamineRecord(LsmStore store, KeyRange range, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var keys = new LogKeys(range.Partition);
        if (BucketRows.KeyOfRecord(keys.RowKeyOf(key)) is not { } name || !name.Key.Span.StartsWith(range.Prefix.Span)) return;
        try
        {
            if (StrongRecord.Decode(value.ToArray()).Value is not { Members.Cells: { } cells } content) return;
            var pages = new RowPages(new StoredLog(store, keys), new BucketRows(range.Bucket));
            Add(name, content.Version, cells.On(pages, name));
        }
        catch (RowsUnavailableException)
        {
            // The log repairs a damaged record when it reads it.
        }
    }

    private void Add(BucketKey key, ulong version, CellMap cells)
    {
        ExpiringFields? fields;
        try
        {
            fields = ExpiringFields.After(cells, after);
        }
        catch (CellsException)
        {
            // A write has replaced the pages meanwhile, or they are damaged.
            fields = ExpiringFields.Of(cells);
        }
        if (fields is { } expiring) _found.Add(new ExpiringHash(key, version, expiring));
    }

    /// <summary>The hashes that one run of a scan has found.</summary>
    public sealed record Page(FieldExpiryScan Scan, List<ExpiringHash> Found, bool IsLast) : ILocalMessage;

    /// <summary>Keys of the engine, of which those with a prefix count. Without an end, it is a single key.</summary>
    private sealed record KeyRange(PartitionId Partition, BucketDefinition Bucket, Key Prefix, byte[] Begin, byte[]? End);
}
