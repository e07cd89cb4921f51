using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.SortedRows;

/// <summary>Reads rows by their sort keys, atomically.</summary>
internal sealed record GetRows(BucketKey PartitionKey, IReadOnlyList<byte[]> SortKeys) : SortedRequest(PartitionKey)
{
    public override bool IsRead => true;

    public static GetRows Read(ref FieldReader reader)
    {
        var partitionKey = ReadPartitionKey(ref reader);
        var sortKeys = new byte[ReadCount(ref reader)][];
        for (var i = 0; i < sortKeys.Length; i++) sortKeys[i] = ReadSortKey(ref reader);
        return new GetRows(partitionKey, sortKeys);
    }

    /// <summary>Returns the value of each row, or null for a row that does not exist.</summary>
    public static byte[]?[] ReadReply(ReadOnlyMemory<byte> reply)
    {
        var reader = new FieldReader(reply);
        var values = new byte[]?[reader.Items()];
        for (var i = 0; i < values.Length; i++) values[i] = ReadValue(ref reader);
        return values;
    }

    protected override LogResult Run(BatchContext batch, BucketRows bucket, in CallIdentity call)
    {
        var reply = new FieldBuffer();
        reply.Count(SortKeys.Count);
        foreach (var sortKey in SortKeys)
        {
            var exists = IndexCounter.TryGet(batch.Rows, bucket.Sorted(PartitionKey.Key, sortKey), out var value);
            reply.Flag(exists);
            if (exists) reply.Bytes(value.Span);
            if (reply.Written.Length > BatchLimits.MaxWrittenBytes) return LogResult.NotDone(CommandFailure.OverBudget);
        }
        batch.Charge(reply.Written.Length);
        return Reply(reply.Written);
    }

    protected override void Write(FieldBuffer fields)
    {
        WritePartitionKey(fields, PartitionKey);
        fields.Count(SortKeys.Count);
        foreach (var sortKey in SortKeys) fields.Bytes(sortKey);
    }
}
