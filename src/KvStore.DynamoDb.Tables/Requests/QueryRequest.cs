using System.Text.Json;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>Query.</summary>
internal sealed record QueryRequest(string TableName, IReadOnlyList<AttributeCondition> KeyConditions) : PagedRequest(TableName)
{
    private const string Unsupported = "Query key condition not supported";

    private static readonly string[] ExpressionParameters =
        ["ProjectionExpression", "FilterExpression", "KeyConditionExpression"];
    private static readonly string[] Legacy = ["AttributesToGet", "QueryFilter", "ConditionalOperator", "KeyConditions"];

    private static readonly Shape Input = Shape.Structure(
        "QueryInput", Parameters.Select, Parameters.IndexName, Parameters.Capacity, ("QueryFilter", LegacyParameters.Filter),
        Parameters.TableName, Parameters.ConditionalOperator, Parameters.AttributesToGet,
        ("Limit", Shape.Integer.Range(1).Terse()),
        ("KeyConditions", LegacyParameters.KeyConditions), Parameters.StartKey, Parameters.ConsistentRead,
        ("ScanIndexForward", Shape.Boolean), ("KeyConditionExpression", Shape.String), Parameters.Filter, Parameters.Projection,
        Parameters.Values, Parameters.Names);

    public bool IsDescending { get; init; }

    /// <summary>
    /// Of a planned statement, instead of a condition on the sort key: the sort keys to read, and the schema that they belong to.
    /// The filter of such a request may refer to key attributes.
    /// </summary>
    public (KeySchema Schema, SortRange Range)? Planned { get; init; }

    private bool HasLegacyFilter { get; init; }

    /// <exception cref="TableException">The request is invalid.</exception>
    public static QueryRequest Parse(JsonElement json)
    {
        Input.Validate(json);

        // KeyConditions may be combined with the other expressions, which are older than KeyConditionExpression.
        var hasExpression = json.Member("KeyConditionExpression") is not null;
        Parameters.CheckStyle(json, ExpressionParameters, hasExpression ? Legacy : Legacy[..^1]);
        var filter = LegacyParameters.ReadFilter(json, "QueryFilter");
        var projection = LegacyParameters.ReadAttributesToGet(json);
        var start = ReadStartKey(json);
        if (!hasExpression && json.Member("KeyConditions") is null)
        {
            throw TableException.Validation(
                "Either the KeyConditions or KeyConditionExpression parameter must be specified in the request.");
        }
        var expressions = RequestExpressions.Parse(json, ExpressionParameters);
        var conditions = LegacyParameters.ReadConditions(json, "KeyConditions")
            ?? KeyConditionExpression.ToConditions(expressions.KeyCondition!);
        if (conditions.Count == 0) throw TableException.Validation("Conditions can be of length 1 or 2 only");
        return (QueryRequest)new QueryRequest(Parameters.ReadTableName(json), conditions)
        {
            Filter = filter ?? expressions.Condition, HasLegacyFilter = filter is not null, ExclusiveStartKey = start,
            Projection = projection ?? expressions.Projection, IsDescending = json.Flag("ScanIndexForward") == false,
        }.WithOptions(json);
    }

    /// <exception cref="TableException">The request does not fit the table.</exception>
    public QueryPlan Check(TableDefinition table)
    {
        var index = FindIndex(table);
        var schema = index?.Key ?? table.Key;
        if (Planned is { } planned && planned.Schema != schema) throw TableException.Validation(KeyChecks.Mismatch);
        if (ExclusiveStartKey is not null && ExclusiveStartKey.Attributes.Count != KeyNames(table, index).Length)
            throw TableException.Validation(InvalidStart);
        var (partition, sort) = ConditionsOn(schema);
        var first = KeyEncoding.Combine(Payloads(partition), Payloads(sort));
        var range = Planned?.Range.Rows(first.Partition, inIndex: index is not null)
            ?? RangeOf(first, sort.Length > 0 ? sort[^1] : null, inIndex: index is not null);
        if (ExclusiveStartKey is not null)
        {
            var start = EncodeStart(table, index, ExclusiveStartKey);
            CheckStartMatches(partition, sort);
            range = IsDescending ? range with { End = start } : range with { Begin = [.. start, 0] };
        }
        KeyChecks.CheckPaths(table, Projection?.Paths);
        var filtered = Filter?.Root.Paths();
        foreach (var (key, _) in schema.Parts)
        {
            if (Planned is not null || filtered?.Exists(path => path.BeginsWith(key.Utf8Name)) != true) continue;
            throw TableException.Validation($"{(HasLegacyFilter ? "QueryFilter" : "Filter Expression")} can only contain "
                + $"non-primary key attributes: Primary key attribute: {key.Name}");
        }
        CheckSelect(index);
        KeyChecks.CheckPaths(table, filtered);
        return new QueryPlan(index, first.Partition, range, IsDescending, SelectionFor(table, index));
    }

    private static ReadOnlyMemory<byte>[] Payloads(AttributeCondition[] conditions) =>
        Array.ConvertAll(conditions, condition => condition.Values[0].Payload);

    /// <summary>The key has the first value of each condition, and <paramref name="sort"/> is the last condition.</summary>
    private static RowRange RangeOf(ItemKey key, AttributeCondition? sort, bool inIndex)
    {
        var all = KeyEncoding.BeginningWith(key with { Sort = default }, inIndex);
        if (sort is null) return all;
        var equal = KeyEncoding.EqualTo(key, inIndex);
        return sort.Operator switch
        {
            Operator.Less => all with { End = equal.Begin },
            Operator.LessOrEqual => all with { End = equal.End },
            Operator.Greater => all with { Begin = equal.End },
            Operator.GreaterOrEqual => all with { Begin = equal.Begin },
            Operator.Between => equal with { End = KeyEncoding.EqualTo(key with { Sort = sort.Values[1].Payload }, inIndex).End },
            Operator.BeginsWith => KeyEncoding.BeginningWith(key, inIndex),
            _ => equal,
        };
    }

    /// <summary>Returns the conditions in the order of the schema. All but the last on the sort key are equalities.</summary>
    private (AttributeCondition[] Partition, AttributeCondition[] Sort) ConditionsOn(KeySchema schema)
    {
        var hash = schema.PartitionAttributes;
        var range = schema.SortAttributes;
        foreach (var attribute in hash) CheckStartValue(attribute, ItemLimits.PartitionKeyBytes);
        if (KeyConditions.Count > hash.Length + range.Length)
        {
            throw TableException.Validation(KeyConditions.Count == 2
                ? Unsupported
                : $"The number of query conditions ({KeyConditions.Count}) exceeds the number of key attributes defined in the "
                    + $"schema ({hash.Length + range.Length})");
        }
        if (schema.IsMultiAttribute) RequireEqualities("HASH", hash, reason: "");
        var partition = ConditionsOn(hash, ItemLimits.PartitionKeyBytes);
        if (partition[0].Operator != Operator.Equal) throw TableException.Validation(Unsupported);
        foreach (var attribute in range) CheckStartValue(attribute, ItemLimits.SortKeyBytes);
        var last = Array.FindLastIndex(range, attribute => Find(attribute) is not null);
        if (last > 0)
            RequireEqualities("RANGE", range[..last], $" because a condition is present on key attribute {range[last].Name}");
        return (partition, ConditionsOn(range[..(KeyConditions.Count - hash.Length)], ItemLimits.SortKeyBytes));
    }

    private AttributeCondition[] ConditionsOn(KeyAttribute[] key, int maxBytes)
    {
        var conditions = Array.ConvertAll(key, attribute => ConditionOn(attribute, maxBytes));
        KeyChecks.CheckKeySize(conditions.Sum(condition => condition.Values.Max(value => value.Payload.Length)), maxBytes);
        return conditions;
    }

    private void RequireEqualities(string keyType, KeyAttribute[] attributes, string reason)
    {
        var lacking = attributes.Where(key => Find(key)?.Operator != Operator.Equal).Select(key => key.Name).ToList();
        if (lacking.Count == 0) return;
        throw TableException.Validation($"{keyType} key attributes {string.Join(", ", lacking)} must have equality conditions "
            + $"specified in the query{reason}");
    }

    private AttributeCondition? Find(KeyAttribute key) => KeyConditions.FirstOrDefault(one => one.Name == key.Name);

    private AttributeCondition ConditionOn(KeyAttribute key, int maxBytes)
    {
        var condition = Find(key)
            ?? throw TableException.Validation($"Query condition missed key schema element: {key.Name}");
        if (condition.Operator is Operator.Exists or Operator.NotExists or Operator.NotEqual or Operator.Contains or Operator.In)
            throw TableException.Validation("Attempted conditional constraint is not an indexable operation");
        if (condition.Values[0].Type != key.Type)
            throw TableException.InvalidParameter("Condition parameter type does not match schema type");
        // The bound of a range is no key, and may be empty.
        if (condition.Operator == Operator.Equal) KeyChecks.CheckKeyValue(key, maxBytes, condition.Values[0]);
        return condition;
    }

    private bool StartMatches(AttributeCondition condition) => new Condition(condition.ToExpression()).Matches(ExclusiveStartKey);

    private void CheckStartMatches(AttributeCondition[] partition, AttributeCondition[] sort)
    {
        if (!Array.TrueForAll(sort, StartMatches))
            throw TableException.Validation("The provided starting key does not match the range key predicate");
        if (Array.TrueForAll(partition, StartMatches)) return;
        throw TableException.Validation(sort.Length == 0
            ? "The provided starting key is outside query boundaries based on provided conditions"
            : "The query can return at most one row and cannot be restarted");
    }
}

/// <summary>The rows that a Query reads.</summary>
/// <param name="Index">Null for the table itself.</param>
/// <param name="PartitionKey">The partition key of the table or index.</param>
/// <param name="Range">The rows, by their <see cref="KeyEncoding"/>, after the start key. It may be empty.</param>
/// <param name="IsDescending">Whether the rows are read from the end.</param>
/// <param name="Selection">What the page takes from the rows.</param>
internal sealed record QueryPlan(
    IndexDefinition? Index, ReadOnlyMemory<byte> PartitionKey, RowRange Range, bool IsDescending, PageSelection Selection);
