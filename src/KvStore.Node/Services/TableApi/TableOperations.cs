using System.Text.Json.Nodes;
using KvStore.Core.Accounts;
using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Administration;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.Node.Tables;

namespace KvStore.Node.TableApi;

/// <summary>The operations on tables and their time to live.</summary>
internal sealed class TableOperations(ITableService tables, EchoedProtection protection)
{
    private const string Expiry = "TimeToLiveSpecification", Start = "ExclusiveStartTableName";

    private static readonly Shape ListInput =
        Shape.Structure("ListTablesInput", ("Limit", Shape.Integer.Range(1, ApiLimits.ListedTables)), (Start, Shape.Name));

    private static readonly Shape ExpiryInput = Shape.Structure(
        "UpdateTimeToLiveInput", TableShapes.TableName,
        (Expiry, Shape.Structure(
            Expiry, ("Enabled", Shape.Boolean.Required()),
            ("AttributeName", Shape.String.Required().Length(1, ApiLimits.AttributeNameLength))).Required()));

    public Operation[] All =>
    [
        new("CreateTable", Role.Admin, Create), new("UpdateTable", Role.Admin, Update),
        new("DeleteTable", Role.Admin, Delete), new("DescribeTable", Role.Read, Describe),
        new("ListTables", Role.Read, List), new("UpdateTimeToLive", Role.Admin, UpdateTimeToLive),
        new("DescribeTimeToLive", Role.Read, DescribeTimeToLive),
    ];

    /// <summary>Validates and authorizes a request, and returns the current definition of its table.</summary>
    public static async Task<TableDefinition> Find(ITableService tables, Call call, Shape shape)
    {
        var name = call.Authorize(TableShapes.Validate(shape, call.Json));
        return await tables.FindTable(name) ?? throw NotFound(name);
    }

    private static TableException NotFound(string name) =>
        new(new TableError(ErrorType.ResourceNotFound, $"Requested resource not found: Table: {name} not found"));

    private ApiReply WithoutItems(TableDefinition table) =>
        ApiReply.Of(("TableDescription", protection.Describe(table, TableDescription.Of(table, _ => (0, 0)))));

    private async Task<ApiReply> Create(Call call)
    {
        var table = protection.WithEncryption(CreateTableRequest.Parse(call.Json), call.Json);
        call.Authorize(table.Name);
        return WithoutItems(protection.WarnOfEncryption(await tables.CreateTable(table, call.Invocation)));
    }

    private async Task<ApiReply> Update(Call call)
    {
        var request = new UpdateTableRequest(call.Json);
        var table = await tables.UpdateTable(
            call.Authorize(request.Name), old => protection.WithEncryption(request.Apply(old), call.Json), call.Invocation)
            ?? throw NotFound(request.Name);
        return ApiReply.Of(("TableDescription", await Counted(protection.WarnOfEncryption(table))));
    }

    private async Task<ApiReply> Delete(Call call)
    {
        var name = call.Authorize(TableShapes.Validate(TableShapes.NameOnly, call.Json));
        var deleted = await tables.DeleteTable(name, table =>
        {
            if (table.DeletionProtection)
                throw TableException.Validation("Resource cannot be deleted as it is currently protected against deletion. "
                    + "Disable deletion protection first.");
        }, call.Invocation);
        return WithoutItems((deleted ?? throw NotFound(name)) with { Status = TableStatus.Deleting });
    }

    private async Task<ApiReply> Describe(Call call) =>
        ApiReply.Of(("Table", await Counted(await Find(tables, call, TableShapes.NameOnly))));

    private async Task<JsonObject> Counted(TableDefinition table)
    {
        var counts = await tables.CountItems(table);
        return protection.Describe(table, TableDescription.Of(table, index => index is null ? counts.Table : counts.Of(index)));
    }

    /// <summary>Omits the tables that the account may not read, and does not reveal one as the last evaluated name.</summary>
    private async Task<ApiReply> List(Call call)
    {
        ListInput.Validate(call.Json);
        var limit = (int)(call.Json.Integer("Limit") ?? ApiLimits.ListedTables);
        var after = call.Json.Text(Start);
        var found = new List<string>();
        var hasMore = true;
        while (hasMore && found.Count <= limit)
        {
            (var names, hasMore) = await tables.ListTables(after, ApiLimits.ListedTables + 1);
            found.AddRange(names.Where(call.IsAllowed));
            if (hasMore) after = names[^1];
        }
        return ApiReply.Of(
            ("TableNames", ReplyJson.List(found.Take(limit).Select(name => (JsonNode)name))),
            ("LastEvaluatedTableName", found.Count > limit ? found[limit - 1] : null));
    }

    private async Task<ApiReply> UpdateTimeToLive(Call call)
    {
        var name = call.Authorize(TableShapes.Validate(ExpiryInput, call.Json));
        var given = call.Json.GetProperty(Expiry);
        var isEnabled = given.Flag("Enabled") == true;
        var attribute = given.Text("AttributeName")!;
        _ = await tables.UpdateTable(name, table =>
        {
            if (table.TimeToLiveAttribute is { } current && current != attribute)
                throw TableException.Validation(
                    $"TimeToLive is active on a different AttributeName: current AttributeName is {current}");
            return isEnabled == table.TimeToLiveAttribute is not null
                ? throw TableException.Validation($"TimeToLive is already {(isEnabled ? "enabled" : "disabled")}")
                : table with { TimeToLiveAttribute = isEnabled ? attribute : null };
        }, call.Invocation) ?? throw NotFound(name);
        return ApiReply.Of((Expiry, ReplyJson.Object(("Enabled", isEnabled), ("AttributeName", attribute))));
    }

    private async Task<ApiReply> DescribeTimeToLive(Call call)
    {
        var attribute = (await Find(tables, call, TableShapes.NameOnly)).TimeToLiveAttribute;
        return ApiReply.Of(("TimeToLiveDescription", ReplyJson.Object(
            ("TimeToLiveStatus", attribute is null ? "DISABLED" : "ENABLED"), ("AttributeName", attribute))));
    }
}
