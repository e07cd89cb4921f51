using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Partitions;

/// <summary>
/// Maintains the secondary indexes for changes of a fragment's items. It writes local entries at once, and collects global ones
/// for the outbox. An entry belongs to one item, so it comes from one partition and nothing is merged. Not thread-safe.
/// </summary>
internal sealed class SecondaryIndexUpdates(Fragment fragment)
{
    private SortedDictionary<PartitionId, List<IndexEntryWrite>>? _global;

    public void Replace(IndexDefinition index, Item? before, Item? after)
    {
        var key = fragment.Schema!.Key;
        var old = index.EntryOf(before, key);
        var now = index.EntryOf(after, key);
        if (old is null && now is null) return;
        if (old?.Attributes is { } was && now?.Attributes is { } will && was.Bytes.Span.SequenceEqual(will.Bytes.Span)) return;
        fragment.State.Counts.Replace(index.Id, old?.Attributes, now?.Attributes);
        var tableKey = key.KeyOf(after ?? before!)!.Value;
        if (old is { } removed && removed.Key != now?.Key) Write(index, removed.Key, tableKey, entry: null);
        if (now is { } added) Write(index, added.Key, tableKey, added.Attributes);
    }

    /// <summary>Puts the global entries into the outbox, and returns their marks.</summary>
    public IReadOnlyList<OutboxMark> Send() => _global is null
        ? []
        : [.. _global.Select(one => fragment.Tables.Batch.Outbox.Add(one.Key, new WriteIndexEntries(fragment.Table, one.Value)))];

    private void Write(IndexDefinition index, ItemKey indexKey, ItemKey tableKey, Item? entry)
    {
        var write = new IndexEntryWrite(
            index.Id, Positions.OfEntry(fragment.Table, index, indexKey, tableKey), entry?.Bytes ?? default);
        if (!index.IsGlobal)
        {
            write.Apply(fragment);
            return;
        }
        var destination = fragment.Tables.Batch.Ring.PartitionOf(Positions.TokenIn(write.Position));
        if (!(_global ??= []).TryGetValue(destination, out var writes)) _global[destination] = writes = [];
        writes.Add(write);
    }
}

/// <summary>Stores an index entry, or deletes it if <paramref name="Entry"/> is empty.</summary>
internal readonly record struct IndexEntryWrite(uint Index, byte[] Position, ReadOnlyMemory<byte> Entry)
{
    public void Apply(Fragment fragment)
    {
        byte[] key = [.. fragment.Tables.Keys.Index(fragment.Table, Index), .. Position];
        if (Entry.IsEmpty) fragment.Tables.Rows.Delete(key);
        else fragment.Tables.Rows.Put(key, Entry);
    }
}
