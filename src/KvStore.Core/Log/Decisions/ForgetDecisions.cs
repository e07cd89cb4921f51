using KvStore.Core.Binary;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Decisions;

/// <summary>Deletes the decisions of the transactions before a time, which a <see cref="DecisionReview"/> found.</summary>
internal sealed record ForgetDecisions(long Before) : RowRequest
{
    public override bool IsRead => false;

    public override bool MayStoreValue => false;

    public override bool Scans => true;

    public override LogResult Run(BatchContext batch, in CallIdentity call)
    {
        new DecisionLedger(batch).Forget(Before);
        return Reply(default);
    }

    protected override void Write(FieldBuffer fields) => fields.Count(Before);
}
