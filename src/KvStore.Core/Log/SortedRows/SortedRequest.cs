using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.SortedRows;

/// <summary>
/// A linearizable operation on the sorted rows of one partition key in a strong bucket. The rows are ordered by their sort keys,
/// as unsigned bytes, and are separate from the bucket's keys. It is sent as a command of the partition key.
/// </summary>
internal abstract record SortedRequest(BucketKey PartitionKey) : RowRequest
{
    /// <summary>With the longest bucket name and partition key, a row's key stays within the engine's limit.</summary>
    public const int MaxSortKeyBytes = 4096;

    /// <summary>The maximum number of rows that a request names.</summary>
    public const int MaxRows = 4096;

    public const int MaxValueBytes = 8 << 20;

    /// <summary>
    /// The <see cref="BucketDefinition.CreatedAt"/> that the bucket must have, so that a sender notices when it has been emptied;
    /// null for any.
    /// </summary>
    public RingEpoch? BucketEpoch { get; init; }

    public bool IsFor(BucketDefinition bucket) => BucketEpoch is null || BucketEpoch == bucket.CreatedAt;

    public sealed override LogResult Run(BatchContext batch, in CallIdentity call)
    {
        if (batch.Keys.In(PartitionKey.Bucket)?.Rows is not { } rows) return LogResult.NotDone(CommandFailure.StaleRing);

        // A delayed attempt would bring back the rows that its repetition wrote before the bucket was emptied.
        if (!IsRead && call.Predates(rows.Bucket)) return LogResult.NotDone(CommandFailure.StaleRing);

        var belongsHere = IsFor(rows.Bucket) && batch.Ring.PartitionOf(PartitionKey) == batch.Partition;
        return belongsHere ? Run(batch, rows, call) : LogResult.NotDone(CommandFailure.StaleRing);
    }

    protected static BucketKey ReadPartitionKey(ref FieldReader reader) => new(reader.Bucket(), reader.Key());

    protected static byte[] ReadSortKey(ref FieldReader reader) =>
        reader.Bytes() is var key && reader.Require(key.Length <= MaxSortKeyBytes) ? key.ToArray() : [];

    protected static int ReadCount(ref FieldReader reader) =>
        reader.Items() is var count && reader.Require(count <= MaxRows) ? count : 0;

    protected static byte[]? ReadValue(ref FieldReader reader) =>
        reader.Flag() && reader.Bytes() is var value && reader.Require(value.Length <= MaxValueBytes) ? value.ToArray() : null;

    protected static void WriteOptional(FieldBuffer fields, byte[]? bytes)
    {
        fields.Flag(bytes is not null);
        if (bytes is not null) fields.Bytes(bytes);
    }

    protected static void WritePartitionKey(FieldBuffer fields, BucketKey key)
    {
        fields.Bucket(key.Bucket);
        fields.Bytes(key.Key.Span);
    }

    protected abstract LogResult Run(BatchContext batch, BucketRows bucket, in CallIdentity call);
}
