using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Data;

namespace KvStore.Transfer.Bulk;

/// <summary>
/// Turns collected keys into the records that a replica would store, one partition at a time. Each thread has its own.
/// </summary>
internal sealed class PartitionBuilder(Ring ring, CollectedKeys collected, ImportedDots dots, OwnRecords own, long now)
    : IDisposable
{
    /// <summary>The memory of one sorter. It exceeds the largest record.</summary>
    public const int SortBytes = 64 << 20;

    private readonly RecordSorter _keys = new(SortBytes);

    /// <summary>Pages and due entries, which follow the states and have other orders.</summary>
    private readonly RecordSorter _afterStates = new(SortBytes / 2);

    /// <summary>The name and leaf indexes, which come last, and are stored only if the partition turns out to be large.</summary>
    private readonly RecordSorter _names = new(SortBytes / 2);
    private readonly RecordSorter _leaves = new(SortBytes / 2);
    private readonly ImportedStates _states = new(dots, now);
    private readonly byte[] _stateKey = new byte[DataKeys.MaxLength];
    private byte[] _encoded = [];

    public ImportTally Tally { get; } = new();

    /// <summary>
    /// For each partition of a slice, passes the sorted records that its primaries share to a function. A record is valid until
    /// the next is requested.
    /// </summary>
    public void Build(int slice, Action<PartitionId, IEnumerable<SortRecord>> store) =>
        collected.TakeSlice(slice, _keys, partition => store(partition, RecordsOf(partition)));

    public void Dispose()
    {
        _keys.Dispose();
        _afterStates.Dispose();
        _names.Dispose();
        _leaves.Dispose();
        _states.Dispose();
    }

    private IEnumerable<SortRecord> RecordsOf(PartitionId partition)
    {
        var summary = new PartitionSummary(partition, CountKeys(), now);
        var bucket = BucketName.Default;
        _afterStates.Clear();
        _names.Clear();
        _leaves.Clear();
        foreach (var (key, isLatest) in Occurrences())
        {
            if (!isLatest || !key.IsStored) continue;
            var name = key.ReadName(likely: bucket);
            bucket = name.Bucket;
            if (Add(partition, name, key, summary) is { } shared) yield return shared;
        }
        foreach (var record in _afterStates.Records()) yield return record;
        foreach (var record in summary.HasIndexes ? _names.Records().Concat(_leaves.Records()) : []) yield return record;
        foreach (var (key, value) in summary.Records()) own.Add(key.Span, value.Span);
        summary.AddTotalsTo(Tally);
    }

    /// <summary>Returns the sorted keys. Of several occurrences, the latest in the file counts.</summary>
    private IEnumerable<(CollectedKey Key, bool IsLatest)> Occurrences()
    {
        CollectedKey? previous = null;
        foreach (var record in _keys.Records())
        {
            var key = new CollectedKey(record);
            if (previous is { } before) yield return (before, !before.HasNameOf(key));
            previous = key;
        }
        if (previous is { } last) yield return (last, true);
    }

    /// <summary>Their number decides on the depth of the hash tree, so it is needed first.</summary>
    private long CountKeys()
    {
        var keys = 0L;
        foreach (var (key, isLatest) in Occurrences())
        {
            if (key.Kind == CollectedKind.Refused) continue;
            if (!isLatest) Tally.Repeated++;
            else if (key.IsStored) keys++;
            else Tally.Expired++;
        }
        Tally.Keys += keys;
        return keys;
    }

    /// <summary>Returns the state's record, or null for a large object, whose state differs between primaries.</summary>
    private SortRecord? Add(PartitionId partition, BucketKey name, CollectedKey key, PartitionSummary summary)
    {
        var bucket = ring.Buckets.Find(name.Bucket)!;
        var state = StateOf(bucket, key);
        summary.Add(bucket, name, state);
        if (DueKey.Of(name, state) is { } due) _afterStates.Add(DataKeys.Due(partition, due), []);
        _names.Add(DataKeys.Name(partition, name, bucket.TokenOf(name.Key)), NameEntry.Of(state).ToBytes());
        _leaves.Add(LeafIndex.Entry(partition, name), []);
        DataKeys.WriteState(_stateKey, partition, name);
        var record = new SortRecord(_stateKey.AsMemory(0, DataKeys.StateSize(name)), Encode(state));
        if (!state.Cells.IsLarge) return record;
        own.Add(record.Key.Span, record.Value.Span);
        foreach (var (page, bytes) in _states.Pages) _afterStates.Add(DataKeys.Page(partition, name, page), bytes);
        return null;
    }

    private SiblingSet StateOf(BucketDefinition bucket, CollectedKey key)
    {
        if (key.Kind == CollectedKind.Value)
        {
            Tally.Values++;
            return _states.Add(bucket, key.Content);
        }
        var state = SiblingSet.Empty;
        foreach (var entry in collected.EntriesOf(bucket.Name, key))
        {
            state = _states.Add(bucket, entry);
            Tally.Values += entry.Rows.Sum(row => row.Values);
        }
        return state;
    }

    private ReadOnlyMemory<byte> Encode(SiblingSet state)
    {
        var size = SiblingSetCodec.MaxSize(state);
        if (size > _encoded.Length) _encoded = new byte[size];
        return _encoded.AsMemory(0, SiblingSetCodec.Write(_encoded, state));
    }
}
