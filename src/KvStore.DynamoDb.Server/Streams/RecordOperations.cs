using System.Text.Json;
using KvStore.Core.Accounts;
using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Streams;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.Node.TableApi;
using KvStore.Node.Tables;

namespace KvStore.DynamoDb.Server.Streams;

/// <summary>The operations that read a shard.</summary>
internal sealed class RecordOperations(ITableService tables, TimeProvider time)
{
    private const string At = "AT_SEQUENCE_NUMBER", After = "AFTER_SEQUENCE_NUMBER", Oldest = "TRIM_HORIZON", Latest = "LATEST";

    private static readonly Shape IteratorInput = Shape.Structure(
        "GetShardIteratorInput", ("StreamArn", StreamOperations.Arn.Required()),
        ("ShardId", StreamOperations.ShardName.Required()),
        ("ShardIteratorType", Shape.OneOf(After, Latest, At, Oldest).Required()),
        ("SequenceNumber", Shape.String.Length(21, 40)));

    private static readonly Shape RecordsInput = Shape.Structure(
        "GetRecordsInput", ("ShardIterator", Shape.String.Required().Length(1, 2048)),
        ("Limit", Shape.Integer.Range(1, ItemLimits.StreamRecords)));

    public Operation[] All =>
    [
        new("GetShardIterator", Role.Read, GetIterator, StreamOperations.Service),
        new("GetRecords", Role.Read, GetRecords, StreamOperations.Service),
    ];

    private long Now => time.GetUtcNow().ToUnixTimeSeconds();

    private static TableException Trimmed() => new(new TableError(
        ErrorType.TrimmedDataAccess,
        "The operation attempted to read past the oldest stream record in a shard. Records are kept for 24 hours."));

    private static void WriteRecord(Utf8JsonWriter json, ShardId shard, long number, StreamRecord record)
    {
        json.WriteStartObject();
        json.WriteString("eventID"u8, StreamNames.EventId(shard, number));
        json.WriteString(
            "eventName"u8, record.Kind switch { RecordKind.Insert => "INSERT", RecordKind.Modify => "MODIFY", _ => "REMOVE" });
        json.WriteString("eventVersion"u8, "1.1"u8);
        json.WriteString("eventSource"u8, "aws:dynamodb"u8);
        json.WriteString("awsRegion"u8, Arns.Region);
        json.WriteStartObject("dynamodb"u8);
        json.WriteNumber("ApproximateCreationDateTime"u8, record.Time / 1000);
        json.WriteItem("Keys"u8, record.Keys);
        json.WriteItem("NewImage"u8, record.NewImage);
        json.WriteItem("OldImage"u8, record.OldImage);
        json.WriteString("SequenceNumber"u8, StreamNames.Sequence(shard, number));
        json.WriteNumber("SizeBytes"u8, record.Size);
        json.WriteString("StreamViewType"u8, StreamNames.Views[(int)record.View]);
        json.WriteEndObject();
        if (record.Kind == RecordKind.Expire)
        {
            json.WriteStartObject("userIdentity"u8);
            json.WriteString("PrincipalId"u8, "dynamodb.amazonaws.com"u8);
            json.WriteString("Type"u8, "Service"u8);
            json.WriteEndObject();
        }
        json.WriteEndObject();
    }

    private async Task<ApiReply> GetIterator(Call call)
    {
        var shards = TableStreamId.Of(await StreamOperations.Find(tables, call, IteratorInput)).Shards;
        var name = call.Json.Text("ShardId")!;
        var type = call.Json.Text("ShardIteratorType");
        var sequence = call.Json.Text("SequenceNumber");
        if (Array.FindAll(shards, one => StreamNames.Shard(one) == name) is not [var shard])
            throw StreamOperations.NotFound("Shard", name);
        if (type is At or After != sequence is not null)
        {
            throw TableException.Validation(
                $"Must either specify (1) {At} or {After} and SequenceNumber or (2) {Oldest} or {Latest} and no SequenceNumber");
        }
        var next = type == Oldest ? 0 : await PositionOf(shard, sequence, isAfter: type == After);
        return ApiReply.Of(("ShardIterator", $"{new ShardIterator(shard, next, Now)}"));
    }

    /// <summary>Returns the number of the record at or after a sequence number, or without one that of the next record.</summary>
    private async Task<long> PositionOf(ShardId shard, string? sequence, bool isAfter)
    {
        var bounds = await tables.Streams.Bounds(shard);
        if (sequence is null) return bounds.Next;
        var number = StreamNames.ReadSequence(shard, sequence);
        if (number == 0 || number > bounds.Next) throw StreamNames.InvalidSequence(shard, sequence);
        if (isAfter) number++;
        return number < bounds.First ? throw Trimmed() : number;
    }

    private async Task<ApiReply> GetRecords(Call call)
    {
        RecordsInput.Validate(call.Json);
        var (shard, from, issuedAt) = ShardIterator.Parse(call.Json.Text("ShardIterator")!);
        call.Authorize(shard.Stream.Table);
        if (Now - issuedAt > ShardIterator.LifetimeSeconds)
        {
            throw new TableException(new TableError(
                ErrorType.ExpiredIterator, "The shard iterator is older than 15 minutes. Get a new one with GetShardIterator."));
        }
        await call.Memory.ReserveItems(CallMemory.ItemsOfRecords);
        var page = await tables.Streams.Read(shard, from, (int)(call.Json.Integer("Limit") ?? ItemLimits.StreamRecords));
        // A shard without rows may also be one of a stream that does not exist.
        if (page is { Next: 1, IsClosed: false } && await tables.Streams.Find(shard.Stream) is null)
            throw StreamOperations.NotFound("Stream", StreamNames.Arn(shard.Stream));
        if (from != 0 && from < page.First) throw Trimmed();
        var first = Math.Max(from, page.First);
        var next = new ShardIterator(shard, first + page.Records.Count, Now);
        return new ApiReply(json =>
        {
            json.WriteStartArray("Records"u8);
            foreach (var (i, record) in page.Records.Index()) WriteRecord(json, shard, first + i, record);
            json.WriteEndArray();
            if (!page.IsClosed || next.Next < page.Next) json.WriteString("NextShardIterator"u8, $"{next}");
        });
    }
}
