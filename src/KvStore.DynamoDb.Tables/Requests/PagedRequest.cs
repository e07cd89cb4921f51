using System.Buffers;
using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>What Query and Scan have in common.</summary>
internal abstract record PagedRequest(string TableName)
{
    protected const string InvalidStart = "The provided starting key is invalid";

    /// <summary>The errors in ExclusiveStartKey that DynamoDB reports without <see cref="InvalidStart"/>.</summary>
    private static readonly SearchValues<string> UnprefixedErrors = SearchValues.Create(
        ["contains duplicates", "number set", "numeric value", "significant digits", "number with magnitude"],
        StringComparison.Ordinal);

    public string? IndexName { get; init; }

    /// <summary>The parameter Select.</summary>
    public string? Select { get; init; }

    public Condition? Filter { get; init; }

    public Projection? Projection { get; init; }

    /// <summary>The maximum number of items to read, before the filter.</summary>
    public int Limit { get; init; } = int.MaxValue;

    /// <inheritdoc cref="PageSelection.MaxBytes"/>
    public long MaxBytes { get; init; } = ItemLimits.PageBytes;

    public Item? ExclusiveStartKey { get; init; }

    public bool IsConsistent { get; init; }

    public CapacityDetail Capacity { get; init; }

    /// <summary>Returns the request for the rest of a page that other requests have begun, and that has not ended.</summary>
    public PagedRequest After(Page part) =>
        this with { Limit = Limit - part.ScannedCount, MaxBytes = MaxBytes - part.ChargedBytes };

    /// <summary>Returns the capacity of a page; null unless the request asked for it.</summary>
    public ConsumedCapacity? CapacityOf(Page page, IndexDefinition? index)
    {
        if (Capacity == CapacityDetail.None) return null;
        var units = ConsumedCapacity.ReadUnits(Math.Max(1, page.ScannedBytes), IsConsistent);
        var fetched = ConsumedCapacity.ReadUnits(page.FetchedBytes, IsConsistent);
        return index is null ? new(units, []) : new(fetched, [new IndexCapacity(index.Name, index.IsGlobal, units)]);
    }

    protected static Item? ReadStartKey(JsonElement json)
    {
        try
        {
            return json.Member("ExclusiveStartKey") is { } key ? JsonValueReader.ReadItem(key) : null;
        }
        catch (TableException e) when (!e.Message.AsSpan().ContainsAny(UnprefixedErrors))
        {
            throw TableException.Validation($"{InvalidStart}: {e.Message}");
        }
    }

    protected PagedRequest WithOptions(JsonElement json)
    {
        var select = json.Text("Select");
        var index = json.Text("IndexName");
        if (select == "SPECIFIC_ATTRIBUTES" && Projection is null)
        {
            throw TableException.Validation(
                "Must specify the AttributesToGet or ProjectionExpression when choosing to get SPECIFIC_ATTRIBUTES");
        }
        if (select is not (null or "SPECIFIC_ATTRIBUTES") && Projection is not null)
        {
            var parameter = json.Member("AttributesToGet") is null ? "ProjectionExpression" : "AttributesToGet";
            throw TableException.Validation(
                $"Cannot specify the {parameter} when choosing to get {(select == "COUNT" ? "only the Count" : select)}");
        }
        if (select == "ALL_PROJECTED_ATTRIBUTES" && index is null)
            throw TableException.Validation("ALL_PROJECTED_ATTRIBUTES can be used only when Querying using an IndexName");
        return this with
        {
            IndexName = index, Select = select, Limit = int.CreateSaturating(json.Integer("Limit") ?? int.MaxValue),
            IsConsistent = json.Flag("ConsistentRead") == true, Capacity = Parameters.ReadCapacity(json),
        };
    }

    protected IndexDefinition? FindIndex(TableDefinition table)
    {
        if (IndexName is null) return null;
        if (table.FindIndex(IndexName) is not { Status: not IndexStatus.Deleting } index)
            throw TableException.Validation($"The table does not have the specified index: {IndexName}");
        if (index.IsGlobal && IsConsistent)
            throw TableException.Validation("Consistent reads are not supported on global secondary indexes");
        return index.Status == IndexStatus.Creating
            ? throw TableException.Validation($"Cannot read from backfilling global secondary index: {IndexName}")
            : index;
    }

    /// <summary>Returns the attributes of LastEvaluatedKey: the keys of the table and of the index.</summary>
    protected static ReadOnlyMemory<byte>[] KeyNames(TableDefinition table, IndexDefinition? index) =>
        [.. table.Key.Parts.Concat(index?.Key.Parts ?? []).Select(part => part.Attribute).Distinct().Select(key => key.Utf8Name)];

    protected void CheckStartValue(KeyAttribute attribute, int maxBytes)
    {
        if (ExclusiveStartKey is null) return;
        KeyChecks.CheckKeyValue(
            attribute, maxBytes, attribute.In(ExclusiveStartKey) ?? throw TableException.Validation(InvalidStart));
    }

    /// <summary>
    /// Checks the table's key in a start key whose index key is valid, and returns its <see cref="KeyEncoding"/>.
    /// </summary>
    protected static byte[] EncodeStart(TableDefinition table, IndexDefinition? index, Item start)
    {
        try
        {
            var key = KeyChecks.CheckKey(table.Key, start.Only(KeyNames(table, null)));
            if (index is null) return KeyEncoding.OfItem(key);
            return KeyEncoding.OfIndexEntry(index.Key.KeyOf(start) ?? throw TableException.Validation(KeyChecks.Mismatch), key);
        }
        catch (TableException e)
        {
            throw TableException.Validation($"{InvalidStart}: {e.Message}");
        }
    }

    protected void CheckSelect(IndexDefinition? index)
    {
        if (Select != "ALL_ATTRIBUTES" || index is not { IsGlobal: true, Projection: not ProjectionType.All }) return;
        throw TableException.InvalidParameter("Select type ALL_ATTRIBUTES is not supported for global secondary index "
            + $"{index.Name} because its projection type is not ALL");
    }

    protected PageSelection SelectionFor(TableDefinition table, IndexDefinition? index)
    {
        var selection = new PageSelection(KeyNames(table, index), Filter, Projection)
        {
            CountsOnly = Select == "COUNT", Limit = Limit, MaxBytes = MaxBytes,
        };
        if (index is not { IsGlobal: false } || index.ProjectedNames(table.Key) is not { } projected) return selection;
        var returnsFetched = Select == "ALL_ATTRIBUTES" || Projection?.Paths.All(IsProjected) == false;
        return selection with
        {
            ReturnsFetched = returnsFetched,
            FetchesItems = returnsFetched || Filter?.Root.Paths().TrueForAll(IsProjected) == false,
        };

        bool IsProjected(DocumentPath path) => projected.Exists(path.BeginsWith);
    }
}
