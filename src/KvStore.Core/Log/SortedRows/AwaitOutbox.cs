using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.SortedRows;

/// <summary>
/// Succeeds once another partition key has every deferred change that this one has made so far. It fails if that takes too long.
/// </summary>
internal sealed record AwaitOutbox(BucketKey PartitionKey, Key Destination) : SortedRequest(PartitionKey)
{
    public override bool IsRead => true;

    public static AwaitOutbox Read(ref FieldReader reader) => new(ReadPartitionKey(ref reader), reader.Key());

    protected override LogResult Run(BatchContext batch, BucketRows bucket, in CallIdentity call)
    {
        if (JournalReindex.Of(batch, bucket) is not null) return LogResult.NotDone(CommandFailure.Contention);
        var destination = batch.Ring.PartitionOf(PartitionKey with { Key = Destination });
        return Reply(default) with
        {
            Hold = new ReplyHold.UntilDelivered(
                [.. batch.Outbox.Newest.Where(mark => mark.Destination == destination)], IsRequired: true),
        };
    }

    protected override void Write(FieldBuffer fields)
    {
        WritePartitionKey(fields, PartitionKey);
        fields.Bytes(Destination.Span);
    }
}
