using System.Text.Json.Nodes;
using static KvStore.DynamoDb.Server.Comparison.GeneratedValues;

namespace KvStore.DynamoDb.Server.Comparison;

/// <summary>
/// Generates item requests from a seed. Most are valid; the others do not fit the table or the item. They avoid the
/// <see cref="KnownDifferences"/>, so both servers keep the same items.
/// </summary>
internal sealed class GeneratedRequests(GeneratedValues values, ComparedTable[] tables, bool asksForCapacity)
{
    private static readonly string[] AllAttributes = [.. Attributes.Keys];

    public (string Operation, JsonObject Request) Next()
    {
        var table = values.OneOf([.. tables, tables[^1]]);
        var request = new JsonObject { ["TableName"] = table.Name };
        return values.Random.Next(20) switch
        {
            < 4 => ("PutItem", Put(table, request)),
            < 9 => ("UpdateItem", Update(table, request)),
            < 10 => ("DeleteItem", Delete(table, request)),
            < 12 => ("GetItem", Get(table, request)),
            < 17 => ("Query", Query(table, request)),
            < 18 => ("Scan", Scan(table, request)),
            < 19 => ("BatchGetItem", BatchGet()),
            _ => ("BatchWriteItem", BatchWrite()),
        };
    }

    private JsonObject Put(ComparedTable table, JsonObject request)
    {
        request["Item"] = values.Item(table);
        Sometimes(request, "ReturnValues", "NONE", "ALL_OLD");
        return Conditional(table, request, isLegacy: values.OneIn(4));
    }

    private JsonObject Delete(ComparedTable table, JsonObject request)
    {
        request["Key"] = values.Spoiled(values.Key(table));
        Sometimes(request, "ReturnValues", "NONE", "ALL_OLD");
        return Conditional(table, request, isLegacy: values.OneIn(4));
    }

    private JsonObject Update(ComparedTable table, JsonObject request)
    {
        var isLegacy = values.OneIn(4);
        request["Key"] = values.Spoiled(values.Key(table));
        request["ReturnValues"] = values.OneOf("NONE", "ALL_OLD", "UPDATED_OLD", "ALL_NEW", "ALL_NEW", "UPDATED_NEW");
        if (isLegacy) request["AttributeUpdates"] = LegacyActions();
        else request["UpdateExpression"] = new GeneratedExpressions(values, request, AllAttributes).Update();
        return Conditional(table, request, isLegacy);
    }

    private JsonObject Conditional(ComparedTable table, JsonObject request, bool isLegacy)
    {
        if (table.Indexes.Length == 0) AskForCapacity(request);
        if (!values.OneIn(3)) return request;
        if (isLegacy) AddLegacyConditions(request, "Expected", AllAttributes, Expectation);
        else request["ConditionExpression"] = new GeneratedExpressions(values, request, AllAttributes).Condition();
        return request;
    }

    private JsonObject Get(ComparedTable table, JsonObject request)
    {
        request["Key"] = values.Spoiled(values.Key(table));
        AskForCapacity(request);
        return Reading(request);
    }

    private JsonObject Reading(JsonObject request)
    {
        if (values.OneIn(2)) request["ConsistentRead"] = values.OneIn(2);
        if (values.OneIn(2)) AddProjection(request, AllAttributes, isLegacy: values.OneIn(4));
        return request;
    }

    private JsonObject Query(ComparedTable table, JsonObject request)
    {
        var isLegacy = values.OneIn(4);
        var keys = Paged(table, request, "QueryFilter", isLegacy);
        if (values.OneIn(2)) request["ScanIndexForward"] = values.OneIn(3);
        var conditions =
            keys.Take(values.Random.Next(1, 3)).Select((key, position) => KeyCondition(table, key, position == 0)).ToList();
        if (values.OneIn(40)) conditions.Add(("s2", "EQ", [values.Value("S")]));
        if (values.OneIn(40) && conditions.Count > 1) conditions.RemoveAt(0);
        if (conditions.Count > 2) conditions.RemoveAt(1);
        if (isLegacy)
        {
            request["KeyConditions"] = new JsonObject(conditions.Select(condition => KeyValuePair.Create(
                condition.Name, (JsonNode?)LegacyCondition(condition.Comparison, condition.Values))));
        }
        else
        {
            var expressions = new GeneratedExpressions(values, request, keys);
            request["KeyConditionExpression"] = string.Join(" AND ", conditions.Select(one => KeyExpression(expressions, one)));
        }

        // Entries with equal index keys have no defined order, so only a table is read from a key that it did not return.
        if (!values.OneIn(8)) return request;
        var start = values.Key(table, table.KeyNames.Union(keys));
        if (request["IndexName"] is not null) start[values.OneOf([.. start.Select(pair => pair.Key)])] = values.Value("BOOL");
        request["ExclusiveStartKey"] = values.Spoiled(start);
        return request;
    }

    private (string Name, string Comparison, JsonObject[] Values) KeyCondition(ComparedTable table, string key, bool isPartition)
    {
        var comparison = isPartition && !values.OneIn(40) ? "EQ"
            : values.OneIn(30) ? "NE"
            : values.OneOf("EQ", "LT", "LE", "GT", "GE", "BETWEEN", "BEGINS_WITH");
        var type = values.OneIn(50) ? values.OneOf(Scalars) : table.TypeOf(key);
        return (key, comparison, [.. Enumerable.Range(
            0, comparison == "BETWEEN" ? 2 : 1).Select(_ => values.KeyValue(key, type))]);
    }

    private string KeyExpression(
        GeneratedExpressions expressions, (string Name, string Comparison, JsonObject[] Values) condition)
    {
        var name = expressions.Name(condition.Name);
        var value = expressions.Value(condition.Values[0]);
        var sign = condition.Comparison switch { "LT" => "<", "LE" => "<=", "GT" => ">", "GE" => ">=", "NE" => "<>", _ => "=" };
        return condition.Comparison switch
        {
            "BETWEEN" => $"{name} BETWEEN {value} AND {expressions.Value(condition.Values[1])}",
            "BEGINS_WITH" => $"begins_with({name}, {value})",
            _ => values.OneOf($"{name} {sign} {value}", $"({name} {sign} {value})", $"{value} {sign} {name}"),
        };
    }

    private JsonObject Scan(ComparedTable table, JsonObject request)
    {
        var keys = Paged(table, request, "ScanFilter", isLegacy: values.OneIn(4));
        if (request["IndexName"] is not null || request["ReturnConsumedCapacity"] is not null) request.Remove("ConsistentRead");
        if (values.OneIn(4))
        {
            request["Segment"] = 0;
            request["TotalSegments"] = values.OneOf(1, 2, 5);
        }

        // The order of a scan differs, so only an invalid start key has a comparable result.
        if (!values.OneIn(10)) return request;
        var start = values.Key(table, table.KeyNames.Union(keys));
        start[values.OneOf([.. start.Select(pair => pair.Key), "other"])] = values.Value("BOOL");
        request["ExclusiveStartKey"] = start;
        return request;
    }

    /// <summary>Adds the parameters of both Query and Scan, and returns the key attributes of the table or index.</summary>
    private string[] Paged(ComparedTable table, JsonObject request, string legacyFilter, bool isLegacy)
    {
        var index = table.Indexes.Length == 0 || values.OneIn(3) ? null : values.OneOf(table.Indexes);
        if (index is not null) request["IndexName"] = values.OneIn(50) ? "absent" : index.Name;
        if (values.OneIn(index?.IsLocal == false ? 20 : 2)) request["ConsistentRead"] = true;
        if (values.OneIn(2)) request["Limit"] = values.OneOf(2, 3, 5, 20);
        AskForCapacity(request);

        string[] readable = index is { IsLocal: true, Projection: not "ALL" }
            ? index.Projection == "INCLUDE" ? ["s2", "m"] : [index.Sort!]
            : AllAttributes;
        if (values.OneIn(3)) AddProjection(request, [.. readable, "pk"], isLegacy);
        else Sometimes(request, "Select", "COUNT", "ALL_ATTRIBUTES", index is null ? "COUNT" : "ALL_PROJECTED_ATTRIBUTES");
        if (values.OneIn(2))
        {
            if (isLegacy) AddLegacyConditions(request, legacyFilter, readable, LegacyComparison);
            else request["FilterExpression"] = new GeneratedExpressions(values, request, readable).Condition();
        }
        return index?.KeyNames ?? table.KeyNames;
    }

    private JsonObject BatchGet() => Batch(tables, table => Reading(new JsonObject
    {
        ["Keys"] = new JsonArray([.. values.Several(1, 3, () => values.Key(table))]),
    }));

    private JsonObject BatchWrite()
    {
        // With one table, the first error does not depend on the order in which tables are checked.
        var chosen = values.OneOf(tables);
        var request = Batch([chosen], table => new JsonArray([.. values.Several(1, 4, () => values.OneIn(4)
            ? new JsonObject { ["DeleteRequest"] = new JsonObject { ["Key"] = values.Spoiled(values.Key(table)) } }
            : new JsonObject { ["PutRequest"] = new JsonObject { ["Item"] = values.Item(table) } })]));
        if (chosen.Indexes.Length > 0) request.Remove("ReturnConsumedCapacity");
        return request;
    }

    private JsonObject Batch(ComparedTable[] candidates, Func<ComparedTable, JsonNode> part)
    {
        var chosen = values.Several(1, 2, () => values.OneOf(candidates)).Distinct();
        var request = new JsonObject
        {
            ["RequestItems"] = new JsonObject(chosen.Select(table => KeyValuePair.Create(table.Name, (JsonNode?)part(table)))),
        };
        AskForCapacity(request);
        return request;
    }

    private void AddProjection(JsonObject request, string[] attributes, bool isLegacy)
    {
        if (isLegacy)
            request["AttributesToGet"] = new JsonArray([.. values.Several(1, 3, () => (JsonNode)values.OneOf(attributes))]);
        else request["ProjectionExpression"] = new GeneratedExpressions(values, request, attributes).Projection();
    }

    private void AddLegacyConditions(
        JsonObject request, string parameter, string[] attributes, Func<string, JsonObject> condition)
    {
        var conditions = Map(attributes, 1, 2, condition);
        request[parameter] = conditions;
        Sometimes(request, "ConditionalOperator", conditions.Count == 1 ? "OR" : "AND");
    }

    private JsonObject Expectation(string name) => values.Random.Next(4) switch
    {
        0 => new JsonObject { ["Exists"] = false },
        1 when name is not ("l" or "m") => new JsonObject { ["Value"] = values.Value(Attributes[name]) },
        _ => WithPlainNumbers(LegacyComparison(name)),
    };

    private static JsonObject WithPlainNumbers(JsonObject condition) => JsonNode.Parse(
        Spellings.Aggregate(condition.ToJsonString(), (json, number) =>
            json.Replace($"\"{number.Other}\"", $"\"{number.Plain}\"", StringComparison.Ordinal)))!.AsObject();

    private JsonObject LegacyComparison(string name)
    {
        var comparison = values.OneOf(
            "EQ", "NE", "LT", "LE", "GT", "GE", "NULL", "NOT_NULL", "CONTAINS", "NOT_CONTAINS", "BEGINS_WITH", "IN", "BETWEEN");
        var type = Attributes[name];
        if (!Scalars.Contains(type) && !(Sets.Contains(type) && comparison is "EQ" or "NE"))
            type = Sets.Contains(type) ? type[..1] : values.OneOf(Scalars);
        if (comparison == "BEGINS_WITH" && type == "N") type = "S";
        var count = comparison switch { "NULL" or "NOT_NULL" => 0, "BETWEEN" => 2, "IN" => 3, _ => 1 };
        return LegacyCondition(comparison, values.Several(count, count, () => values.Value(type)));
    }

    private static JsonObject LegacyCondition(string comparison, IEnumerable<JsonObject> operands) =>
        new() { ["ComparisonOperator"] = comparison, ["AttributeValueList"] = new JsonArray([.. operands]) };

    /// <summary>Deletions come with another action, so that both servers create a missing item.</summary>
    private JsonObject LegacyActions()
    {
        var actions = Map(AllAttributes, 0, 3, LegacyAction);
        if (actions.Count > 0 && actions.All(action => (string?)action.Value!["Action"] == "DELETE"))
            actions["other"] = new JsonObject { ["Value"] = values.Value("S") };
        return actions;
    }

    private JsonObject LegacyAction(string name)
    {
        var type = values.OneIn(12) ? values.OneOf(Types) : Attributes[name];
        if (values.OneIn(6)) return new JsonObject { ["Action"] = "DELETE" };
        var action = new JsonObject { ["Value"] = values.Value(type) };
        if (Sets.Contains(type) || values.OneIn(10)) Sometimes(action, "Action", "ADD", "DELETE");
        else Sometimes(action, "Action", type is "N" or "L" ? "ADD" : "PUT");
        return action;
    }

    private JsonObject Map(string[] names, int min, int max, Func<string, JsonObject> value) => new(
        values.Several(
            min, max, () => values.OneOf(names)).Distinct().Select(name => KeyValuePair.Create(name, (JsonNode?)value(name))));

    private void AskForCapacity(JsonObject request)
    {
        if (asksForCapacity) Sometimes(request, "ReturnConsumedCapacity", "TOTAL", "INDEXES", "INDEXES", "NONE");
    }

    private void Sometimes(JsonObject request, string parameter, params string[] choices)
    {
        if (values.OneIn(2)) request[parameter] = values.OneOf(choices);
    }
}
