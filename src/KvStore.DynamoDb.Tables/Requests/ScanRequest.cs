using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>Scan.</summary>
internal sealed record ScanRequest(string TableName, int Segment = 0, int TotalSegments = 1) : PagedRequest(TableName)
{
    private static readonly string[] ExpressionParameters = ["ProjectionExpression", "FilterExpression"];
    private static readonly string[] Legacy = ["AttributesToGet", "ScanFilter", "ConditionalOperator"];

    private static readonly Shape Input = Shape.Structure(
        "ScanInput", Parameters.Select, Parameters.IndexName, ("TotalSegments", Shape.Integer.Range(1, ItemLimits.ScanSegments)),
        Parameters.Capacity, Parameters.TableName, Parameters.ConditionalOperator, ("ScanFilter", LegacyParameters.Filter),
        ("Segment", Shape.Integer.Range(0, ItemLimits.ScanSegments - 1)), Parameters.Limit, Parameters.AttributesToGet,
        Parameters.StartKey, Parameters.Filter, Parameters.Projection, Parameters.Values, Parameters.Names,
        Parameters.ConsistentRead);

    /// <summary>The error for a start key whose hash is outside the segment.</summary>
    public TableError WrongSegment() => TableError.Validation($"{InvalidStart}: Invalid ExclusiveStartKey. "
        + $"Please use ExclusiveStartKey with correct Segment. TotalSegments: {TotalSegments} Segment: {Segment}");

    /// <exception cref="TableException">The request is invalid.</exception>
    public static ScanRequest Parse(JsonElement json)
    {
        Input.Validate(json);
        Parameters.CheckStyle(json, ExpressionParameters, Legacy);
        var projection = LegacyParameters.ReadAttributesToGet(json);
        var filter = LegacyParameters.ReadFilter(json, "ScanFilter");
        var start = ReadStartKey(json);
        var segment = json.Integer("Segment");
        var total = json.Integer("TotalSegments");
        var problem = (segment, total) switch
        {
            (not null, null) =>
                "The TotalSegments parameter is required but was not present in the request when Segment parameter is present",
            (null, not null) =>
                "The Segment parameter is required but was not present in the request when parameter TotalSegments is present",
            _ when segment >= total => "The Segment parameter is zero-based and must be less than parameter TotalSegments: "
                + $"Segment: {segment} is not less than TotalSegments: {total}",
            _ => null,
        };
        if (problem is not null) throw TableException.Validation(problem);
        var expressions = RequestExpressions.Parse(json, ExpressionParameters);
        return (ScanRequest)new ScanRequest(Parameters.ReadTableName(json), (int)(segment ?? 0), (int)(total ?? 1))
        {
            Filter = filter ?? expressions.Condition, Projection = projection ?? expressions.Projection,
            ExclusiveStartKey = start,
        }.WithOptions(json);
    }

    /// <exception cref="TableException">The request does not fit the table.</exception>
    public ScanPlan Check(TableDefinition table)
    {
        var index = FindIndex(table);
        if (ExclusiveStartKey is not null && ExclusiveStartKey.Attributes.Count != KeyNames(table, index).Length)
            throw TableException.Validation(index is null ? $"{InvalidStart}: {KeyChecks.Mismatch}" : InvalidStart);
        foreach (var (attribute, maxBytes) in index?.Key.Parts ?? []) CheckStartValue(attribute, maxBytes);
        CheckSelect(index);
        ScanStart? start = null;
        if (ExclusiveStartKey is { } key)
        {
            var encoded = EncodeStart(table, index, key);
            start = new ScanStart((index?.Key ?? table.Key).KeyOf(key)!.Value.Partition, encoded);
        }
        KeyChecks.CheckPaths(table, Projection?.Paths);
        KeyChecks.CheckPaths(table, Filter?.Root.Paths());
        return new ScanPlan(index, start, SelectionFor(table, index));
    }
}

/// <summary>The rows that a Scan reads: those of the index, or else the table, after the start.</summary>
internal sealed record ScanPlan(IndexDefinition? Index, ScanStart? Start, PageSelection Selection);

/// <summary>The row after which a Scan continues: its partition key, and its whole <see cref="KeyEncoding"/>.</summary>
internal sealed record ScanStart(ReadOnlyMemory<byte> PartitionKey, byte[] Key);
