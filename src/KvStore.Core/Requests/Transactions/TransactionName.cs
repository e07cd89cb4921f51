using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>Identifies a transaction across partitions, and the place of its decision.</summary>
/// <param name="Id">An id that is never used again.</param>
/// <param name="StartedAt">The coordinator's cluster time, in milliseconds since 1970 (UTC).</param>
/// <param name="Decider">The partition whose log stores the decision.</param>
internal readonly record struct TransactionName(RequestId Id, long StartedAt, PartitionId Decider)
{
    public static TransactionName Read(ref FieldReader fields) =>
        new(new RequestId(fields.Number(), fields.Number()), fields.Time(), fields.Partition());

    public void Write(FieldBuffer fields)
    {
        fields.Number(Id.Session);
        fields.Number(Id.Sequence);
        fields.Count(StartedAt);
        fields.Count(Decider.Value);
    }
}
