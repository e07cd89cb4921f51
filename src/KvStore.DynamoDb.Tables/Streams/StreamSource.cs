using KvStore.Core.PartitionLogs;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Streams;

/// <summary>A fragment's part in its table's stream. All its records go to one shard, so the outbox keeps their order.</summary>
internal static class StreamSource
{
    /// <summary>Puts the record of a change into the outbox. Returns null if there is no stream, or no value differs.</summary>
    public static OutboxMark? Send(Fragment fragment, Item? before, Item? after, bool isExpiry)
    {
        if (ShardOf(fragment) is not { } shard || before?.Attributes == after?.Attributes) return null;
        var record = StreamRecord.Of(fragment.Schema!, fragment.Tables.Now, before, after, isExpiry);
        return Add(fragment, shard, new AppendRecord(shard, record.Encode()));
    }

    /// <summary>Tells the shard of the current schema's stream, if it has one, that no further record follows.</summary>
    public static void End(Fragment fragment)
    {
        if (ShardOf(fragment) is { } shard) Add(fragment, shard, new EndRecords(shard));
    }

    private static ShardId? ShardOf(Fragment fragment) => fragment.Schema?.Stream is null
        ? null
        : ShardId.Of(TableStreamId.Of(fragment.Schema), fragment.Tables.Batch.Partition);

    private static OutboxMark Add(Fragment fragment, ShardId shard, TableChange change) =>
        fragment.Tables.Batch.Outbox.Add(shard.PartitionIn(fragment.Tables.Batch.Ring.PartitionCount), change);
}
