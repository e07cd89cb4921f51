using System.Collections.Concurrent;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Node.Changes;

/// <summary>
/// Where this node's change lists end. The storage actor numbers the records, and any thread may read the visible ends.
/// <para>Invariant: a record becomes visible only after the writers of its batch have been told of its completion. A replica
/// replies with a key's previous state until then, so a reader would pass the entry without having seen the new one.</para>
/// </summary>
internal sealed class ChangeLists
{
    private readonly Dictionary<BucketName, ListEnd> _written = [];
    private readonly ConcurrentDictionary<BucketName, ListEnd> _visible = [];

    /// <summary>The end of a list of which no record was found.</summary>
    private readonly ListEnd _none = new(default, TotalBytes: 0);

    private ulong _counter;

    /// <summary>Reads the last record of each list. Blocks on the disk.</summary>
    public ChangeLists(LsmStore store, uint start)
    {
        Start = start;
        try
        {
            foreach (var (bucket, last) in ChangeRecord.LastOfEach(store))
                _visible[bucket] = _written[bucket] = new ListEnd(last.Number, last.TotalBytes);
        }
        catch (StorageException)
        {
            // No record has this number, so every earlier cursor finds a gap in the remaining lists.
            _none = new ListEnd(new RecordNumber(start, Counter: 0), TotalBytes: 0);
        }
    }

    /// <summary>The node's start number.</summary>
    public uint Start { get; }

    /// <summary>The buckets that have had records, in order.</summary>
    public IEnumerable<BucketName> Buckets => _visible.Keys.Order();

    public ListEnd EndOf(BucketName bucket) => _visible.GetValueOrDefault(bucket, _none);

    /// <summary>Returns the next record of a list. Only the storage actor may call it.</summary>
    public ChangeRecord Append(BucketName bucket, ReadOnlyMemory<byte> entries, bool isGap, long now)
    {
        var previous = _written.GetValueOrDefault(bucket, _none);
        _counter++;
        var end = new ListEnd(new RecordNumber(Start, _counter), previous.TotalBytes + ChangeRecord.Overhead + entries.Length);
        _written[bucket] = end;
        return new ChangeRecord(end.Last, previous.Last, now, end.TotalBytes) { Entries = entries, IsGap = isGap };
    }

    /// <summary>Makes a list visible up to a record. Batches complete in order.</summary>
    public void Publish(BucketName bucket, ListEnd end) => _visible[bucket] = end;
}

/// <param name="Last">The last record of a change list.</param>
/// <param name="TotalBytes">Its <see cref="ChangeRecord.TotalBytes"/>.</param>
internal sealed record ListEnd(RecordNumber Last, long TotalBytes);
