using System.Text;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Restoring;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Restoring;
using KvStore.DynamoDb.Tables.Transactions;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Tables;
using KvStore.Simulator.Worlds;
using KvStore.Wire;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Simulator.Tests;

/// <summary>Tests DynamoDB tables in a cluster of full nodes.</summary>
public sealed class TableSimulationSpec : IDisposable
{
    private static readonly HashSet<TransactionId> NoCommits = [];

    private readonly World _world = new(new SimulationOptions { Scenario = "tables", MaxSteps = 2_000_000 });
    private SimulatedCluster _cluster = null!;

    public static TheoryData<string> Scenarios => [.. TableScenarios.All.Select(scenario => scenario.Name)];

    public void Dispose() => _world.Dispose();

    [Fact]
    public void Tables_stay_linearizable_and_equal_to_their_indexes_during_crashes() => Check("tables", seed: 1);

    [Theory]
    [Trait("Run", "Release")]
    [MemberData(nameof(Scenarios))]
    public void Tables_stay_linearizable_and_equal_to_their_indexes_whatever_fails(string name) => Check(name, seed: 2);

    [Fact]
    [Trait("Run", "Long")]
    public void No_further_seed_shows_a_violation_in_tables() => SimulatorProcess.CheckFreshSeeds(TableScenarios.All, count: 58);

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("ItemWriteRepeated", "tables-sick", "increment made twice")]
    [InlineData("ConsistentReadUnconfirmed", "tables-split", "went back")]
    [InlineData("WriteBehindBackfillNotIndexed", "tables", "index late")]
    [InlineData("BackfillSkipsItem", "tables-change", "index late")]
    [InlineData("OldIndexEntryKept", "tables", "index ")]
    [InlineData("LateIndexEntriesKept", "tables-split", "rows of a deleted table")]
    [InlineData("TokenIgnored", "tables-outage", "the balances are")]
    [InlineData("ReadIgnoresLocks", "tables-split", "wrong sum")]
    [InlineData("ExpiryNotInStream", "tables", "the stream")]
    public void A_planted_bug_is_caught(string bug, string scenario, string violation)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.Contains(Enumerable.Range(1, 40), seed =>
            ClusterSimulation.Run(Scenario.Named(scenario)!, (ulong)seed, hasPlantedBug: true)
                .Violations.Any(found => found.Contains(violation, StringComparison.Ordinal)));
    }

    [Fact]
    public void The_checker_finds_a_stale_read_a_lost_increment_and_one_made_twice()
    {
        CounterCall first = new("k", TimeSpan.Zero, TimeSpan.FromSeconds(1), RequestResult.Done, 1);
        var read = new CounterCall("k", TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(3), RequestResult.NotDone, 1);
        Assert.Empty(CounterChecker.Check([first, read]));
        foreach (var wrong in (CounterCall[])[read with { Value = 0 }, read with { Value = 2 }, first])
            Assert.Single(CounterChecker.Check([first, wrong]));
        var unknown = first with { Increment = RequestResult.Unknown, Value = null };
        Assert.Empty(CounterChecker.Check([unknown, first with { Value = 2 }]));
        Assert.Single(CounterChecker.Check([unknown with { Sent = read.Sent }, first with { Value = 2 }]));
    }

    [Fact]
    public void Writes_in_flight_when_their_leader_dies_apply_once_and_return_their_whole_replies() => Run(async () =>
    {
        var leader = LeaderOf(await On(0).Create(), "a");
        var table = On((leader + 1) % 3);
        var padding = new string('x', 5000);
        await table.Put(Key("a") + $",'pad':{{'S':'{padding}'}}");
        var adds = new List<Task<ItemWriteResult>>();
        for (; adds.Count < 40; await _world.Delay(TimeSpan.FromMicroseconds(200)))
            adds.Add(table.Update(Key("a"), "ADD n :v", "':v':{'N':'1'}"));
        Assert.Contains(adds, add => !add.IsCompleted);
        _cluster.Crash(leader, CrashKind.Reset);
        var items = (await Task.WhenAll(adds)).Select(result => result.Attributes).ToList();
        Assert.All(items, item => Assert.Equal(padding, Text(item, "pad")));
        Assert.Equal(40, items.Select(item => Text(item, "n")).Distinct().Count());
        Assert.Equal("40", Text(await table.Get(Key("a")), "n"));
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_transaction_too_large_for_one_batch_succeeds_only_when_all_of_it_is_applied() => Run(async () =>
    {
        var table = On(0);
        var filler = new string('x', 390_000);
        await table.Create(
            [.. Enumerable.Range(0, 7).Select(i => Local with { Name = $"l{i}", Projection = ProjectionType.All })]);
        await table.Transact(token: null, [.. Enumerable.Range(0, 10).Select(number => new PutItemRequest(
            Things, ItemOf($"{Key("a", number)},'l':{{'S':'l'}},'filler':{{'S':'{filler}'}}")))]);
        Assert.NotNull(await On(1).Get(Key("a", 9), isConsistent: false));
    });

    [Fact]
    public void Without_a_majority_only_eventually_consistent_reads_succeed() => Run(async () =>
    {
        var table = On(0);
        await table.Create();
        await table.Put(Key("a"));
        await _world.Delay(TimeSpan.FromSeconds(3));
        _cluster.Isolate(0);
        await _world.Delay(TimeSpan.FromSeconds(30));
        Assert.NotNull(await table.Get(Key("a"), isConsistent: false));
        Assert.Single(await table.Query("a"));
        Assert.Single(await table.Scan());
        foreach (var request in (Func<Task>[])[() => table.Get(Key("a")), () => table.Delete(Key("a"))])
            Assert.Equal(ErrorType.Throttling, (await Assert.ThrowsAsync<TableException>(request)).Error.Type);
    });

    [Fact]
    public void A_test_suite_sees_each_change_at_once_through_any_node() => Run(async () =>
    {
        TableRequests[] nodes = [On(0), On(1), On(2)];
        for (var round = 0; round < 3; round++)
        {
            var first = nodes[round];
            var second = nodes[(round + 1) % 3];
            var began = _world.Now;
            await first.Create(Global);
            await second.Put(Key("a", round) + ",'g':{'S':'g'},'l':{'S':'l'},'x':{'S':'x'}");
            Assert.NotNull(await first.Get(Key("a", round), isConsistent: false));
            Assert.Single(await first.Query("g", Global));
            Assert.Equal(IndexStatus.Creating, (await first.AddIndex(Late))!.FindIndex(Late.Name)!.Status);
            Assert.Single(await second.Query("x", Late));
            await first.Drop();
            Assert.Null(await second.Find());
            Assert.InRange(_world.Now - began, TimeSpan.Zero, TimeSpan.FromSeconds(round == 0 ? 2 : 0.5));
        }
    });

    [Fact]
    public void Items_expire_without_a_request_although_their_leader_dies() => Run(async () =>
    {
        var leader = LeaderOf(await On(0).Create(Global), "a");
        var table = On((leader + 1) % 3);
        await table.SetTimeToLive("t");
        await table.Put(Key("a") + $",'g':{{'S':'g'}},'l':{{'S':'l'}},'t':{{'N':'{World.Epoch.ToUnixTimeSeconds()}'}}");
        _cluster.Crash(leader, CrashKind.Silent);
        await _world.Delay(TimeSpan.FromSeconds(75));
        Assert.Empty(await table.Query("g", Global));
        Assert.Null(await table.Get(Key("a")));
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_backup_without_the_leaders_has_the_table_and_the_item_that_are_only_in_open_slots() => Run(async () =>
    {
        var table = await On(0).Create();
        Assert.Equal(Things, Assert.Single(SavedByFollowers(CatalogueRows.Partition).Definitions()).Name);
        await On(0).Put(Key("a"));
        var items = SavedByFollowers(PartitionOf(table, "a")).Items(_ => true, NoCommits);
        Assert.Equal("a", Text(Assert.Single(items).Item, "pk"));
    });

    [Fact]
    public void The_bucket_is_created_on_first_use_and_is_closed_to_other_clients() => Run(async () =>
    {
        Assert.False(_cluster.Ring(0)!.Buckets.HasStrong);
        Assert.All(await Task.WhenAll(On(0).Find(), On(1).Find(), On(2).Find()), table => Assert.Null(table));
        var inBucket = new BucketKey(TableBucket.Name, Core.Identity.Key.Of("k"));
        var inLog = PartitionKeys.Of(default, 64);
        foreach (var (key, request) in ((BucketKey, RowRequest)[])
            [(inBucket, new GetRows(inBucket, [[1]])), (inBucket, new ListTables("", 1)), (inLog, new ListTables("", 1))])
        {
            var command = new ClientProtocol.RunCommand(new RequestId(7, 1), key, request.Encode(), TimeSpan.FromSeconds(5));
            Assert.IsType<ClientProtocol.BadRequest>(await _cluster.Coordinator(0)!.Ask(command, Timeout.InfiniteTimeSpan));
        }
        var answer = await _cluster.Node(0)!.RingOwner.Ask<RingCommands.Answered>(
            new RingCommands.ChangeBucket(new BucketChange.Drop(TableBucket.Name)), Timeout.InfiniteTimeSpan);
        Assert.Equal(RingCommands.Outcome.Refused, answer.Outcome);
    });

    private static void Check(string name, ulong seed)
    {
        var violations = ClusterSimulation.Run(Scenario.Named(name)!, seed).Violations;
        Assert.True(violations.Count == 0, $"{string.Join('\n', violations)}\n./kv sim --seed {seed} --scenario {name}");
    }

    private TableRequests On(int node) => new(_cluster.Node(node)!.OpenTables(waitsForIndexes: true));

    private PartitionId PartitionOf(TableDefinition table, string partitionKey)
    {
        var partition = _cluster.Ring(0)!.PartitionOf(Positions.TokenOf(table.Id, null, Encoding.UTF8.GetBytes(partitionKey)));
        Assert.NotEqual(CatalogueRows.Partition, partition);
        return partition;
    }

    private int LeaderOf(TableDefinition table, string partitionKey) => LeaderOf(PartitionOf(table, partitionKey));

    private int LeaderOf(PartitionId partition) => Enumerable.Range(0, 3)
        .First(node => _cluster.Node(node)!.Settings.Id == _cluster.Ring(0)!.PreferenceList(partition, 3).Primaries[0]);

    /// <summary>Reads a partition as a restore does, from members that do not know that the last batch is chosen.</summary>
    private SavedRows SavedByFollowers(PartitionId partition)
    {
        var logs = Enumerable.Range(0, 3).Where(node => node != LeaderOf(partition))
            .Select(node => LogCheck.LogOf(_cluster.Node(node)!, partition)).ToList();
        var (best, open) = LogCopies.Choose([.. logs.Select(log => log.ReadState())]);
        var bucket = _cluster.Ring(0)!.Buckets.Find(TableBucket.Name)!;
        var applied = new SavedRows(logs[best], new BucketRows(bucket));
        Assert.Equal(0, applied.Definitions().Count() + applied.Items(_ => true, NoCommits).Count());
        var batch = logs[open].ReadBatch(logs[open].ReadState()!.Applied.Slot + 1);
        return new SavedRows(new LogCopies(bucket, logs[best], batch).Rows, new BucketRows(bucket));
    }

    private void Run(Func<Task> test)
    {
        _cluster = new SimulatedCluster(_world, nodes: 3);
        _world.Run(async () =>
        {
            await _cluster.StartAll();
            await _cluster.Connected();
            await test();
        });
    }
}
