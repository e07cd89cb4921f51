using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.Journals;

/// <summary>Lists the tags whose indexes are in a partition, with their last offsets.</summary>
/// <param name="Bucket">The journal's bucket.</param>
/// <param name="After">The last tag of the previous page, or none.</param>
/// <param name="Limit">The maximum number of tags. A shorter page is the last.</param>
internal sealed record ListTags(BucketName Bucket, Key After, int Limit) : RowRequest
{
    public const int MaxLimit = 1024;

    public override bool IsRead => true;

    public override bool Scans => true;

    public static ListTags Read(ref FieldReader reader) =>
        new(reader.Bucket(), reader.Flag() ? JournalKeys.ReadName(ref reader) : default, (int)reader.Count(MaxLimit));

    public static List<(Key Tag, long LastOffset)> ReadReply(ReadOnlyMemory<byte> reply)
    {
        var reader = new FieldReader(reply);
        var tags = new List<(Key, long)>();
        while (reader.IsValid && !reader.IsDone) tags.Add((reader.Key(), reader.Count(long.MaxValue)));
        return tags;
    }

    public override LogResult Run(BatchContext batch, in CallIdentity call)
    {
        if (batch.Keys.In(Bucket)?.Rows is not { } bucket) return LogResult.NotDone(CommandFailure.StaleRing);
        var rest = After.IsNone ? bucket.SortedRows : RowsAfter(bucket, JournalKeys.Tag(After));
        var reply = new FieldBuffer();
        for (var count = 0; count < Limit && batch.Rows.Scan(rest).FirstOrDefault() is { Key: not null } first;)
        {
            // The counter is an index's first row.
            var owner = bucket.ReadSorted(first.Key).PartitionKey;
            rest = RowsAfter(bucket, owner);
            if (!IndexCounter.IsOfTag(first.Key)) continue;
            reply.Bytes(owner.Span[JournalKeys.TagPrefix.Length..]);
            reply.Count(JournalKeys.ReadCounter(first.Value));
            count++;
        }
        batch.Charge(reply.Written.Length);
        return Reply(reply.Written);
    }

    protected override void Write(FieldBuffer fields)
    {
        fields.Bucket(Bucket);
        fields.Flag(!After.IsNone);
        if (!After.IsNone) fields.Bytes(After.Span);
        fields.Count(Limit);
    }

    private static RowRange RowsAfter(BucketRows bucket, Key partitionKey) =>
        bucket.SortedRows with { Begin = RowRange.WithPrefix(bucket.Sorted(partitionKey, [])).End };
}
