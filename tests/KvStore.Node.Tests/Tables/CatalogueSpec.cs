using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.Simulator.Tables;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Node.Tests.Tables;

/// <summary>The life cycle of tables, as two nodes with their own caches see it.</summary>
public sealed class CatalogueSpec
{
    private readonly MemoryTables _cluster = new();
    private readonly TableRequests _first;
    private readonly TableRequests _second;

    public CatalogueSpec()
    {
        _first = _cluster.Open();
        _second = _cluster.Open();
    }

    [Fact]
    public async Task A_name_is_free_only_when_no_partition_accepts_a_write_to_the_deleted_table()
    {
        var old = await _first.Create();
        var key = MemoryTables.KeyApart(old.Id);
        await _second.Put(Key(key, 1));
        _cluster.Unreachable.Add(MemoryTables.PartitionOf(old.Id, key));
        Assert.Equal(TableStatus.Deleting, (await _first.Drop())!.Status);
        _cluster.Settle();
        await AssertFails(ErrorType.ResourceInUse, () => _first.Create());
        await AssertFails(ErrorType.ResourceInUse, _first.Drop);

        _cluster.Unreachable.Clear();
        _cluster.Settle();
        Assert.NotEqual(old.Id, (await _first.Create()).Id);
        await _second.Put(Key(key, 2));
        Assert.Equal("2", Text(Assert.Single(await _first.Scan()), "sk"));
    }

    [Fact]
    public async Task A_partition_cannot_enroll_in_a_table_that_is_being_deleted()
    {
        await _second.Create();
        await _second.Put(Key("enrolled"));
        await _first.Drop();
        await AssertFails(ErrorType.ResourceNotFound, () => _second.Put(Key("another")));
        _cluster.Settle();
        Assert.Equal(0, _cluster.CountRows(MemoryTables.Keys.Fragments));
    }

    [Fact]
    public async Task A_node_asks_the_catalogue_before_it_refuses_a_table_or_an_index()
    {
        await AssertFails(ErrorType.ResourceNotFound, () => _second.Get(Key("a")));
        await _first.Create();
        await _second.Put(Key("a") + ",'x':{'S':'v'}");
        await AssertFails(ErrorType.Validation, () => _second.Query("v", Late));
        await _first.AddIndex(Late);
        await AssertFails(ErrorType.Validation, () => _second.Query("v", Late));
        _cluster.Settle();
        Assert.Single(await _second.Query("v", Late));

        await _first.DropIndex(Late);
        _cluster.Settle();
        await AssertFails(ErrorType.Validation, () => _second.Query("v", Late));
    }

    [Fact]
    public async Task A_request_with_a_cached_definition_takes_one_call()
    {
        await _first.Create(Global);
        await _first.Put(Key("a"));
        await _second.Service.UpdateTable(Things, table => table with { Tags = new Dictionary<string, string> { ["k"] = "v" } });
        var before = _cluster.Calls;
        await _first.Put(Key("a", 1));
        await _first.Get(Key("a", 2));
        await _first.Query("a");
        Assert.Equal(3, _cluster.Calls - before);
    }

    [Fact]
    public async Task A_small_table_costs_only_the_partitions_that_it_uses_and_no_range_delete()
    {
        for (var number = 0; number < 500; number++)
        {
            var table = _cluster.Open($"table{number}");
            await table.Create(Local, Global);
            await table.Put(Key("a") + ",'g':{'S':'v'},'l':{'S':'v'}");
            await table.Drop();
            _cluster.DeliverAll();
        }
        Assert.Empty((await _first.Service.ListTables(null, 100)).Names);
        Assert.Equal(0, _cluster.CountRows(MemoryTables.Keys.Fragments));
        Assert.Equal(0, _cluster.Partitions.Sum(partition => partition.RangeDeletes));
        Assert.InRange(_cluster.Partitions.Sum(partition => partition.Batches) / 500, 1, 20);
    }

    [Fact]
    public async Task A_large_fragment_is_deleted_as_one_range()
    {
        await _first.Create();
        for (var sort = 0; sort < 300; sort++) await _first.Put(Key("a", sort));
        await _first.Drop();
        _cluster.DeliverAll();
        Assert.Equal(0, _cluster.CountRows(MemoryTables.Keys.Fragments));
        Assert.Equal(1, _cluster.Partitions.Sum(partition => partition.RangeDeletes));
    }

    [Fact]
    public async Task Tables_are_listed_in_pages_and_their_number_is_limited()
    {
        for (var number = 0; number < TableLimits.Tables; number++) await _cluster.Open($"t{number:0000}").Create();
        await AssertFails(ErrorType.LimitExceeded, () => _first.Create());
        Assert.Equal(TableLimits.Tables, _cluster.Partitions.Sum(partition => partition.Batches));
        var (names, hasMore) = await _first.Service.ListTables("t9996", 2);
        Assert.Equal(("t9997 t9998", true), (string.Join(' ', names), hasMore));
        Assert.False((await _first.Service.ListTables("t9997", 2)).HasMore);
        await _cluster.Open("t0000").Drop();
        await _first.Create();
    }

    [Fact]
    public async Task An_update_runs_again_if_the_table_has_changed_meanwhile_and_its_size_is_limited()
    {
        await _first.Create();
        var runs = 0;
        await _first.Service.UpdateTable(Things, table =>
        {
            if (runs++ == 0) Assert.True(_second.SetTimeToLive("t").IsCompletedSuccessfully);
            return table with { DeletionProtection = true };
        });
        Assert.True(await _second.Find() is { TimeToLiveAttribute: "t", DeletionProtection: true });
        var settings = new Dictionary<string, string> { ["large"] = new('x', TableLimits.DefinitionBytes) };
        await AssertFails(
            ErrorType.LimitExceeded, () => _first.Service.UpdateTable(Things, table => table with { Settings = settings }));
    }

    [Fact]
    public async Task A_repeated_write_gets_its_whole_reply_even_after_its_table_was_deleted()
    {
        var table = await _first.Create();
        await _first.Put(Key("a") + $",'pad':{{'S':'{new string('x', 5000)}'}}");
        var partition = MemoryTables.PartitionOf(table.Id, "a");
        var add = Add(table);
        var identity = new CallIdentity(new RequestId(9, 1), Settled: 0);
        var first = _cluster.Run(partition, add, identity).EncodedReply();
        await _first.Drop();
        _cluster.Settle();
        var again = _cluster.Run(partition, add, identity with { IsRepeat = true }).EncodedReply();
        Assert.Equal(first.ToArray(), again.ToArray());
        Assert.Equal(5000, Text(new CallReply(again).Read(ItemWriteResult.Read).Attributes, "pad")!.Length);
    }

    [Fact]
    public async Task A_repeated_write_is_recognized_although_the_first_leader_had_a_slow_clock()
    {
        var table = await _first.Create();
        await _first.Put(Key("a"));
        var partition = MemoryTables.PartitionOf(table.Id, "a");
        var identity = new CallIdentity(new RequestId(9, 1), Settled: 0);
        _cluster.ClockLead = TimeSpan.FromHours(-1);
        var first = _cluster.Run(partition, Add(table), identity).EncodedReply();
        _cluster.ClockLead = TimeSpan.Zero;
        _cluster.Sweep(partition);

        var again = _cluster.Run(partition, Add(table), identity with { IsRepeat = true }).EncodedReply();

        Assert.Equal(first.ToArray(), again.ToArray());
    }

    [Fact]
    public async Task A_late_first_attempt_does_not_run_after_its_repeat_was_refused()
    {
        var table = await _first.Create();
        var partition = MemoryTables.PartitionOf(table.Id, "a");
        var add = Add(table);
        var identity = new CallIdentity(new RequestId(9, 1), Settled: 0);
        var refusal = _cluster.Run(partition, add, identity with { IsRepeat = true }).EncodedReply();
        Assert.Equal(CallOutcome.NotEnrolled, new CallReply(refusal).Outcome);
        Assert.Null(await _first.Get(Key("a")));
        _cluster.Run(partition, add, identity);
        Assert.Null(await _first.Get(Key("a")));
    }

    internal static async Task AssertFails(ErrorType type, Func<Task> request) =>
        Assert.Equal(type, (await Assert.ThrowsAsync<TableException>(request)).Error.Type);

    private WriteItem Add(TableDefinition table) => new(
        table.Id, table.SchemaVersion,
        _first.Parse(
            UpdateItemRequest.Parse,
            $"'Key':{{{Key("a")}}},'UpdateExpression':'ADD n :v','ExpressionAttributeValues':{{':v':{{'N':'1'}}}},"
            + "'ReturnValues':'ALL_NEW'"),
        WaitsForIndexes: false);
}
