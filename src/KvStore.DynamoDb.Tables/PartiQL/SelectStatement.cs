using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>SELECT. Its whole condition is the filter, so the choice of keys decides only how much is read.</summary>
/// <param name="TableName">The table.</param>
/// <param name="IndexName">Null for the table itself.</param>
/// <param name="Columns">Null for all attributes.</param>
/// <param name="Where">Null for all items.</param>
/// <param name="Order">The terms of ORDER BY.</param>
internal sealed record SelectStatement(
    string TableName, string? IndexName, SelectList? Columns, Condition? Where, IReadOnlyList<OrderTerm> Order)
    : Statement(TableName)
{
    public override string Action => "PartiQLSelect";

    public override ItemKey? KeyIn(TableDefinition table) => PlanItem(table)?.Check(table);

    /// <summary>Returns null unless the statement names one item of the table. <see cref="RowOf"/> takes the result.</summary>
    /// <exception cref="TableException">The statement does not fit the table.</exception>
    public GetItemRequest? PlanItem(TableDefinition table)
    {
        if (IndexName is not null || KeyAnalysis.ItemOf(Where, table.Key) is not { } key) return null;
        CheckOrderTerms(table.Key);
        return new GetItemRequest(TableName, key) { IsConsistent = IsConsistent, Capacity = Capacity };
    }

    /// <summary>Returns the result for the item that <see cref="PlanItem"/> has read; null if there is none.</summary>
    /// <exception cref="TableException">The condition exceeds <see cref="ItemLimits.ExpressionSteps"/>.</exception>
    public Item? RowOf(Item? stored) => stored is not null && Where?.Matches(stored) != false ? Shape(stored) : null;

    /// <summary>Returns the result for an item that meets the condition.</summary>
    public Item Shape(Item item) => Columns?.Apply(item) ?? item;

    /// <summary>
    /// Returns a Scan, or the Queries that remain after <paramref name="start"/>. They are run in order until the page ends, each
    /// <see cref="PagedRequest.After"/> the earlier ones. No item is in two of them.
    /// </summary>
    /// <exception cref="TableException">The statement or the start does not fit the table.</exception>
    public List<PagedRequest> PlanPage(TableDefinition table, int limit, Item? start)
    {
        var scan = (ScanRequest)WithOptions(new ScanRequest(TableName), limit);
        var schema = scan.Check(table).Index?.Key ?? table.Key;
        if (schema.IsMultiAttribute)
        {
            throw TableException.Validation(
                "PartiQL statements cannot be executed on tables with multi-attribute HASH keys or multi-attribute RANGE keys.");
        }
        var ranges = KeyAnalysis.RangesOf(Where, schema);
        if (Order.Count > 0) ranges = InOrder(ranges, schema);
        if (ranges is null) return [scan with { ExclusiveStartKey = start }];

        var first = start is null ? 0 : ranges.FindIndex(range => range.Contains(schema.KeyOf(start)));
        if (first < 0) throw StatementErrors.ForeignToken();
        var queries = ranges.Skip(first).Select((range, position) =>
            new QueryRequest(TableName, [new AttributeCondition(schema.Partition.Name, "EQ", [range.Partition])])
            {
                Planned = (schema, range.Sort), IsDescending = Descends(schema.Sort),
                ExclusiveStartKey = position == 0 ? start : null,
            });
        return [.. queries.Select(query => WithOptions(query, limit))];
    }

    private PagedRequest WithOptions(PagedRequest request, int limit) => request with
    {
        IndexName = IndexName, Filter = Where, Projection = Columns?.Projection, Limit = limit, IsConsistent = IsConsistent,
        Capacity = Capacity,
    };

    private bool Descends(KeyAttribute? key) =>
        Order.FirstOrDefault(term => term.Attribute == key?.Name) is { IsDescending: true };

    private void CheckOrderTerms(KeySchema schema)
    {
        foreach (var (attribute, _) in Order)
        {
            if (attribute != schema.Partition.Name && attribute != schema.Sort?.Name)
                throw TableException.Validation($"Attribute {attribute} in ORDER BY clause must be part of the primary key");
        }
    }

    private List<QueryRange> InOrder(List<QueryRange>? ranges, KeySchema schema)
    {
        if (Where is null) throw TableException.Validation("Must have WHERE clause in the statement when using ORDER BY clause.");
        if (ranges is null)
        {
            throw TableException.Validation(
                "Must have at least one non-optional hash key condition in WHERE clause when using ORDER BY clause.");
        }
        CheckOrderTerms(schema);
        var partitions = ranges.GroupBy(range => range.Partition).ToList();
        if (partitions.Count > 1 && Order[0].Attribute != schema.Partition.Name)
        {
            throw Order.Any(term => term.Attribute == schema.Partition.Name)
                ? StatementErrors.Refuse("Several item collections cannot be merged", "Begin ORDER BY with the partition key")
                : TableException.Validation(
                    "Must have hash key in ORDER BY clause when more than one hash key condition specified in WHERE clause.");
        }
        partitions.Sort((one, other) => one.Key.Compare(other.Key)!.Value);
        if (Descends(schema.Partition)) partitions.Reverse();
        return [.. partitions.SelectMany(partition => Descends(schema.Sort) ? partition.Reverse() : partition)];
    }
}

internal sealed record OrderTerm(string Attribute, bool IsDescending);
