using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.RollingUpgrade;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;

namespace KvStore.Core.Journals;

/// <summary>
/// Stores one part of a snapshot. The parts are sent in order, and the first abandons any other upload of the id. The reply tells
/// whether the part is stored; it is not if this upload has been abandoned, has the state from before a purge, comes from a
/// stale actor, or began before snapshots were deleted.
/// </summary>
internal sealed record PutSnapshotPart(
    BucketKey PartitionKey, Key Id, SnapshotHeader Header, int Part, ReadOnlyMemory<byte> Bytes)
    : FencedRequest(PartitionKey, Id)
{
    public static PutSnapshotPart Read(ref FieldReader reader)
    {
        var request = new PutSnapshotPart(
            ReadPartitionKey(ref reader), JournalKeys.ReadName(ref reader), SnapshotHeader.Read(ref reader),
            (int)reader.Count(SnapshotHeader.MaxParts), reader.Bytes());
        reader.Require(request.Part < request.Header.Parts && request.Bytes.Length <= SnapshotHeader.PartBytes);
        return request;
    }

    public static bool ReadReply(ReadOnlyMemory<byte> reply) => reply.Span is [1];

    protected override LogResult Run(BatchContext batch, BucketRows bucket, in CallIdentity call)
    {
        if (Header.SequenceNr < PurgeEntity.NumberOf(batch, bucket, PartitionKey.Key, Id)) return Reply(isStored: false);
        var rows = new SnapshotRows(batch, bucket, PartitionKey.Key, Id);
        var upload = rows.Upload;
        var stored = rows.At(Header.SequenceNr);
        var parts = stored?.Upload == Header.Upload ? Header.Parts : upload?.Upload == Header.Upload ? upload.Parts : 0;
        if (Part < parts) return Reply(isStored: true);
        if (Part > parts || Supersedes(upload) || Supersedes(stored)) return Reply(isStored: false);
        // A late duplicate of a save would bring back a snapshot that has been deleted since.
        var precedesRemoval = Part == 0 && Fence is { } fence && fence.Removals != rows.Removals;
        if (precedesRemoval || IsStale(batch, bucket)) return Reply(isStored: false);
        if (Part == 0 && upload is not null) rows.Abandon(upload);
        rows.Put(Header, Part, Bytes);
        return Reply(isStored: true) with { Version = 1 };
    }

    protected override void Write(FieldBuffer fields)
    {
        WritePartitionKey(fields, PartitionKey);
        fields.Bytes(Id.Span);
        fields.Raw(Header.Encode().Span);
        fields.Count(Part);
        fields.Bytes(Bytes.Span);
    }

    private static LogResult Reply(bool isStored) => Reply(new[] { (byte)(isStored ? 1 : 0) });

    /// <summary>Whether this request is late, because its source has begun another upload since.</summary>
    private bool Supersedes(SnapshotHeader? other) =>
        other?.Upload.Source == Header.Upload.Source && other.Upload.Number > Header.Upload.Number;
}

/// <summary>Finds the newest snapshot that matches.</summary>
internal sealed record FindSnapshot(BucketKey PartitionKey, Key Id, SnapshotCriteria Criteria) : SortedRequest(PartitionKey)
{
    public override bool IsRead => true;

    public override bool Scans => true;

    public static FindSnapshot Read(ref FieldReader reader) =>
        new(ReadPartitionKey(ref reader), JournalKeys.ReadName(ref reader), SnapshotCriteria.Read(ref reader));

    /// <summary>Returns the snapshot's header and first part, or null if none matches.</summary>
    public static (SnapshotHeader Header, ReadOnlyMemory<byte> FirstPart)? ReadReply(ReadOnlyMemory<byte> reply)
    {
        var reader = new FieldReader(reply);
        return reply.IsEmpty ? null : (SnapshotHeader.Read(ref reader), reader.Bytes());
    }

    protected override LogResult Run(BatchContext batch, BucketRows bucket, in CallIdentity call)
    {
        var rows = new SnapshotRows(batch, bucket, PartitionKey.Key, Id);
        var reply = new FieldBuffer();
        if (rows.Matching(Criteria).FirstOrDefault() is { } header)
        {
            reply.Raw(header.Encode().Span);
            reply.Bytes(rows.Part(header, 0).Span);
        }
        batch.Charge(reply.Written.Length);
        return Reply(reply.Written);
    }

    protected override void Write(FieldBuffer fields)
    {
        WritePartitionKey(fields, PartitionKey);
        fields.Bytes(Id.Span);
        Criteria.Write(fields);
    }
}

/// <summary>Deletes a page of the snapshots that match, and an upload that does.</summary>
internal sealed record RemoveSnapshots(BucketKey PartitionKey, Key Id, SnapshotCriteria Criteria)
    : FencedRequest(PartitionKey, Id)
{
    public override bool MayStoreValue => false;

    public override bool Scans => true;

    public static RemoveSnapshots Read(ref FieldReader reader) =>
        new(ReadPartitionKey(ref reader), JournalKeys.ReadName(ref reader), SnapshotCriteria.Read(ref reader));

    public static DeleteOutcome ReadReply(ReadOnlyMemory<byte> reply) => DeleteEvents.ReadReply(reply);

    protected override LogResult Run(BatchContext batch, BucketRows bucket, in CallIdentity call)
    {
        if (IsStale(batch, bucket)) return Reply(new[] { (byte)DeleteOutcome.Fenced });
        var rows = new SnapshotRows(batch, bucket, PartitionKey.Key, Id);
        var written = batch.Rows.Bytes;
        var outcome = rows.DeletePage(Criteria) ? DeleteOutcome.Partial : DeleteOutcome.Complete;
        // A duplicate that deletes nothing must not make a later save fail.
        var hasDeleted = batch.Rows.Bytes != written;
        if (hasDeleted && Version7.CountsSnapshotRemovals(batch.Ring.Level)) rows.CountRemoval();
        return Reply(new[] { (byte)outcome }) with { Version = 1 };
    }

    protected override void Write(FieldBuffer fields)
    {
        WritePartitionKey(fields, PartitionKey);
        fields.Bytes(Id.Span);
        Criteria.Write(fields);
    }
}
