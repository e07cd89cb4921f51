using System.Text.Json.Nodes;
using KvStore.Core.Accounts;
using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Administration;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Streams;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.Node.TableApi;
using KvStore.Node.Tables;
using static KvStore.DynamoDb.Tables.Replies.ReplyJson;

namespace KvStore.DynamoDb.Server.Streams;

/// <summary>The operations that list and describe streams. A stream needs the right to read its table.</summary>
internal sealed class StreamOperations(ITableService tables)
{
    public const string Service = "DynamoDBStreams_20120810";

    public static readonly Shape Arn = Shape.String.Length(37, 1024), ShardName = Shape.String.Length(28, 65);

    private const string Start = "ExclusiveStartStreamArn";

    private static readonly Shape ListInput = Shape.Structure(
        "ListStreamsInput", ("TableName", Shape.TableName), ("Limit", Shape.Integer.Range(1, ApiLimits.ListedStreams)),
        (Start, Arn));

    private static readonly Shape DescribeInput = Shape.Structure(
        "DescribeStreamInput", ("StreamArn", Arn.Required()), ("Limit", Shape.Integer.Range(1, ApiLimits.ListedStreams)),
        ("ExclusiveStartShardId", ShardName),
        ("ShardFilter", Shape.Structure("ShardFilter", ("Type", Shape.OneOf("CHILD_SHARDS")), ("ShardId", ShardName))));

    public Operation[] All =>
        [new("ListStreams", Role.Read, List, Service), new("DescribeStream", Role.Read, Describe, Service)];

    /// <summary>Validates and authorizes a request, and returns the entry of its stream.</summary>
    public static async Task<TableDefinition> Find(ITableService tables, Call call, Shape shape)
    {
        shape.Validate(call.Json);
        var stream = ReadArn(call, "StreamArn")!.Value;
        call.Authorize(stream.Table);
        return await tables.Streams.Find(stream) ?? throw NotFound("Stream", call.Json.Text("StreamArn")!);
    }

    public static TableException NotFound(string kind, string name) =>
        new(new TableError(ErrorType.ResourceNotFound, $"Requested resource not found: {kind}: {name} not found"));

    private static TableStreamId? ReadArn(Call call, string member) => call.Json.Text(member) is { } arn
        ? StreamNames.ReadArn(arn) ?? throw TableException.Validation($"Invalid {member}: {arn}")
        : null;

    /// <summary>A closed shard that has no records starts and ends at one number.</summary>
    private static JsonObject Describe(ShardId shard, ShardPage bounds)
    {
        var last = Math.Max(bounds.First, bounds.Next - 1);
        return Object(
            ("ShardId", StreamNames.Shard(shard)),
            ("SequenceNumberRange", Object(
                ("StartingSequenceNumber", StreamNames.Sequence(shard, bounds.First)),
                ("EndingSequenceNumber", bounds.IsClosed ? StreamNames.Sequence(shard, last) : null))));
    }

    /// <summary>Omits the streams that the account may not read, and does not reveal one as the last evaluated.</summary>
    private async Task<ApiReply> List(Call call)
    {
        ListInput.Validate(call.Json);
        var limit = (int)(call.Json.Integer("Limit") ?? ApiLimits.ListedStreams);
        var after = ReadArn(call, Start);
        var table = call.Json.Text("TableName") is { } name ? call.Authorize(TableNames.Resolve(name)) : null;
        var found = new List<TableStreamId>();
        for (var hasMore = true; hasMore && found.Count <= limit;)
        {
            var streams = await tables.Streams.List(table, after, ApiLimits.ListedStreams + 1);
            found.AddRange(streams.Where(stream => call.IsAllowed(stream.Table)));
            if (hasMore = streams.Length > ApiLimits.ListedStreams) after = streams[^1];
        }
        if (table is not null && found.Count == 0 && after is null && await tables.FindTable(table) is null)
            throw NotFound("Table", table);
        return ApiReply.Of(
            ("Streams", ReplyJson.List(found.Take(limit).Select(stream => Object(
                ("StreamArn", StreamNames.Arn(stream)), ("TableName", stream.Table),
                ("StreamLabel", StreamNames.Label(stream)))))),
            ("LastEvaluatedStreamArn", found.Count > limit ? StreamNames.Arn(found[limit - 1]) : null));
    }

    private async Task<ApiReply> Describe(Call call)
    {
        var table = await Find(tables, call, DescribeInput);
        var stream = TableStreamId.Of(table);
        var status = table.Stream!.Status;
        var bounds = await Task.WhenAll(stream.Shards.Select(tables.Streams.Bounds));
        var isClosing = status == StreamStatus.Disabled && Array.Exists(bounds, one => !one.IsClosed);
        var limit = (int)(call.Json.Integer("Limit") ?? ShardId.Count);
        var after = call.Json.Text("ExclusiveStartShardId");
        // No shard has children, which is all that a filter can select.
        var shards = Array.FindAll(stream.Shards, shard =>
            call.Json.Member("ShardFilter") is null && string.CompareOrdinal(StreamNames.Shard(shard), after) > 0);
        return ApiReply.Of(("StreamDescription", Object(
            ("StreamArn", StreamNames.Arn(stream)), ("StreamLabel", StreamNames.Label(stream)), ("TableName", table.Name),
            ("StreamStatus", isClosing ? "DISABLING" : TableDescription.Upper(status)),
            ("StreamViewType", StreamNames.Views[(int)table.Stream.View]), ("CreationRequestDateTime", stream.CreatedAt / 1000m),
            ("KeySchema", TableDescription.Key(table.Key)),
            ("Shards", ReplyJson.List(shards.Take(limit).Select(shard => Describe(shard, bounds[shard.Number])))),
            ("LastEvaluatedShardId", shards.Length > limit ? StreamNames.Shard(shards[limit - 1]) : null))));
    }
}
