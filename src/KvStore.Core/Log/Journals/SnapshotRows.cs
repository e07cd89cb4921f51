using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.Journals;

/// <summary>
/// The snapshots of one persistence id within a batch. A snapshot is a header and parts, and exists once its header does. The id
/// also has at most one unfinished upload.
/// <para>Invariant: every part belongs to a header or to the unfinished upload, so none is left behind.</para>
/// </summary>
internal sealed class SnapshotRows(BatchContext batch, BucketRows bucket, Key slice, Key id)
{
    private const int PageParts = 1024;

    /// <summary>The unfinished upload, with the number of parts that it has so far.</summary>
    public SnapshotHeader? Upload => Read(KeyOf(JournalKeys.Upload(id)));

    /// <summary>The number of requests that have deleted snapshots of the id.</summary>
    public long Removals =>
        JournalKeys.ReadCounter(batch.Rows.TryGet(KeyOf(JournalKeys.SnapshotRemovals(id)), out var count) ? count : default);

    public SnapshotHeader? At(long sequenceNr) => Read(KeyOf(JournalKeys.Snapshot(id, (ulong)sequenceNr)));

    /// <summary>Enumerates the snapshots that match, newest first. The rows must not change meanwhile.</summary>
    public IEnumerable<SnapshotHeader> Matching(SnapshotCriteria criteria) => batch.Rows
        .Scan(
            new RowRange(
                KeyOf(JournalKeys.Snapshot(id, (ulong)criteria.MinSequenceNr)),
                KeyOf(JournalKeys.Snapshot(id, (ulong)criteria.MaxSequenceNr + 1))),
            descending: true)
        .Select(row => SnapshotHeader.Decode(row.Value))
        .Where(criteria.Matches);

    public ReadOnlyMemory<byte> Part(SnapshotHeader header, int part) =>
        batch.Rows.TryGet(KeyOf(JournalKeys.SnapshotPart(id, header.Upload, part)), out var value) ? value : default;

    /// <summary>Stores a part. The last one replaces the snapshot with the same sequence number.</summary>
    public void Put(SnapshotHeader header, int part, ReadOnlyMemory<byte> bytes)
    {
        Change(RowWrite.Put(KeyOf(JournalKeys.SnapshotPart(id, header.Upload, part)), bytes));
        if (part + 1 < header.Parts)
        {
            batch.Rows.Put(KeyOf(JournalKeys.Upload(id)), (header with { Parts = part + 1 }).Encode());
            return;
        }
        if (part > 0) batch.Rows.Delete(KeyOf(JournalKeys.Upload(id)));
        if (At(header.SequenceNr) is { } replaced) DeleteParts(replaced);
        Change(RowWrite.Put(KeyOf(JournalKeys.Snapshot(id, (ulong)header.SequenceNr)), header.Encode()));
    }

    /// <summary>Deletes a page of the snapshots that match, and an upload that does. Returns whether more may match.</summary>
    public bool DeletePage(SnapshotCriteria criteria)
    {
        var parts = 0;
        foreach (var header in Matching(criteria).TakeWhile(one => (parts += one.Parts) - one.Parts < PageParts).ToList())
        {
            Delete(header);
            if (batch.HasReadEnough) break;
        }
        if (Upload is { } upload && criteria.Matches(upload)) Abandon(upload);
        return parts >= PageParts || batch.HasReadEnough;
    }

    public void CountRemoval() =>
        batch.Rows.Put(KeyOf(JournalKeys.SnapshotRemovals(id)), JournalKeys.EncodeCounter(Removals + 1));

    public void Delete(SnapshotHeader header)
    {
        DeleteParts(header);
        Change(RowWrite.Delete(KeyOf(JournalKeys.Snapshot(id, (ulong)header.SequenceNr))));
    }

    public void Abandon(SnapshotHeader upload)
    {
        DeleteParts(upload);
        batch.Rows.Delete(KeyOf(JournalKeys.Upload(id)));
    }

    private void DeleteParts(SnapshotHeader header)
    {
        var totals = new JournalTotals(batch, bucket);
        for (var part = 0; part < header.Parts; part++)
        {
            // Only the last part is read for its size, because the others are full.
            var key = KeyOf(JournalKeys.SnapshotPart(id, header.Upload, part));
            if (part + 1 < header.Parts) totals.Remove(key, SnapshotHeader.PartBytes);
            else totals.Apply(RowWrite.Delete(key));
        }
        totals.Save();
    }

    private void Change(RowWrite write)
    {
        var totals = new JournalTotals(batch, bucket);
        totals.Apply(write);
        totals.Save();
    }

    private SnapshotHeader? Read(byte[] key) => batch.Rows.TryGet(key, out var value) ? SnapshotHeader.Decode(value) : null;

    private byte[] KeyOf(byte[] sortKey) => bucket.Sorted(slice, sortKey);
}

/// <param name="SequenceNr">The sequence number of the last event that the snapshot includes.</param>
/// <param name="Timestamp">The time at which it was taken, in .NET ticks.</param>
/// <param name="Upload">Identifies its parts.</param>
/// <param name="Parts">The number of parts.</param>
internal sealed record SnapshotHeader(long SequenceNr, long Timestamp, UniqueId Upload, int Parts)
{
    public const int PartBytes = 1 << 20, MaxParts = 1024;

    public static SnapshotHeader Read(ref FieldReader reader) => new(
        reader.Count(long.MaxValue), reader.Count(DateTime.MaxValue.Ticks), UniqueId.Read(ref reader),
        (int)reader.Count(MaxParts));

    public static SnapshotHeader Decode(ReadOnlyMemory<byte> value)
    {
        var reader = new FieldReader(value);
        return Read(ref reader);
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer();
        fields.Count(SequenceNr);
        fields.Count(Timestamp);
        Upload.Write(fields);
        fields.Count(Parts);
        return fields.Written;
    }
}

/// <summary>Selects snapshots. All bounds are inclusive, and none is negative.</summary>
internal readonly record struct SnapshotCriteria(long MinSequenceNr, long MaxSequenceNr, long MinTimestamp, long MaxTimestamp)
{
    public static readonly SnapshotCriteria All = new(0, long.MaxValue, 0, long.MaxValue);

    public static SnapshotCriteria Read(ref FieldReader reader) =>
        new(reader.Count(long.MaxValue), reader.Count(long.MaxValue), reader.Time(), reader.Time());

    public bool Matches(SnapshotHeader header) => header.SequenceNr >= MinSequenceNr && header.SequenceNr <= MaxSequenceNr
        && header.Timestamp >= MinTimestamp && header.Timestamp <= MaxTimestamp;

    public void Write(FieldBuffer fields)
    {
        foreach (var bound in (ReadOnlySpan<long>)[MinSequenceNr, MaxSequenceNr, MinTimestamp, MaxTimestamp]) fields.Count(bound);
    }
}
