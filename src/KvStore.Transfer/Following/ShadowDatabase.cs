using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Strong;
using KvStore.Redis.Commands;
using KvStore.Storage;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Following;

/// <summary>A key in the shadow copy. The default is an absent key.</summary>
/// <param name="Value">Its value.</param>
/// <param name="Generation">See <see cref="ShardState.Generation"/>.</param>
/// <param name="IsRefused">Whether the source has a value that cannot be stored.</param>
internal readonly record struct ShadowValue(KeyValue Value, ulong Generation, bool IsRefused)
{
    public bool HasRecord => Value.Exists || IsRefused;
}

/// <summary>
/// Reads and writes the keys of one database of one shard. They have the records and pages of strong keys, and a record without a
/// value marks a refused key. Thread-safe.
/// </summary>
internal sealed class ShadowDatabase(LsmStore store, int shard, int database, StoreSnapshot? snapshot = null) : IPageStore
{
    /// <summary>As on the nodes. A larger collection has pages, and is sent member by member.</summary>
    private const int SmallBytes = 1024;

    public NodeId Holder => NodeId.None;

    public byte[]? Read(BucketKey key, long page) => store.Get(ShadowKeys.Page(shard, database, key.Key, page), snapshot);

    public ShadowValue Read(ReadOnlyMemory<byte> name)
    {
        if (!Key.TryCreate(name, out var key, out _)) return new ShadowValue(default, Generation: 0, IsRefused: true);
        return store.Get(RecordKey(key), snapshot) is { } record ? Decode(key, record) : default;
    }

    public ShadowValue Decode(Key key, ReadOnlyMemory<byte> record)
    {
        var stored = StrongRecord.Decode(record, cells => cells.On(this, PagesOf(key))).Value;
        var value = new KeyValue(stored.Exists, stored.Bytes, stored.ExpiresAt) { Type = stored.Type, Members = stored.Members };
        return new ShadowValue(value, stored.Version, IsRefused: !stored.Exists);
    }

    /// <summary>Adds the writes that replace a key's stored value to a batch.</summary>
    public void Write(Key key, KeyValue stored, ShadowValue next, WriteBatch batch)
    {
        var value = next.Value;
        var members = WritePages(key, stored.Members?.Cells ?? CellMap.None, value.Members, batch);
        var record = new StrongValue(next.Generation, value.Exists, value.Bytes, value.ExpiresAt) { Members = members };
        if (next.HasRecord) batch.Put(RecordKey(key), new StrongRecord(record, new RecentReplies()).Encode().Span);
        else batch.Delete(RecordKey(key));
    }

    private static BucketKey PagesOf(Key key) => new(BucketName.Default, key);

    private byte[] RecordKey(Key key) => ShadowKeys.Record(shard, new SourceKey(database, key.Memory));

    private Members? WritePages(Key key, CellMap stored, Members? members, WriteBatch batch)
    {
        if (members is null && !stored.IsLarge) return null;

        // A renamed or copied collection gets pages of its own.
        if (members is { Cells.IsLarge: true } && members.Origin != stored)
            members = Members.OfSorted(members.Type, members.From(0));
        var pages = new PageBatch(this, PagesOf(key));
        var cells = pages.ToStoredForm(stored, members?.Cells ?? CellMap.None, SmallBytes);
        foreach (var (name, first, end) in pages.DeletedRanges) batch.DeleteRange(PageKey(name, first), PageKey(name, end));
        foreach (var (name, page, bytes) in pages.Pages)
        {
            if (bytes is null) batch.Delete(PageKey(name, page));
            else batch.Put(PageKey(name, page), bytes);
        }
        return members is null ? null : Members.Of(members.Type, cells);
    }

    private byte[] PageKey(Key name, long page) => ShadowKeys.Page(shard, database, name, page);
}
