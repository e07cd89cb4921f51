using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Streams;
using KvStore.Simulator.Tables;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Node.Tests.Tables;

/// <summary>Tables after partitions have lost their last batches, or all.</summary>
public sealed class TableRewindSpec
{
    private readonly MemoryTables _cluster = new();

    private TableRequests Table => _cluster.Open();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Indexes_and_streams_agree_with_the_surviving_items_whatever_each_partition_has_lost(int seed)
    {
        var random = new Random(seed);
        var moments = new List<MemoryPartition[]> { _cluster.Copy() };
        await Table.Create(StreamView.KeysOnly, Global);
        for (var step = 0; step < 6; step++)
        {
            if (step == 3) await Table.AddIndex(Late);
            await PutAll(step);
            moments.Add(_cluster.Copy());
            _cluster.Settle();
        }

        _cluster.Rewind(partition => moments[partition.Value == 0 ? 2 * (seed - 1) : random.Next(7)][partition.Value]);
        _cluster.Settle();
        await AssertIndexes();

        await PutAll(9);
        _cluster.Settle();
        await AssertIndexes();
        var shards = TableStreamId.Of((await Table.Find())!).Shards.Select(shard => Table.Service.Streams.Read(shard, 0, 100));
        Assert.Equal(20, (await Task.WhenAll(shards)).Sum(page => page.Records.Count));
        await Table.Drop();
        _cluster.Settle();
        Assert.Null(await Table.Find());
    }

    [Fact]
    public async Task A_table_that_the_catalogue_has_lost_is_not_missing_and_replaces_its_deleted_namesake()
    {
        await Table.Create();
        var before = _cluster.Copy();
        await Table.Drop();
        var key = Key(MemoryTables.KeyApart((await Table.Create()).Id));
        await Table.Put(key);

        _cluster.Rewind(partition => partition == CatalogueRows.Partition ? before[0] : null);
        var refused = await Assert.ThrowsAsync<TableException>(() => _cluster.Open("other").Create());
        _cluster.Settle();

        Assert.Equal(ErrorType.Throttling, refused.Error.Type);
        Assert.NotNull(await Table.Get(key));
        Assert.True((await _cluster.Open("other").Create()).Id > (await Table.Find())!.Id);
    }

    [Fact]
    public async Task A_deleted_table_does_not_return_with_a_fragment()
    {
        await Table.Put(Key(MemoryTables.KeyApart((await Table.Create()).Id)));
        var before = _cluster.Copy();
        await Table.Drop();
        _cluster.Settle();

        _cluster.Rewind(partition => partition == CatalogueRows.Partition ? null : before[partition.Value]);
        _cluster.Settle();

        Assert.Null(await Table.Find());
        Assert.Equal(0, _cluster.CountRows(MemoryTables.Keys.Fragments));
    }

    [Fact]
    public async Task A_lock_whose_decision_is_lost_is_released_and_reported()
    {
        var id = (await Table.Create()).Id;
        var names = MemoryTables.KeysApart(id, 2);
        var prepared = _cluster.Copy();
        _cluster.Before<DecideTransaction>(() => Task.FromResult(prepared = _cluster.Copy()));
        await Table.Transact(null, Table.Add(Key(names[0]), 1), Table.Add(Key(names[1]), -1));

        _cluster.Rewind(partition => partition == MemoryTables.PartitionOf(id, names[1]) ? prepared[partition.Value] : null);
        _cluster.DeliverAll();

        Assert.Contains($"\"{names[1]}\"", Assert.Single(_cluster.Warnings), StringComparison.Ordinal);
        await Table.Put(Key(names[1]));
    }

    [Fact]
    public async Task A_physical_restore_replaces_the_stream_and_keeps_the_indexes_with_their_undelivered_entries()
    {
        await Table.Create(StreamView.KeysOnly, Global);
        await Table.AddIndex(Late);
        _cluster.Settle();
        await PutAll(1);
        var before = (await Table.Find())!;

        _cluster.Restore();
        _cluster.Settle();

        var after = (await Table.Find())!;
        Assert.Equal(before.Indexes.Select(index => index.Id), after.Indexes.Select(index => index.Id));
        Assert.NotEqual(TableStreamId.Of(before), TableStreamId.Of(after));
        await AssertIndexes();
        await PutAll(2);
        _cluster.Settle();
        var shards = TableStreamId.Of(after).Shards.Select(shard => Table.Service.Streams.Read(shard, 0, 100));
        Assert.Equal(20, (await Task.WhenAll(shards)).Sum(page => page.Records.Count));
    }

    [Fact]
    public async Task The_stream_that_a_physical_restore_ends_gets_the_record_of_every_earlier_write()
    {
        var stream = TableStreamId.Of(await Table.Create(StreamView.KeysOnly));
        await PutAll(1);
        _cluster.Settle();
        await PutAll(2);

        _cluster.Restore();
        await PutAll(3);
        _cluster.Sweep(CatalogueRows.Partition);
        _cluster.Deliver(CatalogueRows.Partition);
        _cluster.Settle();

        var pages = await Task.WhenAll(stream.Shards.Select(shard => Table.Service.Streams.Read(shard, 0, 100)));
        Assert.Equal(60, pages.Sum(page => page.Records.Count));
        Assert.All(pages, page => Assert.True(page.IsClosed));
    }

    private async Task PutAll(int step)
    {
        for (var i = 0; i < 20; i++)
            await Table.Put($"{Key($"k{i}")},'g':{{'S':'g{step + i}'}},'l':{{'S':'l'}},'x':{{'S':'x{step * i}'}}");
    }

    private async Task AssertIndexes()
    {
        var items = await Table.Scan();
        Assert.NotEmpty(items);
        foreach (var index in new[] { Global, Late }) Assert.Equal(EntriesOf(index, items), Sorted(await Table.Scan(index)));
    }
}
