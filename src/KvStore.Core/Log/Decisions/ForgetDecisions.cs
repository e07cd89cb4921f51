using KvStore.Core.Binary;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Decisions;

/// <summary>Deletes the decisions of the transactions before a time, which a <see cref="DecisionReview"/> found.</summary>
/// <param name="Before">That time.</param>
/// <param name="From">Earlier decisions stay, because an absent member may need them.</param>
internal sealed record ForgetDecisions(long Before, long From = 0) : RowRequest
{
    public override bool IsRead => false;

    public override bool MayStoreValue => false;

    public override bool Scans => true;

    public static ForgetDecisions Read(ref FieldReader reader)
    {
        var before = reader.Time();
        return new ForgetDecisions(before, reader.IsDone ? 0 : reader.Time());
    }

    public override LogResult Run(BatchContext batch, in CallIdentity call)
    {
        new DecisionLedger(batch).Forget(From, Before);
        return Reply(default);
    }

    protected override void Write(FieldBuffer fields)
    {
        fields.Count(Before);
        if (From > 0) fields.Count(From);
    }
}
