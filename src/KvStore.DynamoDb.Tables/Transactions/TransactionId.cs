using KvStore.Core.Binary;
using KvStore.Core.Rows;

namespace KvStore.DynamoDb.Tables.Transactions;

/// <summary>Identifies one attempt of a transaction.</summary>
/// <param name="StartedAt">The coordinator's time when the request arrived, in milliseconds since 1970 (UTC).</param>
/// <param name="Process">The coordinator's process.</param>
/// <param name="Sequence">The number of the attempt in that process.</param>
internal readonly record struct TransactionId(long StartedAt, ulong Process, ulong Sequence)
{
    /// <summary>Its form in the key of a row.</summary>
    public byte[] Key => [.. RowKeys.BigEndian(Process), .. RowKeys.BigEndian(Sequence)];

    public static TransactionId Read(ref FieldReader reader) => new(reader.Time(), reader.Number(), reader.Number());

    public void Write(FieldBuffer fields)
    {
        fields.Count(StartedAt);
        fields.Number(Process);
        fields.Number(Sequence);
    }
}
