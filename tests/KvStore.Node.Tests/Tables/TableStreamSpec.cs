using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Streams;
using KvStore.Simulator.Tables;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Node.Tests.Tables;

public sealed class TableStreamSpec
{
    private const int Hour = 3600;

    private readonly MemoryTables _cluster = new();
    private readonly TableRequests _table;

    public TableStreamSpec() => _table = _cluster.Open();

    [Fact]
    public async Task A_delivery_that_arrives_again_adds_no_record()
    {
        var shard = ShardOf(await _table.Create(StreamView.KeysOnly), "a");
        await _table.Put(Key("a"));
        List<OutboxDelivery> deliveries = [.. _cluster.WithOutbox.SelectMany(source => _cluster.Deliver(source))];
        deliveries.ForEach(delivery => _cluster.Run(delivery.Destination, delivery));
        Assert.Single((await Read(shard)).Records);
    }

    [Fact]
    public async Task A_stream_is_enabled_only_when_every_partition_writes_records()
    {
        var id = (await _table.Create()).Id;
        var key = MemoryTables.KeyApart(id);
        await _table.Put(Key(key));
        _cluster.Unreachable.Add(MemoryTables.PartitionOf(id, key));
        var stream = TableStreamId.Of((await _table.SetStream(StreamView.KeysOnly))!);
        _cluster.Settle();
        Assert.Equal(StreamStatus.Enabling, (await _table.Service.Streams.Find(stream))!.Stream!.Status);
        _cluster.Unreachable.Clear();
        _cluster.Settle();
        Assert.Equal(StreamStatus.Enabled, (await _table.Service.Streams.Find(stream))!.Stream!.Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_shard_closes_only_after_the_last_record_of_every_partition(bool deletesTable)
    {
        var table = await _table.Create(StreamView.KeysOnly);
        var key = MemoryTables.KeyApart(table.Id);
        var shard = ShardOf(table, key);
        await _table.Put(Key(key));
        await (deletesTable ? _table.Drop() : _table.SetStream(null));
        _cluster.Deliver(CatalogueRows.Partition);
        Assert.True(await Read(shard) is { IsClosed: false, Records: [] });
        _cluster.Settle();
        Assert.True(await Read(shard) is { IsClosed: true, Records: [_] });
    }

    [Fact]
    public async Task Records_are_kept_for_a_day_and_an_ended_stream_leaves_no_rows()
    {
        var shard = ShardOf(await _table.Create(StreamView.KeysOnly), "a");
        for (var number = 0; number < 1500; number++) await _table.Put(Key("a", number));
        _cluster.Settle(seconds: 12 * Hour);
        await _table.Delete(Key("a"));
        _cluster.Settle(seconds: (12 * Hour) - 2);
        Assert.Equal(ItemLimits.StreamRecords, (await Read(shard)).Records.Count);
        _cluster.Settle(seconds: 200);
        Assert.True(await Read(shard) is { First: 1501, Next: 1502, Records: [{ Kind: RecordKind.Remove }] });

        await _table.Drop();
        _cluster.Settle(seconds: (24 * Hour) - 60);
        Assert.Single(await _table.Service.Streams.List(Things, after: null, limit: 9));
        _cluster.Settle(seconds: 200);
        Assert.Empty(await _table.Service.Streams.List(Things, after: null, limit: 9));
        Assert.True((await Read(shard)).IsClosed);
        _cluster.Settle(seconds: 2 * Hour);
        // Only the last ids of tables and of streams are left.
        Assert.Equal(2, _cluster.CountRows(RowKeys.Buckets));
        Assert.All(_cluster.Partitions, partition => Assert.Equal(0, partition.Agenda.DueAt));
    }

    [Fact]
    public async Task An_expired_item_has_a_record_of_its_own_kind()
    {
        var shard = ShardOf(await _table.Create(StreamView.OldImage), "a");
        await _table.SetTimeToLive("t");
        await _table.Put($"{Key("a")},'t':{{'N':'{_cluster.Seconds}'}}");
        _cluster.Settle(seconds: 200);
        Assert.True(await Read(shard) is { Records: [{ Kind: RecordKind.Insert }, { Kind: RecordKind.Expire, OldImage: { } }] });
    }

    [Fact]
    public async Task A_page_ends_at_a_megabyte()
    {
        var shard = ShardOf(await _table.Create(StreamView.NewImage), "a");
        for (var number = 0; number < 4; number++)
            await _table.Put($"{Key("a", number)},'v':{{'S':'{new string('v', 300_000)}'}}");
        _cluster.Settle();
        Assert.Equal(3, (await Read(shard)).Records.Count);
    }

    [Fact]
    public async Task Streams_that_begin_in_one_millisecond_have_different_ids()
    {
        var first = await _table.Create(StreamView.KeysOnly);
        await _table.Drop();
        Assert.NotEqual(TableStreamId.Of(first), TableStreamId.Of(await _table.Create(StreamView.KeysOnly)));
    }

    private static ShardId ShardOf(TableDefinition table, string key) =>
        ShardId.Of(TableStreamId.Of(table), MemoryTables.PartitionOf(table.Id, key));

    private Task<ShardPage> Read(ShardId shard) => _table.Service.Streams.Read(shard, from: 0, ItemLimits.StreamRecords);
}
