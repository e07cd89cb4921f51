using System.Buffers;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Storage;

namespace KvStore.Node.Changes;

/// <summary>
/// Turns the entries of the writes in one engine batch into a record for each bucket, in that same batch. Owned by the storage
/// actor; not thread-safe.
/// </summary>
internal sealed class GatheredChanges(ChangeLists lists)
{
    private readonly List<ListedChange> _changes = [];
    private readonly ArrayBufferWriter<byte> _entries = new();

    public bool IsEmpty => _changes.Count == 0;

    public void Add(ListedChange[]? changes) => _changes.AddRange(changes.AsSpan());

    /// <summary>Adds the records to a batch, and the new ends of their lists to <paramref name="ends"/>.</summary>
    public void MoveTo(WriteBatch batch, List<(BucketName Bucket, ListEnd End)> ends, long now)
    {
        while (_changes is [{ Bucket: var bucket }, ..])
        {
            ends.Add((bucket, WriteRecords(batch, bucket, now)));
            _changes.RemoveAll(change => change.Bucket == bucket);
        }
    }

    private ListEnd WriteRecords(WriteBatch batch, BucketName bucket, long now)
    {
        var isGap = false;
        foreach (var change in _changes)
        {
            if (change.Bucket != bucket) continue;

            // A page has whole records, so a large batch would make a large page.
            if (_entries.WrittenCount >= ListPage.UsualBytes) WriteRecord(batch, bucket, isGap: false, now);
            _entries.Write(change.Entry.Span);
            isGap |= change.IsGap;
        }
        return WriteRecord(batch, bucket, isGap, now);
    }

    private ListEnd WriteRecord(WriteBatch batch, BucketName bucket, bool isGap, long now)
    {
        var record = lists.Append(bucket, _entries.WrittenMemory, isGap, now);
        record.AddTo(batch, bucket);
        _entries.ResetWrittenCount();
        return new ListEnd(record.Number, record.TotalBytes);
    }
}
