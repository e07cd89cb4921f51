using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Simulator.Tables;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Node.Tests.Tables;

/// <summary>The placement and order of rows, and the work of Query and Scan.</summary>
public sealed class TableReadsSpec
{
    private readonly MemoryTables _cluster = new();
    private readonly TableRequests _table;

    public TableReadsSpec() => _table = _cluster.Open();

    private int RowsScanned => _cluster.Partitions.Sum(partition => partition.RowsScanned);

    [Fact]
    public async Task Equal_numbers_are_one_key()
    {
        await _table.Service.CreateTable(new TableDefinition(0, Things, new KeySchema(new("pk", AttributeType.N), null)));
        foreach (var number in (string[])["1", "1.0", "10E-1"])
            await _table.Update($"'pk':{{'N':'{number}'}}", "ADD n :v", "':v':{'N':'1'}");
        Assert.Equal("n=N:3 pk=N:1", Show(Assert.Single(await _table.Scan())));
    }

    [Fact]
    public async Task Index_keys_neither_collide_nor_lose_their_order_and_the_longest_fit_the_engine()
    {
        KeySchema key = new(new("pk", AttributeType.S), new("sk", AttributeType.S));
        await _table.Service.CreateTable(new TableDefinition(0, Things, key) { Indexes = [Global], TimeToLiveAttribute = "t" });
        string[] sorted = ["a", "a\\u0000", "a\\u0000b", "ab", "b"];
        foreach (var (sort, number) in sorted.Select((sort, number) => (sort, number)).Reverse())
            await Put("bc", $"{9 - number}", "a", sort);
        await Put("c", "1", "ab", "c");
        await Put("c", "2", "a", "bc");
        var partition = new string('p', ItemLimits.PartitionKeyBytes);
        var zeros = string.Concat(Enumerable.Repeat("\\u0000", ItemLimits.SortKeyBytes));
        await Put(partition, zeros, partition, zeros);
        _cluster.Settle();
        Assert.Equal("9 8 7 6 5 2", string.Join(' ', (await _table.Query("a", Global)).Select(item => Text(item, "sk"))));
        Assert.Single(await _table.Query("ab", Global));
        Assert.Single(await _table.Query(partition, Global));

        Task Put(string pk, string sk, string g, string l) => _table.Put(
            $"'pk':{{'S':'{pk}'}},'sk':{{'S':'{sk}'}},'g':{{'S':'{g}'}},'l':{{'S':'{l}'}},'t':{{'N':'4000000000'}}");
    }

    [Fact]
    public async Task A_page_ends_at_a_megabyte_before_its_filter_and_is_read_outside_the_batches()
    {
        await _table.Create();
        for (var number = 0; number < 30; number++)
            await _table.Put(Key($"p{number % 3}", number) + $",'pad':{{'S':'{new string('x', 200_000)}'}}");
        _cluster.BeforeCall = call => Assert.True(call is not ReadPage { Evaluation: Core.PartitionLogs.Evaluation.InBatch });
        var scan = _table.Parse(ScanRequest.Parse, "'FilterExpression':'attribute_exists(absent)','ConsistentRead':true");
        var pages = await _table.ReadPages(scan);
        Assert.Equal([6, 6, 6, 6, 6, 0], pages.Select(page => page.ScannedCount));
        Assert.All(pages, page => Assert.Empty(page.Items));
        Assert.Equal([6, 4], (await _table.ReadPages(_table.QueryOf("p0"))).Select(page => page.ScannedCount));
    }

    [Fact]
    public async Task A_query_reads_only_the_rows_of_its_page()
    {
        await _table.Create();
        for (var sort = 0; sort < 300; sort++) await _table.Put(Key("a", sort));
        var before = RowsScanned;
        var query = _table.QueryOf("a") with { Limit = 10, ExclusiveStartKey = ItemOf(Key("a", 150)), IsDescending = true };
        Assert.Equal("140", Text((await _table.Service.Query(query)).Page.LastEvaluatedKey, "sk"));
        Assert.Equal(10, RowsScanned - before);
    }

    [Fact]
    public async Task A_scan_asks_only_enrolled_partitions_and_few_more_than_its_page_needs()
    {
        await _table.Create();
        await _table.Put(Key("a"));
        var before = _cluster.Calls;
        Assert.Single(await _table.Scan());
        Assert.Equal(2, _cluster.Calls - before);

        for (var number = 0; number < 640; number++) await _table.Put(Key($"p{number}"));
        before = RowsScanned;
        Assert.Equal(100, (await _table.Service.Scan(_table.ScanOf() with { Limit = 100 })).Page.Count);
        Assert.InRange(RowsScanned - before, 100, 200);
    }

    [Fact]
    public async Task A_start_key_belongs_to_exactly_one_segment()
    {
        await _table.Create();
        var refused = 0;
        for (var segment = 0; segment < 7; segment++)
        {
            var scan = _table.ScanOf() with { Segment = segment, TotalSegments = 7, ExclusiveStartKey = ItemOf(Key("a")) };
            refused += await Record.ExceptionAsync(() => _table.Service.Scan(scan)) is TableException ? 1 : 0;
        }
        Assert.Equal(6, refused);
    }

    [Fact]
    public async Task A_scan_fails_rather_than_omit_the_items_of_a_table_that_is_deleted_meanwhile()
    {
        await _table.Create();
        await _table.Put(Key("a"));
        _cluster.BeforeCall = call =>
        {
            if (call is not ReadPage) return;
            Assert.True(_cluster.Open().Drop().IsCompletedSuccessfully);
            _cluster.DeliverAll();
        };
        await CatalogueSpec.AssertFails(ErrorType.ResourceNotFound, () => _table.Scan());
    }
}
