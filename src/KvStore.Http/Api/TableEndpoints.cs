using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using KvStore.Core.Accounts;
using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.RollingUpgrade;
using KvStore.DynamoDb.Tables.Administration;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Restoring;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Outcomes;
using KvStore.Http.Contracts.Tables;
using KvStore.Node;
using KvStore.Node.Memory;
using KvStore.Node.TableApi;
using KvStore.Node.Tables;
using KvStore.Ports.Keys;
using KvStore.Ports.Runtime;
using KvStore.Ports.Web;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>
/// HTTP routes on DynamoDB tables, for the web UI, <c>kv export</c> and <c>kv import</c>. A 503 means that the request can be
/// retried. Thread-safe.
/// <para>Invariants: (1) the right to a table is checked before the table is looked up; (2) only the creation of a table creates
/// the tables' bucket.</para>
/// </summary>
internal sealed class TableEndpoints(KvNode node, ITableService tables, TableImport import, EchoedProtection protection)
{
    /// <summary>Holds a full batch and one more item, whose JSON can be eight times its size.</summary>
    public const int MaxBodyBytes = 8 << 20;

    private const int MaxLimit = 1000;
    private const string Table = "/v1/tables/{table}";

    private static readonly string[] OptionsOfCreation = ["dry_run", "creating"];

    private static readonly Shape Batch = Shape.Structure(
        "Batch",
        (TableWriteRequest.ItemsField, Shape.List(Shape.Attributes.Required()).Required().Length(0, ItemBatch.MaxItems)));

    private bool MayHaveTables => node.Ring.Buckets.Find(TableBucket.Name) is not null;

    public static void Map(
        IEndpointRouteBuilder routes, KvNode node, ITableService tables, TableImport import, EchoedProtection? protection = null)
    {
        var endpoints = new TableEndpoints(node, tables, import, protection ?? EchoedProtection.Refused);
        var paged = RouteRule.Read.Taking("limit", "after");
        routes.MapRead("/v1/tables", paged, request => Answer(request, () => endpoints.List(request)))
            .Returns<TableNamesResponse>();
        routes.MapRead(Table, RouteRule.Read, On(Role.Read, endpoints.Describe)).Returns<TableResponse>();
        routes.MapWithBody(
            HttpMethods.Put, Table,
            RouteRule.Change("create table", "table", "dry_run").Taking(OptionsOfCreation).As(NamedCommand.CreateTable),
            On(Role.Admin, endpoints.Create))
            .Reads<JsonElement>().Returns<TableCreationResponse>();
        routes.MapRead($"{Table}/items", paged.Taking("consistent"), On(Role.Read, endpoints.Scan))
            .Returns<TableItemsResponse<JsonElement>>();
        routes.MapWithBody(
            HttpMethods.Post, $"{Table}/items",
            RouteRule.Write.Taking("keep_existing", "allow_unindexed", "activate", "creating"), On(Role.Write, endpoints.Write))
            .Reads<TableWriteRequest>().Returns<TableWriteResponse>();
    }

    private static Func<HttpRequest, Task<IResult>> On(Role role, Func<HttpRequest, string, Task<IResult>> answer) =>
        request => Answer(request, () =>
        {
            var name = TableDocument.CheckName((string)request.RouteValues["table"]!);
            var access = role == Role.Admin ? Access.ToTable(role, name, NamedCommand.CreateTable) : Access.ToTable(role, name);
            return RequestAccess.Of(request).Login.Refusal(access) is { } refusal
                ? Task.FromResult(AccessMiddleware.Denied(refusal))
                : answer(request, name);
        });

    private static async Task<IResult> Answer(HttpRequest request, Func<Task<IResult>> answer)
    {
        ValueResponses.Guard(request.HttpContext.Response);
        try
        {
            return await answer();
        }
        catch (TableException failure)
        {
            return ResponseTo(failure.Error, request);
        }
    }

    private static IResult ResponseTo(TableError error, HttpRequest request)
    {
        var isRead = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);
        var reason = error.Message;
        return error.Type switch
        {
            ErrorType.ResourceNotFound => ValueResponses.NotFound($"there is no table '{request.RouteValues["table"]}'"),
            ErrorType.Serialization => ValueResponses.Of(
                Problem.Wrong($"the body is not an object in DynamoDB's JSON. Nothing was changed. {reason}".TrimEnd())),
            ErrorType.Validation or ErrorType.LimitExceeded => ValueResponses.Of(Problem.Wrong(reason)),
            _ when isRead => ValueResponses.Of(new Problem("TRYAGAIN", reason)),
            // Only the first sentence holds for the whole batch.
            _ => ApiResults.Unknown(
                StatusCodes.Status503ServiceUnavailable,
                $"{reason.Split(". ")[0].TrimEnd('.')}. The request may have been applied in part. Repeat it."),
        };
    }

    private static bool Flag(HttpRequest request, string name) => (string?)request.Query[name] switch
    {
        null => false,
        var text => bool.TryParse(text, out var flag) ? flag : throw TableException.Validation($"'{name}' must be true or false"),
    };

    private static int Limit(HttpRequest request) => (string?)request.Query["limit"] switch
    {
        null => MaxLimit,
        var text => int.TryParse(text, CultureInfo.InvariantCulture, out var limit) && limit is > 0 and <= MaxLimit
            ? limit
            : throw TableException.Validation($"'limit' must be a number from 1 to {MaxLimit}"),
    };

    private static string CursorOf(Item key)
    {
        var fields = new FieldBuffer();
        Item.WriteOptional(fields, key);
        return Base64Url.EncodeToString(fields.Written.Span);
    }

    private static Item? KeyIn(string? cursor)
    {
        if (string.IsNullOrEmpty(cursor)) return null;
        var reader = new FieldReader(Base64Url.IsValid(cursor) ? Base64Url.DecodeFromChars(cursor) : []);
        return Item.ReadOptional(ref reader) is { } key && reader.IsDone
            ? key
            : throw TableException.Validation("'after' must be the 'next' of the previous page");
    }

    private static byte[] JsonOf(Page page)
    {
        var next = page.LastEvaluatedKey is { } last ? CursorOf(last) : null;
        return JsonSerializer.SerializeToUtf8Bytes(new TableItemsResponse<Item>(page.Items, next), TableItemWriter.Options);
    }

    private static JsonElement DescriptionOf(TableDefinition table, TableCounts counts) =>
        JsonSerializer.SerializeToElement(TableDocument.Of(table, counts), ApiJson.Options);

    private async Task<IResult> List(HttpRequest request)
    {
        var login = RequestAccess.Of(request).Login;
        var limit = Limit(request);
        var after = (string?)request.Query["after"] is { Length: > 0 } given ? TableDocument.CheckName(given) : null;
        var found = new List<string>();
        for (var hasMore = MayHaveTables; hasMore && found.Count <= limit;)
        {
            (var names, hasMore) = await tables.ListTables(after, MaxLimit + 1);
            found.AddRange(names.Where(name => login.Refusal(Access.ToTable(Role.Read, name)) is null));
            if (hasMore) after = names[^1];
        }
        return ApiResults.Of(new TableNamesResponse([.. found.Take(limit)], found.Count > limit ? found[limit - 1] : null));
    }

    private async Task<IResult> Describe(HttpRequest request, string name)
    {
        var table = await Find(name) ?? throw new TableException(TableError.TableNotFound);
        return ApiResults.Of(new TableResponse(DescriptionOf(table, await tables.CountItems(table))));
    }

    private Task<IResult> Create(HttpRequest request, string name) => WithBody(request, async json =>
    {
        var wanted = TableDocument.Parse(name, json, protection);
        var isDryRun = Flag(request, "dry_run");
        if (Array.Find(OptionsOfCreation, option => json.TryGetProperty(option, out _)) is { } misplaced)
            throw TableException.Validation($"the body is a definition. Nothing was changed. Put '{misplaced}' into the URL");
        if (Flag(request, "creating"))
        {
            if (!Version7.HidesUnfinishedTables(node.Ring.Level))
                throw TableException.Validation("'creating' needs cluster version 7. Finish the upgrade of all nodes");
            wanted = wanted with { Status = TableStatus.Creating };
        }
        var existing = await Find(name);
        if (existing?.Status == TableStatus.Deleting) throw TableFailures.BeingDeleted(name);
        if (existing is not null && existing.Key != wanted.Key)
            return ValueResponses.Of(
                new Problem(KeyUpdates.Unfit, $"table '{name}' exists with another key. Nothing was changed. Delete it first."));
        var table = existing ?? (isDryRun ? wanted : protection.WarnOfEncryption(await tables.CreateTable(wanted)));
        var created = existing is null && !isDryRun;
        return ApiResults.Of(new TableCreationResponse(DoneResponse.Done, created, DescriptionOf(table, new TableCounts())));
    });

    private async Task<IResult> Scan(HttpRequest request, string name)
    {
        var scan = new ScanRequest(name)
        {
            Limit = Limit(request), ExclusiveStartKey = KeyIn(request.Query["after"]), IsConsistent = Flag(request, "consistent"),
        };
        if (!MayHaveTables) throw new TableException(TableError.TableNotFound);
        var body = JsonOf((await tables.Scan(scan)).Page);
        var share = node.RequestMemory.Open();
        request.HttpContext.Response.RegisterForDispose(share);
        return share.TryTake(body.Length) ? Results.Bytes(body, ValueResponses.Json) : ValueResponses.Of(ValueBody.Busy);
    }

    private Task<IResult> Write(HttpRequest request, string name) => WithBody(request, async json =>
    {
        var keepsExisting = Flag(request, "keep_existing");
        var allowsUnindexed = Flag(request, "allow_unindexed");
        if (allowsUnindexed && RequestAccess.Of(request).Login.Refusal(Access.ToTable(Role.Admin, name)) is { } refusal)
            return AccessMiddleware.Denied(refusal);
        var activates = Flag(request, "activate");
        var isCreating = activates || Flag(request, "creating");
        var creation = Access.ToTable(Role.Admin, name, NamedCommand.CreateTable);
        if (isCreating && RequestAccess.Of(request).Login.Refusal(creation) is { } denial) return AccessMiddleware.Denied(denial);
        Batch.Validate(json);
        if (json.GetPropertyCount() > 1)
            throw TableException.Validation("the body has one field, 'items'. Nothing was changed. Put options into the URL");
        var items = json.Elements(TableWriteRequest.ItemsField).ConvertAll(JsonValueReader.ReadItem);
        if (!MayHaveTables) throw new TableException(TableError.TableNotFound);
        var (kept, equal) = await import.Write(name, items, keepsExisting, checksIndexes: !allowsUnindexed, isCreating);
        if (activates) await import.Activate(name);
        return ApiResults.Of(new TableWriteResponse(DoneResponse.Done, Written: items.Count - kept, kept) { KeptEqual = equal });
    });

    private async Task<TableDefinition?> Find(string name) => MayHaveTables ? await tables.FindTable(name) : null;

    private async Task<IResult> WithBody(HttpRequest request, Func<JsonElement, Task<IResult>> answer)
    {
        using var share = node.RequestMemory.Open();
        if (!(await ValueBody.Read(request, MaxBodyBytes, share)).TryGet(out var body, out var problem))
            return ValueResponses.Of(problem.Code == ValueBody.TooLarge
                ? problem with { Text = $"the body has more than {MaxBodyBytes} bytes. Nothing was changed. Send fewer items." }
                : problem);
        var parsedBytes = await new CallMemory(share, ListenerRuntime.Machine.Time).ReserveParsed(body);
        var document = JsonMemory.Parse(body, parsedBytes, RequestJson.Parse);
        using var pooled = JsonMemory.IsPooled(parsedBytes) ? document : null;
        return await answer(document.RootElement);
    }
}
