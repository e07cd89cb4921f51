using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;
using Settings = System.Collections.Generic.IReadOnlyDictionary<string, string>;

namespace KvStore.DynamoDb.Tables.Administration;

/// <summary>
/// The settings of a table or a global index that are stored and echoed, and have no effect. Each is one JSON number or string,
/// under its name in DynamoDB's API, so their size is bounded.
/// </summary>
internal static class TableSettings
{
    public const string OnDemand = "PAY_PER_REQUEST", ReadUnits = "ReadCapacityUnits", WriteUnits = "WriteCapacityUnits";

    private static readonly string[] Texts = ["BillingMode", "TableClass"];

    private static readonly (string Structure, string[] Members)[] Numbers =
    [
        ("ProvisionedThroughput", [ReadUnits, WriteUnits]),
        ("OnDemandThroughput", ["MaxReadRequestUnits", "MaxWriteRequestUnits"]),
        ("WarmThroughput", ["ReadUnitsPerSecond", "WriteUnitsPerSecond"]),
    ];

    /// <summary>Returns the settings that a validated request gives for its table.</summary>
    public static Settings OfTable(JsonElement json) => OfIndex(json).With(
        Texts.Where(name => json.Member(name) is not null).ToDictionary(name => name, name => $"\"{json.Text(name)}\""));

    /// <summary>Returns the settings that a validated request gives for a global index.</summary>
    public static Settings OfIndex(JsonElement json) => (
        from numbers in Numbers
        from name in numbers.Members
        let value = json.Member(numbers.Structure)?.Integer(name)
        where value is not null
        select (name, value!.Value.ToString(CultureInfo.InvariantCulture))).ToDictionary();

    public static Settings With(this Settings settings, Settings changes) =>
        settings.Where(setting => !changes.ContainsKey(setting.Key)).Concat(changes).ToDictionary();

    public static Settings WithoutThroughput(this Settings settings) =>
        settings.Where(setting => setting.Key is not (ReadUnits or WriteUnits)).ToDictionary();

    public static JsonNode? Json(this Settings settings, string name) =>
        settings.TryGetValue(name, out var text) ? JsonNode.Parse(text) : null;

    public static bool IsOnDemand(this Settings settings) => settings.GetValueOrDefault("BillingMode") == $"\"{OnDemand}\"";

    public static bool HasThroughput(this Settings settings) => settings.ContainsKey(ReadUnits);

    /// <summary>Checks the throughput that a request gives for its table.</summary>
    public static void CheckThroughput(Settings given, bool isOnDemand)
    {
        if (!given.HasThroughput()) return;
        if (isOnDemand)
            throw TableException.InvalidParameter(
                $"Neither {ReadUnits} nor {WriteUnits} can be specified when BillingMode is {OnDemand}");
        foreach (var name in (ReadOnlySpan<string>)[ReadUnits, WriteUnits])
        {
            if (long.Parse(given[name], CultureInfo.InvariantCulture) > ApiLimits.CapacityUnits)
                throw TableException.Validation($"Given value {given[name]} for {name} is out of bounds");
        }
    }

    public static void CheckNoThroughput(string index, Settings given)
    {
        if (given.HasThroughput())
            throw TableException.InvalidParameter(
                $"ProvisionedThroughput should not be specified for index: {index} when BillingMode is {OnDemand}");
    }

    public static void CheckIndexesHaveThroughput(TableDefinition table)
    {
        var lacking = table.Indexes.FirstOrDefault(
            index => index is { IsGlobal: true, Status: not IndexStatus.Deleting } && !index.Settings.HasThroughput());
        if (lacking is not null && table.Settings.HasThroughput())
            throw TableException.InvalidParameter($"ProvisionedThroughput must be specified for index: {lacking.Name}");
    }

    /// <summary>Refuses the parameters of CreateTable and UpdateTable that ask for an unsupported feature.</summary>
    public static void CheckSupported(JsonElement json)
    {
        if (json.Member("ResourcePolicy") is not null) throw Unsupported.Policies.Refuse("ResourcePolicy");
        foreach (var name in (ReadOnlySpan<string>)["ReplicaUpdates", "GlobalTableWitnessUpdates", "GlobalTableSourceArn"])
        {
            if (json.Member(name) is not null) throw Unsupported.GlobalTables.Refuse(name);
        }
        foreach (var name in (ReadOnlySpan<string>)["VectorIndexes", "VectorIndexUpdates"])
        {
            if (json.Member(name) is not null) throw Unsupported.Vectors.Refuse(name);
        }
    }
}
