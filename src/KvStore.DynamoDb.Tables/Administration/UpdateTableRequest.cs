using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;
using Settings = System.Collections.Generic.IReadOnlyDictionary<string, string>;
using static KvStore.DynamoDb.Tables.Administration.TableShapes;

namespace KvStore.DynamoDb.Tables.Administration;

/// <summary>A validated UpdateTable. It refers to the request's JSON.</summary>
internal sealed class UpdateTableRequest
{
    private const string Updates = "GlobalSecondaryIndexUpdates", Update = "Update", Create = "Create", Delete = "Delete";

    private static readonly Shape Input = Shape.Structure(
        "UpdateTableInput", TableName, Provisioned, BillingMode,
        (Updates, Shape.List(Shape.Structure(
            "GlobalSecondaryIndexUpdate",
            (Update, Shape.Structure("UpdateGlobalSecondaryIndexAction", IndexName, Provisioned, OnDemand, Warm)),
            (Create, Shape.Structure(
                "CreateGlobalSecondaryIndexAction", Projection, IndexName, Provisioned, GlobalKeySchema, OnDemand, Warm)),
            (Delete, Shape.Structure("DeleteGlobalSecondaryIndexAction", IndexName))).Required())),
        ("AttributeDefinitions", AttributeDefinitions), OnDemand, Warm, TableClass, DeletionProtection,
        StreamSpecification.Member, Encryption);

    private readonly JsonElement _json;
    private readonly Settings _settings;
    private readonly OrderedDictionary<string, (string Kind, JsonElement Json)> _actions = [];

    /// <exception cref="TableException">The request is invalid.</exception>
    public UpdateTableRequest(JsonElement json)
    {
        Name = Validate(Input, json);
        _json = json;
        _settings = TableSettings.OfTable(json);
        TableSettings.CheckSupported(json);
        string[] others = ["DeletionProtectionEnabled", StreamSpecification.Name, "SSESpecification"];
        if (_settings.Count == 0 && json.Elements(Updates).Count == 0 && others.All(name => json.Member(name) is null))
            throw TableException.Validation("At least one of ProvisionedThroughput, BillingMode, UpdateStreamEnabled, "
                + "GlobalSecondaryIndexUpdates or SSESpecification or ReplicaUpdates is required");
        // A conflict with the billing mode is reported only for a table that exists.
        TableSettings.CheckThroughput(_settings, isOnDemand: false);
        if (json.Text("BillingMode") == "PROVISIONED" && !_settings.HasThroughput())
            throw TableException.InvalidParameter("ProvisionedThroughput must be specified when BillingMode is PROVISIONED");
        foreach (var update in json.Elements(Updates)) ReadActions(update);
        if (_actions.Values.Count(action => action.Kind != Update) > 1)
            throw LimitExceeded("Only 1 online index can be created or deleted simultaneously per table");
    }

    public string Name { get; }

    /// <summary>Returns the changed definition. A new index has the id 0, and a deleted one is left out.</summary>
    /// <exception cref="TableException">The request does not fit the table.</exception>
    public TableDefinition Apply(TableDefinition table)
    {
        var settings = table.Settings.With(_settings);
        TableSettings.CheckThroughput(_settings, settings.IsOnDemand());
        if (_actions.Count == 0 && (_json.Member("DeletionProtectionEnabled") ?? _json.Member(StreamSpecification.Name)) is null
            && _json.Member("SSESpecification") is null)
            CheckChanges(table.Settings, _settings);
        table = StreamSpecification.Apply(_json, table) with
        {
            Settings = settings,
            DeletionProtection = _json.Flag("DeletionProtectionEnabled") ?? table.DeletionProtection,
        };
        foreach (var (name, (kind, json)) in _actions)
        {
            if (settings.IsOnDemand() && kind != Delete) TableSettings.CheckNoThroughput(name, TableSettings.OfIndex(json));
            table = kind == Create ? AddIndex(table, name, json) : ChangeIndex(table, name, kind, json);
        }
        TableSettings.CheckIndexesHaveThroughput(settings.IsOnDemand() ? table = WithoutThroughput(table) : table);
        SchemaReader.CheckLimits(table);
        return table;
    }

    private static TableException LimitExceeded(string detail) =>
        new(new TableError(ErrorType.LimitExceeded, $"Subscriber limit exceeded: {detail}"));

    private static TableDefinition WithoutThroughput(TableDefinition table) => table with
    {
        Settings = table.Settings.WithoutThroughput(),
        Indexes = [.. table.Indexes.Select(index => index with { Settings = index.Settings.WithoutThroughput() })],
    };

    /// <summary>Refuses a request that only repeats the current throughput.</summary>
    private static void CheckChanges(Settings current, Settings given)
    {
        if (!given.HasThroughput()
            || given.Any(one => one.Key != "BillingMode" && current.GetValueOrDefault(one.Key) != one.Value))
            return;
        var read = given[TableSettings.ReadUnits];
        var write = given[TableSettings.WriteUnits];
        throw TableException.Validation(
            "The provisioned throughput for the table will not change. The requested value equals the current value. "
            + $"Current ReadCapacityUnits provisioned for the table: {read}. Requested ReadCapacityUnits: {read}. "
            + $"Current WriteCapacityUnits provisioned for the table: {write}. Requested WriteCapacityUnits: {write}. "
            + "Refer to the Amazon DynamoDB Developer Guide for current limits and how to request higher limits.");
    }

    private static TableDefinition ChangeIndex(TableDefinition table, string name, string kind, JsonElement json)
    {
        if (table.FindIndex(name) is not { IsGlobal: true, Status: not IndexStatus.Deleting } index)
            throw new TableException(
                new TableError(ErrorType.ResourceNotFound, $"Requested resource not found: Index: {name} not found"));
        if (kind == Delete) return table with { Indexes = [.. table.Indexes.Where(other => other.Name != name)] };
        var given = TableSettings.OfIndex(json);
        if (given.Count == 0) throw TableException.InvalidParameter($"ProvisionedThroughput must be specified for index: {name}");
        CheckChanges(index.Settings, given);
        var changed = index with { Settings = index.Settings.With(given) };
        return table with { Indexes = [.. table.Indexes.Select(other => other.Name == name ? changed : other)] };
    }

    private TableDefinition AddIndex(TableDefinition table, string name, JsonElement json)
    {
        if (table.FindIndex(name) is not null)
            throw TableException.Validation("Attempting to create an index which already exists");
        if (table.Indexes.Count(index => index.IsGlobal) >= ApiLimits.GlobalIndexes)
            throw LimitExceeded($"Number of global secondary indexes exceeds per-table limit of {ApiLimits.GlobalIndexes}");
        var added = SchemaReader.Index(json, SchemaReader.Attributes(_json), table.Key, isGlobal: true);
        table = table with { Indexes = [.. table.Indexes, added] };
        var used = SchemaReader.KeyAttributes(table);
        if (used.GroupBy(attribute => attribute.Name).FirstOrDefault(types => types.Count() > 1) is { } redefined)
            throw TableException.InvalidParameter(
                $"Attribute {redefined.Key} is already a key attribute of type {redefined.First().Type}");
        return table with { AttributeDefinitions = [.. table.AttributeDefinitions.Intersect(used).Union(used)] };
    }

    private void ReadActions(JsonElement update)
    {
        var kinds = Array.FindAll([Update, Create, Delete], kind => update.Member(kind) is not null);
        if (kinds.Length == 0)
            throw TableException.InvalidParameter("One of GlobalSecondaryIndexUpdate.Update, GlobalSecondaryIndexUpdate.Create, "
                + "GlobalSecondaryIndexUpdate.Delete must not be null");
        foreach (var kind in kinds)
        {
            var name = update.GetProperty(kind).Text("IndexName")!;
            if (!_actions.TryAdd(name, (kind, update.GetProperty(kind))))
                throw TableException.InvalidParameter(
                    $"Only one global secondary index update per index is allowed simultaneously. Index: {name}");
        }
    }
}
