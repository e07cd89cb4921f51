using System.Buffers.Binary;
using System.Text.Json.Nodes;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Streams;
using Settings = System.Collections.Generic.IReadOnlyDictionary<string, string>;
using static KvStore.DynamoDb.Tables.Replies.ReplyJson;

namespace KvStore.DynamoDb.Tables.Administration;

/// <summary>Builds DynamoDB's TableDescription.</summary>
internal static class TableDescription
{
    /// <summary>The warm throughput of a new table in DynamoDB. Terraform's provider waits until a table reports one.</summary>
    private const int WarmReadUnits = 12_000, WarmWriteUnits = 4_000;

    /// <param name="table">The definition.</param>
    /// <param name="sizeOf">Returns the size of an index, or of the table for null.</param>
    public static JsonObject Of(TableDefinition table, Func<IndexDefinition?, (long Items, long Bytes)> sizeOf)
    {
        var settings = table.Settings;
        var (items, bytes) = sizeOf(null);
        var attributes = table.AttributeDefinitions.Intersect(SchemaReader.KeyAttributes(table))
            .Select(attribute => Object(("AttributeName", attribute.Name), ("AttributeType", $"{attribute.Type}")));
        var stream = table.Stream is null ? default(TableStreamId?) : TableStreamId.Of(table);
        var status = table is { Status: TableStatus.Active, Stream.Status: StreamStatus.Enabling }
            ? TableStatus.Updating
            : table.Status;
        return Object(
            ("TableName", table.Name), ("TableArn", Arns.OfTable(table.Name)), ("TableId", IdOf(table)),
            ("TableStatus", Upper(status)), ("CreationDateTime", table.CreatedAt / 1000m),
            ("AttributeDefinitions", List(attributes)), ("KeySchema", Key(table.Key)),
            ("ItemCount", items), ("TableSizeBytes", bytes),
            ("LocalSecondaryIndexes", Indexes(isGlobal: false)), ("GlobalSecondaryIndexes", Indexes(isGlobal: true)),
            ("BillingModeSummary", settings.IsOnDemand() ? Echo(settings, "BillingMode") : null),
            ("ProvisionedThroughput", Provisioned(settings)), ("OnDemandThroughput", OnDemand(settings)),
            ("WarmThroughput", Warm(settings)), ("TableClassSummary", Echo(settings, "TableClass")),
            ("DeletionProtectionEnabled", table.DeletionProtection), (StreamSpecification.Name, Stream(table.ActiveStream)),
            ("LatestStreamArn", stream is null ? null : StreamNames.Arn(stream.Value)),
            ("LatestStreamLabel", stream is null ? null : StreamNames.Label(stream.Value)));

        JsonArray? Indexes(bool isGlobal) => table.Indexes.Any(index => index.IsGlobal == isGlobal)
            ? List(table.Indexes.Where(index => index.IsGlobal == isGlobal).Select(index => Index(table, index, sizeOf(index))))
            : null;
    }

    public static JsonArray Key(KeySchema key) => List(key.Parts.Select((part, place) =>
        Object(("AttributeName", part.Attribute.Name), ("KeyType", place < key.PartitionAttributes.Length ? "HASH" : "RANGE"))));

    public static string Upper(Enum value) => value.ToString().ToUpperInvariant();

    private static JsonObject Index(TableDefinition table, IndexDefinition index, (long Items, long Bytes) size)
    {
        var type = index.Projection == ProjectionType.KeysOnly ? "KEYS_ONLY" : Upper(index.Projection);
        var included = index.NonKeyAttributes.Count > 0 ? List(index.NonKeyAttributes.Select(name => (JsonNode)name)) : null;
        (string, JsonNode?)[] global = !index.IsGlobal ? [] :
        [
            ("IndexStatus", Upper(index.Status)), ("Backfilling", index.Status == IndexStatus.Creating ? true : null),
            ("ProvisionedThroughput", Provisioned(index.Settings)), ("OnDemandThroughput", OnDemand(index.Settings)),
            ("WarmThroughput", Warm(index.Settings)),
        ];
        return Object(
        [
            ("IndexName", index.Name), ("IndexArn", $"{Arns.OfTable(table.Name)}/index/{index.Name}"),
            ("KeySchema", Key(index.Key)),
            ("Projection", Object(("ProjectionType", type), ("NonKeyAttributes", included))),
            ("ItemCount", size.Items), ("IndexSizeBytes", size.Bytes), .. global,
        ]);
    }

    private static JsonObject? Stream(StreamDefinition? stream) =>
        stream is null ? null : Object(("StreamEnabled", true), ("StreamViewType", StreamNames.Views[(int)stream.View]));

    private static JsonObject Provisioned(Settings settings) => Object(
        (TableSettings.ReadUnits, settings.Json(TableSettings.ReadUnits) ?? 0),
        (TableSettings.WriteUnits, settings.Json(TableSettings.WriteUnits) ?? 0), ("NumberOfDecreasesToday", 0));

    private static JsonObject? OnDemand(Settings settings) => Echo(settings, "MaxReadRequestUnits", "MaxWriteRequestUnits");

    private static JsonObject Warm(Settings settings) => Object(
        ("ReadUnitsPerSecond", settings.Json("ReadUnitsPerSecond") ?? WarmReadUnits),
        ("WriteUnitsPerSecond", settings.Json("WriteUnitsPerSecond") ?? WarmWriteUnits), ("Status", "ACTIVE"));

    private static JsonObject? Echo(Settings settings, params string[] names) =>
        names.Any(settings.ContainsKey) ? Object([.. names.Select(name => (name, settings.Json(name)))]) : null;

    private static string IdOf(TableDefinition table)
    {
        Span<byte> id = stackalloc byte[16];
        BinaryPrimitives.WriteInt64BigEndian(id, table.CreatedAt);
        BinaryPrimitives.WriteUInt64BigEndian(id[8..], table.Id);
        return new Guid(id, bigEndian: true).ToString();
    }
}
