using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.Simulator.Tables;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Node.Tests.Tables;

/// <summary>Global indexes, their backfill, and expiry. The items are in one partition, apart from the catalogue.</summary>
public sealed class TableIndexSpec : IAsyncLifetime
{
    private readonly MemoryTables _cluster = new();
    private readonly TableRequests _table;
    private TableDefinition _definition = null!;
    private string _key = "";

    public TableIndexSpec() => _table = _cluster.Open();

    private PartitionId Source => MemoryTables.PartitionOf(_definition.Id, _key);

    public async Task InitializeAsync() => _key = MemoryTables.KeyApart((_definition = await _table.Create(Global)).Id);

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task A_late_delivery_does_not_revive_an_old_index_key()
    {
        await Put(0, "'g':{'S':'x'},'l':{'S':'l'}");
        var late = Assert.Single(_cluster.Deliver(Source));
        await Put(0, "'g':{'S':'y'},'l':{'S':'l'}");
        _cluster.DeliverAll();
        _cluster.Run(late.Destination, late);
        Assert.Equal("y", Text(Assert.Single(await _table.Scan(Global)), "g"));
    }

    [Fact]
    public async Task Writes_on_both_sides_of_a_backfill_reach_the_index()
    {
        await BeginBackfill(items: 20);
        foreach (var sort in (int[])[0, 19]) await _table.Delete(Key(_key, sort));
        foreach (var sort in (int[])[-1, 1, 18, 20]) await Put(sort, "'x':{'S':'changed'}");
        _cluster.Settle();
        Assert.Equal(EntriesOf(Late, await _table.Scan()), Sorted(await _table.Scan(Late)));
        var table = (await _table.Find())!;
        Assert.Equal(20, (await _table.Service.CountItems(table)).Of(table.FindIndex(Late.Name)!).Items);
    }

    [Fact]
    public async Task An_index_is_active_only_when_the_entries_of_its_backfill_are_delivered()
    {
        await BeginBackfill(items: 5);
        var index = (await _table.Find())!.FindIndex(Late.Name)!;
        var destination = Positions.TokenOf(_definition.Id, index, "v"u8.ToArray()).PartitionOf(_cluster.PartitionCount);
        Assert.NotEqual(CatalogueRows.Partition, destination);
        _cluster.Unreachable.Add(destination);
        _cluster.Settle();
        Assert.Equal(IndexStatus.Creating, (await _table.Find())!.FindIndex(Late.Name)!.Status);
        _cluster.Unreachable.Clear();
        _cluster.Settle();
        Assert.Equal(5, (await _table.Query("v", Late)).Count);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(20)]
    public async Task A_backfill_that_a_fast_clock_has_scheduled_ends_without_waiting_for_that_time(int items)
    {
        _cluster.ClockLead = TimeSpan.FromHours(1);
        await BeginBackfill(items);
        _cluster.ClockLead = TimeSpan.Zero;
        _cluster.Settle();
        Assert.Equal(IndexStatus.Active, (await _table.Find())!.FindIndex(Late.Name)!.Status);
    }

    [Fact]
    public async Task An_old_item_with_another_key_type_is_left_out_and_can_be_deleted_but_a_new_one_is_refused()
    {
        await Put(0, "'x':{'N':'1'}");
        await _table.AddIndex(Late);
        _cluster.Settle();
        Assert.Empty(await _table.Scan(Late));
        await CatalogueSpec.AssertFails(ErrorType.Validation, () => Put(1, "'x':{'N':'1'}"));
        Assert.Null((await _table.Update(Key(_key), "SET n = :v", "':v':{'N':'1'}")).Error);
        Assert.Null((await _table.Delete(Key(_key))).Error);
        Assert.Empty(await _table.Scan());
    }

    [Fact]
    public async Task A_node_with_an_older_definition_does_not_write_past_a_new_index()
    {
        var first = _cluster.Open();
        var second = _cluster.Open();
        foreach (var node in (TableRequests[])[first, second]) await node.Get(Key(_key));
        await BeginBackfill(items: 20);
        await first.Put(Key(_key, -1) + ",'x':{'S':'behind'}");
        await CatalogueSpec.AssertFails(ErrorType.Validation, () => second.Put(Key(_key, -2) + ",'x':{'N':'1'}"));
        _cluster.Settle();
        Assert.Single(await _table.Query("behind", Late));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task A_write_can_wait_for_its_global_indexes(bool waits, int expected)
    {
        var node = _cluster.Open(waitsForIndexes: waits);
        await node.Put(Key(_key) + ",'g':{'S':'x'},'l':{'S':'l'}");
        Assert.Equal(expected, (await node.Scan(Global)).Count);
        Assert.Equal(expected, (await node.Query("x", Global)).Count);
    }

    [Fact]
    public async Task Index_entries_that_arrive_after_the_deletion_of_their_table_are_removed()
    {
        await Put(0, "'g':{'S':'x'},'l':{'S':'l'}");
        await _table.Drop();
        _cluster.Deliver(CatalogueRows.Partition);
        _cluster.Deliver(Source, CatalogueRows.Partition);
        Assert.Null(await _table.Find());
        Assert.Single(_cluster.Deliver(Source));
        _cluster.DeliverAll();
        Assert.Equal(0, _cluster.CountRows(MemoryTables.Keys.Fragments));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_full_outbox_throttles_writes_until_it_is_delivered()
    {
        var padding = new string('x', 400_000);
        var puts = 0;
        for (; puts * padding.Length < Outbox.MaxBytes; puts++)
            await Put(0, $"'g':{{'S':'x'}},'l':{{'S':'l'}},'n':{{'N':'{puts}'}},'pad':{{'S':'{padding}'}}");
        await CatalogueSpec.AssertFails(ErrorType.Throttling, () => Put(1, "'n':{'N':'1'}"));
        Assert.Null(await _table.Get(Key(_key, 1)));
        _cluster.DeliverAll();
        await Put(1, "'n':{'N':'1'}");
    }

    [Fact]
    public async Task An_expired_item_is_visible_until_it_is_deleted_and_a_renewed_one_stays()
    {
        await _table.SetTimeToLive("t");
        for (var sort = 0; sort < 2; sort++) await Put(sort, $"'g':{{'S':'x'}},'l':{{'S':'l'}},{Expiring(10)}");
        _cluster.Now += TimeSpan.FromMinutes(2);
        Assert.Contains(Source, _cluster.WithDueSweep);
        Assert.Equal(2, (await _table.Query(_key)).Count);
        await Put(1, $"'g':{{'S':'x'}},'l':{{'S':'l'}},{Expiring(1000)}");
        _cluster.Settle();
        Assert.Equal("1", Text(Assert.Single(await _table.Query(_key)), "sk"));
        Assert.Single(await _table.Scan(Global));
    }

    [Fact]
    public async Task Expiry_includes_older_items_and_spares_times_that_are_no_recent_number_of_seconds()
    {
        for (var sort = 0; sort < 600; sort++) await Put(sort, Expiring(-10));
        string[] spared =
        [
            Expiring(-6 * 366 * 24 * 3600), $"'t':{{'S':'{_cluster.Seconds}'}}", $"'t':{{'N':'{_cluster.Seconds}000'}}",
            "'t':{'N':'-1'}", "'t':{'N':'1E+125'}",
        ];
        for (var i = 0; i < spared.Length; i++) await Put(-1 - i, spared[i]);
        await _table.SetTimeToLive("t");
        _cluster.Settle(seconds: 130);
        Assert.Equal(spared.Length, (await _table.Scan()).Count);
        Assert.Equal(0, _cluster.CountRows(RowRange.WithPrefix(MemoryTables.Keys.Expiries(_definition.Id))));
    }

    [Fact]
    public async Task No_item_expires_after_the_time_to_live_is_switched_off()
    {
        await _table.SetTimeToLive("t");
        await Put(0, Expiring(30));
        await _table.SetTimeToLive(null);
        _cluster.Settle(seconds: 600);
        Assert.Single(await _table.Scan());
    }

    private Task<ItemWriteResult> Put(int sort, string attributes) => _table.Put($"{Key(_key, sort)},{attributes}");

    private string Expiring(long seconds) => $"'t':{{'N':'{_cluster.Seconds + seconds}'}}";

    /// <summary>Adds an index, and runs the first step of its backfill.</summary>
    private async Task BeginBackfill(int items)
    {
        for (var sort = 0; sort < items; sort++) await Put(sort, "'x':{'S':'v'}");
        await _table.AddIndex(Late);
        _cluster.Deliver(CatalogueRows.Partition);
        _cluster.Sweep(Source);
        Assert.Contains(Source, _cluster.WithOutbox);
    }
}
