using System.Globalization;
using System.Text.RegularExpressions;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Replies;

namespace KvStore.DynamoDb.Tables.Streams;

/// <summary>The texts by which clients know streams, shards, records and view types.</summary>
internal static partial class StreamNames
{
    /// <summary>The names of the <see cref="StreamView"/>s, in their order.</summary>
    public static readonly string[] Views = ["KEYS_ONLY", "NEW_IMAGE", "OLD_IMAGE", "NEW_AND_OLD_IMAGES"];

    private const string LabelFormat = "yyyy-MM-dd'T'HH:mm:ss.fff";

    public static string Label(TableStreamId stream) =>
        DateTimeOffset.FromUnixTimeMilliseconds(stream.CreatedAt).ToString(LabelFormat, CultureInfo.InvariantCulture);

    public static string Arn(TableStreamId stream) => $"{Arns.OfTable(stream.Table)}/stream/{Label(stream)}";

    /// <summary>Returns null if the text is not the ARN of a stream.</summary>
    public static TableStreamId? ReadArn(string arn) =>
        ArnPattern().Match(arn) is { Success: true, Groups: var parts }
        && DateTimeOffset.TryParseExact(
            parts[2].Value, LabelFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
        && time >= DateTimeOffset.UnixEpoch
            ? new TableStreamId(parts[1].Value, time.ToUnixTimeMilliseconds())
            : null;

    public static string Shard(ShardId shard) => $"shardId-{shard.Stream.CreatedAt:D20}-{shard.Number:D8}";

    /// <summary>It has 21 digits and no leading zero, so it sorts alike as a text and as a number.</summary>
    public static string Sequence(ShardId shard, long number) => $"1{number:D19}{shard.Number}";

    /// <exception cref="TableException">The text is not a sequence number of this shard.</exception>
    public static long ReadSequence(ShardId shard, string text) =>
        long.TryParse(text.AsSpan(1, text.Length - 2), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && Sequence(shard, number) == text
            ? number
            : throw InvalidSequence(shard, text);

    public static TableException InvalidSequence(ShardId shard, string text) =>
        TableException.Validation($"Invalid SequenceNumber: {text} is not a sequence number of shard {Shard(shard)}");

    public static string EventId(ShardId shard, long number) => $"{shard.Stream.CreatedAt:x15}{shard.Number:x1}{number:x16}";

    [GeneratedRegex(@"\Aarn:[^:]*:dynamodb:[^:]*:[^:]*:table/([a-zA-Z0-9_.-]{3,255})/stream/(.*)\z")]
    private static partial Regex ArnPattern();
}
