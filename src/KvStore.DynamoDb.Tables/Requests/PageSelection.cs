using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Expressions;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>What a page of a Query or Scan takes from the rows that it reads, and when it ends.</summary>
/// <param name="KeyNames">The attributes of LastEvaluatedKey.</param>
/// <param name="Filter">Null to take every row.</param>
/// <param name="Projection">Null to take every attribute.</param>
internal sealed record PageSelection(IReadOnlyList<ReadOnlyMemory<byte>> KeyNames, Condition? Filter, Projection? Projection)
{
    public bool CountsOnly { get; init; }

    /// <summary>Whether each entry of a local index needs its item, for attributes that the index does not project.</summary>
    public bool FetchesItems { get; init; }

    /// <summary>Whether the fetched item is returned, and not only filtered.</summary>
    public bool ReturnsFetched { get; init; }

    /// <summary>The page ends after this many rows.</summary>
    public int Limit { get; init; } = int.MaxValue;

    /// <summary>The page ends after the row that reaches this size.</summary>
    public long MaxBytes { get; init; } = ItemLimits.PageBytes;

    public static PageSelection Read(ref FieldReader reader)
    {
        var names = new ReadOnlyMemory<byte>[reader.Items()];
        var expressions = new ExpressionReader();
        foreach (ref var name in names.AsSpan()) name = reader.Bytes();
        return new PageSelection(names, expressions.ReadCondition(ref reader), expressions.ReadProjection(ref reader))
        {
            CountsOnly = reader.Flag(), FetchesItems = reader.Flag(), ReturnsFetched = reader.Flag(),
            Limit = (int)reader.Count(int.MaxValue), MaxBytes = reader.Count(ItemLimits.PageBytes),
        };
    }

    public void Write(FieldBuffer fields)
    {
        fields.Count(KeyNames.Count);
        foreach (var name in KeyNames) fields.Bytes(name.Span);
        var expressions = new ExpressionWriter(fields);
        expressions.Write(Filter);
        expressions.Write(Projection);
        fields.Flag(CountsOnly);
        fields.Flag(FetchesItems);
        fields.Flag(ReturnsFetched);
        fields.Count(Limit);
        fields.Count(MaxBytes);
    }

    /// <summary>Returns the selection for the rest of a page that has not ended, such as a Scan's next partition.</summary>
    public PageSelection After(Page part) =>
        this with { Limit = Limit - part.ScannedCount, MaxBytes = MaxBytes - part.ChargedBytes };
}
