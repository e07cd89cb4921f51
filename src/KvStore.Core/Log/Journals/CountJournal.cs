using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Journals;

/// <summary>Adds a page of a partition's rows to its <see cref="JournalTotals"/>. The reply tells whether more remain.</summary>
internal sealed record CountJournal(BucketName Bucket) : RowRequest
{
    public override bool IsRead => false;

    public override bool MayStoreValue => false;

    public override bool Scans => true;

    public static bool ReadReply(ReadOnlyMemory<byte> reply) => reply.Span is [1];

    public override LogResult Run(BatchContext batch, in CallIdentity call)
    {
        if (batch.Keys.In(Bucket) is not { } bucket) return LogResult.NotDone(CommandFailure.StaleRing);
        var totals = new JournalTotals(batch, bucket.Rows);
        totals.CountPage();
        totals.Save();
        return Reply(new[] { (byte)totals.Counts.Gaps });
    }

    protected override void Write(FieldBuffer fields) => fields.Bucket(Bucket);
}
