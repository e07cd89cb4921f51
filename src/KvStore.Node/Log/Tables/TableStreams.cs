using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Streams;

namespace KvStore.Node.Tables;

/// <summary>Reads the tables' streams. Each method can fail with a <see cref="TableException"/>. Thread-safe.</summary>
internal sealed class TableStreams(ITableSender sender)
{
    /// <summary>Returns a definition with only the table's key and this stream; null if there is no such stream.</summary>
    public async Task<TableDefinition?> Find(TableStreamId stream)
    {
        var reply = await sender.Send(CatalogueRows.Partition, new FindStream(stream), sender.NewDeadline());
        return reply.Outcome == CallOutcome.Done ? reply.Read(DefinitionCodec.Read) : null;
    }

    /// <summary>Returns the first streams after the given one, of one table or of all.</summary>
    public async Task<TableStreamId[]> List(string? table, TableStreamId? after, int limit) =>
        (await sender.Send(CatalogueRows.Partition, new ListStreams(table, after, limit), sender.NewDeadline()))
            .Read(ListStreams.ReadReply);

    /// <summary>Returns the records from a number on. The page may lack the newest ones.</summary>
    public async Task<ShardPage> Read(ShardId shard, long from, int limit) =>
        (await sender.Send(shard.PartitionIn(sender.PartitionCount), new ReadShard(shard, from, limit), sender.NewDeadline()))
            .Read(ShardPage.Read);

    /// <summary>Returns the current state of a shard, without records.</summary>
    public Task<ShardPage> Bounds(ShardId shard) => Read(shard, from: 0, limit: 0);
}
