using KvStore.Core.Binary;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Strong;

/// <summary>Completes when the partition has imported the registers of all buckets.</summary>
internal sealed record FinishImport : RowRequest
{
    public override bool IsRead => true;

    /// <summary>An import must not use up the reserve of a full disk.</summary>
    public override bool MayStoreValue => true;

    public override LogResult Run(BatchContext batch, in CallIdentity call)
    {
        foreach (var bucket in batch.Ring.Buckets.Definitions.Concat(batch.Ring.Buckets.Implicit))
        {
            if (batch.Keys.In(bucket.Name)?.Imported is { IsDone: false } cursor)
                return LogResult.Done(new Postponed.UntilAllImported(bucket, cursor));
        }
        return Reply(default);
    }

    protected override void Write(FieldBuffer fields)
    {
    }
}
