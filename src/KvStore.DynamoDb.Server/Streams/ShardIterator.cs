using System.Globalization;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Streams;

namespace KvStore.DynamoDb.Server.Streams;

/// <summary>A position in a shard. Only the client holds it, so it works at every node. It grants no right.</summary>
/// <param name="Shard">The shard.</param>
/// <param name="Next">The number of the next record; 0 for the oldest one that is left when it is used.</param>
/// <param name="IssuedAt">In seconds since 1970 (UTC).</param>
internal sealed record ShardIterator(ShardId Shard, long Next, long IssuedAt)
{
    public const int LifetimeSeconds = 15 * 60;

    /// <exception cref="TableException">The text is not an iterator.</exception>
    public static ShardIterator Parse(string text) =>
        text.Split('|') is [var arn, var shard, var next, var issued] && StreamNames.ReadArn(arn) is { } stream
        && (Number(shard), Number(next), Number(issued)) is ( < ShardId.Count and long number, { } position, { } time)
            ? new ShardIterator(new ShardId(stream, (int)number), position, time)
            : throw TableException.Validation("Invalid ShardIterator. Use one that GetShardIterator or GetRecords has returned.");

    public override string ToString() => $"{StreamNames.Arn(Shard.Stream)}|{Shard.Number}|{Next}|{IssuedAt}";

    private static long? Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
