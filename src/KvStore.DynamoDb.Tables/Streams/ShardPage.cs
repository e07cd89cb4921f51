using KvStore.Core.Binary;

namespace KvStore.DynamoDb.Tables.Streams;

/// <summary>Consecutive records of a shard, and its state at that time.</summary>
/// <param name="First">The number of the shard's oldest record, or <paramref name="Next"/> if it has none.</param>
/// <param name="Next">The number that its next record gets.</param>
/// <param name="IsClosed">Whether it gets no further record.</param>
/// <param name="Records">The records from the requested number on, or from <paramref name="First"/> if that is higher.</param>
internal sealed record ShardPage(long First, long Next, bool IsClosed, IReadOnlyList<StreamRecord> Records)
{
    public static ShardPage Read(ref FieldReader reader) =>
        new(reader.Count(), reader.Count(), reader.Flag(), reader.List(StreamRecord.Read));
}
