using KvStore.Core.Accounts;
using KvStore.DynamoDb.Tables.Administration;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.Node.TableApi;
using KvStore.Node.Tables;

namespace KvStore.DynamoDb.Server.Operations;

/// <summary>The operations on a table's tags. The messages are DynamoDB's, including their spelling.</summary>
internal sealed class TagOperations(ITableService tables)
{
    private const string Arn = "ResourceArn";

    private static readonly Shape
        TagInput = Shape.Structure("TagResourceInput", (Arn, Shape.String), ("Tags", TableShapes.Tags.Required())),
        UntagInput = Shape.Structure(
            "UntagResourceInput", (Arn, Shape.String), ("TagKeys", Shape.List(Shape.String.Required()).Required())),
        ListInput = Shape.Structure("ListTagsOfResourceInput", (Arn, Shape.String));

    public Operation[] All =>
    [
        new("TagResource", Role.Admin, Tag), new("UntagResource", Role.Admin, Untag),
        new("ListTagsOfResource", Role.Read, List),
    ];

    /// <summary>Validates and authorizes the request, and returns the name of its table.</summary>
    private static string TableOf(Call call, Shape shape)
    {
        TypeCheck.Run(shape, call.Json);
        if (call.Json.Text(Arn) is not { Length: > 0 } arn) throw TableException.Validation("Invalid TableArn");
        ConstraintCheck.Run(shape, call.Json);
        if (!TableNames.IsArn(arn)) throw TableException.InvalidParameter($"ARNs must start with 'arn:': {arn}");
        return TableNames.Resolve(arn) is var name && name != arn
            ? call.Authorize(name)
            : throw TableException.Validation($"Invalid TableArn: Invalid ResourceArn provided as input {arn}");
    }

    private static TableException NotFound(Call call) => new(new TableError(
        ErrorType.ResourceNotFound, $"Requested resource not found: ResourceArn: {call.Json.Text(Arn)} not found"));

    private async Task<ApiReply> Tag(Call call)
    {
        var name = TableOf(call, TagInput);
        var tags = TagRequests.Read(call.Json);
        if (tags.Count == 0) throw TableException.Validation("Atleast one Tag needs to be provided as Input.");
        _ = await tables.UpdateTable(name, table => TagRequests.Add(table, tags), call.Invocation) ?? throw NotFound(call);
        return ApiReply.Empty;
    }

    private async Task<ApiReply> Untag(Call call)
    {
        var name = TableOf(call, UntagInput);
        var keys = call.Json.Elements("TagKeys").Select(key => key.GetString()).ToHashSet();
        if (keys.Count == 0) throw TableException.Validation("Atleast one Tag Key needs to be provided as Input.");
        var changed = await tables.UpdateTable(
            name, table => table with { Tags = table.Tags.Where(tag => !keys.Contains(tag.Key)).ToDictionary() },
            call.Invocation);
        return changed is null ? throw NotFound(call) : ApiReply.Empty;
    }

    private async Task<ApiReply> List(Call call)
    {
        var table = await tables.FindTable(TableOf(call, ListInput)) ?? throw NotFound(call);
        var tags = table.Tags.OrderBy(tag => tag.Key, StringComparer.Ordinal);
        return ApiReply.Of(
            ("Tags", ReplyJson.List(tags.Select(tag => ReplyJson.Object(("Key", tag.Key), ("Value", tag.Value))))));
    }
}
