using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Requests;

namespace KvStore.DynamoDb.Tables.Transactions;

/// <summary>The results of a transaction's actions in one fragment, and the size of the items that they write.</summary>
internal sealed record PartResult(IReadOnlyList<ItemWriteResult> Results, long Bytes)
{
    public bool HasError => Results.Any(result => result.Error is not null);

    public static PartResult Read(ref FieldReader reader) => new(reader.List(ItemWriteResult.Read), reader.Count());

    public void Write(FieldBuffer fields)
    {
        fields.List(Results, static (list, result) => result.Write(list));
        fields.Count(Bytes);
    }
}
