using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;

namespace KvStore.Core.Journals;

/// <summary>A change of a persistence id, other than an append, that a stale actor must not make.</summary>
internal abstract record FencedRequest(BucketKey PartitionKey, Key Id) : SortedRequest(PartitionKey)
{
    /// <summary>Null below cluster version 7, and in an import.</summary>
    public WriterFence? Fence { get; init; }

    public sealed override bool IsRead => false;

    /// <summary>Whether the id has another writer. A purged id has none, and its sequence number guards it.</summary>
    protected bool IsStale(BatchContext batch, BucketRows bucket)
    {
        if (Fence is not { } fence) return false;
        var hasHead = batch.Rows.TryGet(bucket.Sorted(PartitionKey.Key, JournalKeys.Head(Id)), out var stored)
            || batch.Rows.TryGet(bucket.Sorted(PartitionKey.Key, JournalKeys.Tombstone(Id)), out stored);
        if (!hasHead) return false;
        var head = JournalHead.Decode(stored);
        return !head.IsPurged && !head.Admits(fence.Source, batch);
    }
}

/// <summary>What the sender of a <see cref="FencedRequest"/> expects to find.</summary>
/// <param name="Source">The source that has claimed the id.</param>
/// <param name="Removals">For a save, the <see cref="SnapshotRows.Removals"/> before its first attempt; otherwise 0.</param>
internal readonly record struct WriterFence(ulong Source, long Removals = 0)
{
    public static WriterFence Read(ref FieldReader reader) => new(reader.Number(), reader.Count(long.MaxValue));

    public void Write(FieldBuffer fields)
    {
        fields.Number(Source);
        fields.Count(Removals);
    }
}
