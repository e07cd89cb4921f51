using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;
using KvStore.Core.StrongCalls;
using KvStore.Data;
using KvStore.Node.Calls;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Tests the partition logs in a cluster of full nodes: sorted rows, the outbox, moves and the migration.</summary>
public sealed class PartitionLogSpec : IDisposable
{
    private static readonly BucketName Strong = RegisterClients.Bucket;
    private static readonly BucketName Single = BucketName.Create("single");
    private static readonly string[] Names = [.. Enumerable.Range(0, 40).Select(number => $"key-{number}")];

    private readonly World _world = new(SimulationOptions.Draw(1, "partition logs") with { MaxSteps = 2_000_000 });
    private SimulatedCluster _cluster = null!;
    private CommandSession _session = null!;
    private ulong _requests;

    private RegisterWriter Registers => new(_world, _cluster);

    public void Dispose() => _world.Dispose();

    [Fact]
    public void Deferred_rows_arrive_in_order_although_their_source_crashes_and_no_request_follows() => Run(async () =>
    {
        var source = KeyOf(Strong, "source");
        for (byte round = 1; round <= 5; round++)
        {
            var write = new WriteRows(source, [], [new([round], [round])])
            {
                Deferred = [.. Names.Select(name => (Key.Of(name), new SortedRow([0], [round])))],
            };
            Assert.Equal(WriteOutcome.Written, WriteRows.ReadReply(await Ask(0, write)).Outcome);
        }
        var leader = IndexOf(_cluster.Ring(0)!.PreferenceList(source, 3).Primaries[0]);
        _cluster.Crash(leader, CrashKind.Silent);
        await _world.Delay(TimeSpan.FromSeconds(30));

        var via = (leader + 1) % 3;
        foreach (var name in Names)
            Assert.Equal([[5]], GetRows.ReadReply(await Ask(via, new GetRows(KeyOf(Strong, name), [[0]]))));
        var (rows, _) = ReadRange.ReadReply(await Ask(via, new ReadRange(source, [2], To: null, Descending: true, Limit: 9)));
        Assert.Equal([5, 4, 3, 2], rows.Select(row => (int)row.Key[0]));
        Assert.Empty(LogCheck.LogOf(_cluster.Node(via)!, _cluster.Ring(via)!.PartitionOf(source)).Scan(RowKeys.Outbox));
    });

    [Fact]
    public void A_client_can_neither_write_arbitrary_rows_nor_name_another_key_than_the_routed_one() => Run(async () =>
    {
        ClientProtocol.RunCommand[] requests =
        [
            CommandOf(new WriteRows(KeyOf(Strong, "k"), [], [new([1], [1])])),
            CommandOf(new GetRows(KeyOf(Strong, "{tag}a"), [[1]])) with { Key = KeyOf(Strong, "{tag}b") },
        ];
        foreach (var request in requests)
            Assert.IsType<ClientProtocol.BadRequest>(
                await _cluster.Coordinator(0)!.Ask<IWireMessage>(request, Timeout.InfiniteTimeSpan));
    });

    [Fact]
    public void Version_4_deletes_the_logs_with_the_last_strong_bucket_even_on_a_node_that_misses_the_drop() => Run(async () =>
    {
        await BeginMigrationAtVersion4();
        await Until(() => !_cluster.Ring(0)!.IsMigrating);
        Assert.True(HasRows(2));

        _cluster.Crash(2, CrashKind.Reset);
        foreach (var bucket in _cluster.Ring(0)!.Buckets.Definitions.Where(bucket => bucket.IsStrong))
            await Change(new BucketChange.Drop(bucket.Name));
        await Change(new BucketChange.Create(Strong, BucketPolicy.Strong, Quorum.OfMajorities(3, sloppy: false)));
        await _cluster.Start(2);
        await Until(() => !Enumerable.Range(0, 3).Any(HasRows));
        Assert.Empty(await LogCheck.Check(_world, _cluster));
    }, ClusterVersion.Objects);

    /// <summary>The version cannot rise until the member is removed, which is refused during the migration.</summary>
    [Fact]
    public void A_migration_at_version_4_ends_although_a_member_is_lost_and_no_request_is_served() => Run(async () =>
    {
        var lost = _cluster.Id(3);
        await BeginMigrationAtVersion4();
        for (var node = 0; node < 4; node++) _cluster.Crash(node, CrashKind.Reset);
        for (var node = 0; node < 3; node++) _cluster.Install(node, ClusterVersion.Highest);
        for (var node = 0; node < 3; node++) await _cluster.Start(node);
        Assert.True(_cluster.Ring(0)!.IsMigrating);

        await Until(() => !_cluster.Ring(0)!.IsMigrating);
        Assert.NotNull(_cluster.Node(0)!.WhyNotServing);
        await _cluster.Node(0)!.RingOwner.Ask(new RingCommands.Stage(new RingChange.Remove(lost)), Timeout.InfiniteTimeSpan);
        await _cluster.CommitStaged(0, ring => ring.IsLost(lost) || !ring.Contains(lost));
        await Until(() => _cluster.Ring(0)!.Level == ClusterVersion.Highest);
        foreach (var name in Names) Assert.Equal([name], await Send(Strong, "GET", name));
    }, ClusterVersion.Objects, nodes: 4);

    [Fact]
    public void Keys_with_one_copy_are_migrated_from_their_own_primary_and_then_move_with_the_ring() => Run(async () =>
    {
        await Change(new BucketChange.Create(Single, BucketPolicy.Strong, Quorum.OfMajorities(1, sloppy: false)));
        foreach (var name in Names) await Registers.Write(KeyOf(Single, name), name);
        await _cluster.UpgradeAll();
        await Until(() => _cluster.Ring(0)!.IsMigrating);
        _cluster.Crash(2, CrashKind.Reset);
        await _world.Delay(TimeSpan.FromSeconds(30));
        await _cluster.Start(2);
        await Until(
            () => Enumerable.Range(0, 3)
                .All(node => _cluster.Ring(node) is { IsMigrating: false, Level: ClusterVersion.Highest }));
        _cluster.Add();
        await _cluster.CommitStaged(0, ring => ring.Members.Length == 4);
        await _cluster.Settled();
        _cluster.Crash(1, CrashKind.Reset);
        foreach (var name in Names) Assert.Equal([name], await Send(Single, "GET", name));
    }, ClusterVersion.Objects);

    [Fact]
    [Trait("Run", "Release")]
    public void The_migration_survives_crashes_revives_no_flushed_key_and_ends_with_the_registers_deleted() => Run(async () =>
    {
        foreach (var name in Names) await Registers.Write(KeyOf(Strong, name), "flushed");
        _cluster.Crash(2, CrashKind.Reset);
        await Change(new BucketChange.Empty(Strong));
        await _cluster.Start(2);
        await _cluster.Connected();
        foreach (var name in Names[..20]) await Registers.Write(KeyOf(Strong, name), "1");
        await _cluster.UpgradeAll();
        await Until(() => _cluster.Ring(0)!.IsMigrating);
        var commit = await _cluster.Node(0)!.RingOwner.Ask<RingCommands.Answered>(
            new RingCommands.Commit(false), Timeout.InfiniteTimeSpan);
        Assert.Contains("being migrated", commit.Message, StringComparison.Ordinal);
        await _world.Delay(TimeSpan.FromSeconds(1.05));
        _cluster.Crash(0, CrashKind.Silent);
        foreach (var name in Names[..10]) Assert.Equal(["2"], await Send(Strong, "INCR", name));
        await Until(() => !_cluster.Ring(1)!.IsMigrating);
        await _cluster.Start(0);

        await _world.Delay(TimeSpan.FromMinutes(10.5));
        Assert.Equal(0, Enumerable.Range(0, 3).Sum(RegistersOn));
        foreach (var (i, name) in Names.Index())
            Assert.Equal(i < 10 ? ["2"] : i < 20 ? ["1"] : [], await Send(Strong, "GET", name));
    }, ClusterVersion.Objects);

    [Fact]
    public void An_unfinished_move_carries_registers_and_floors_to_their_new_primaries_before_the_migration() => Run(async () =>
    {
        foreach (var name in Names) await Registers.Write(KeyOf(Strong, name), name);
        await Registers.WriteFloor(KeyOf(Strong, "purged"), version: 7);
        for (var joined = 0; joined < 2; joined++) _cluster.Add();
        await _world.Delay(TimeSpan.FromSeconds(5));
        await _cluster.CommitStaged(0, ring => ring.Members.Length == 3);
        _cluster.Crash(0, CrashKind.Reset);
        _cluster.Install(0, ClusterVersion.Highest);
        await _cluster.Start(0);
        await Until(() => _cluster.Node(0)!.WhyNotServing?.Contains("ring change has ended", StringComparison.Ordinal) == true);

        await Until(() => _cluster.Ring(1) is { IsMigrating: true });
        Assert.False(_cluster.Ring(1)!.IsChanging);
        _cluster.Crash(0, CrashKind.Reset);
        foreach (var name in Names) Assert.Equal([name], await Send(Strong, "GET", name));
        var put = new ClientProtocol.StrongKeyRequest(
            new RequestId(7, 1), KeyOf(Strong, "purged"), new RegisterCommand.Put(new byte[1]), TimeSpan.FromSeconds(5));
        var done = await _cluster.Coordinator(1)!.Ask<ClientProtocol.StrongKeyDone>(put, Timeout.InfiniteTimeSpan);
        Assert.Equal(8ul, Assert.IsType<RegisterOutcome.Done>(done.Outcome).Version);
    }, ClusterVersion.Objects, nodes: 1);

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("ImportFromAnyMajority")]
    public void A_planted_bug_loses_keys_with_one_copy(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.NotNull(Record.Exception(Keys_with_one_copy_are_migrated_from_their_own_primary_and_then_move_with_the_ring));
    }

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("MoveDuringMigration")]
    [InlineData("FlushedRegistersImported")]
    public void A_planted_bug_breaks_the_migration(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.NotNull(
            Record.Exception(The_migration_survives_crashes_revives_no_flushed_key_and_ends_with_the_registers_deleted));
    }

    private static BucketKey KeyOf(BucketName bucket, string name) => new(bucket, Key.Of(name));

    private void Run(Func<Task> test, int version = ClusterVersion.Highest, int nodes = 3)
    {
        _cluster = new SimulatedCluster(_world, nodes, "", Scenario.Named("strong")!.Buckets);
        _session = new CommandSession(_world, _cluster, session: 1);
        for (var node = 0; node < nodes; node++) _cluster.Install(node, version);
        _world.Run(async () =>
        {
            await _cluster.StartAll();
            await _cluster.Connected();
            await test();
        });
    }

    /// <summary>Stores registers, and restarts all nodes with a release whose highest cluster version is 4.</summary>
    private async Task BeginMigrationAtVersion4()
    {
        foreach (var name in Names) await Registers.Write(KeyOf(Strong, name), name);
        await _cluster.UpgradeAll(ClusterVersion.V4);
        await Until(() => _cluster.Ring(0)!.IsMigrating);
    }

    private bool HasRows(int index)
    {
        var node = _cluster.Node(index)!;
        return node.Ring.Partitions.Any(partition => LogCheck.LogOf(node, partition).Scan(RowRange.All).Any());
    }

    private int IndexOf(NodeId id) => Enumerable.Range(0, 3).First(node => _cluster.Node(node)!.Settings.Id == id);

    private async Task Until(Func<bool> condition)
    {
        for (var until = _world.Now + TimeSpan.FromMinutes(2); !condition(); await _world.Delay(TimeSpan.FromMilliseconds(20)))
            Assert.True(_world.Now < until, "the condition was not reached");
    }

    private async Task Change(BucketChange change)
    {
        var answer = await _cluster.Node(0)!.RingOwner.Ask<RingCommands.Answered>(
            new RingCommands.ChangeBucket(change), Timeout.InfiniteTimeSpan);
        Assert.Equal(RingCommands.Outcome.Done, answer.Outcome);
    }

    private async Task<string[]> Send(BucketName bucket, params string[] words)
    {
        var (result, replies) = await _session.Send(KeyOf(bucket, words[1]), [words]);
        Assert.Equal(RequestResult.Done, result);
        return words[0] == "SET" ? [] : CommandSession.TextsOf(replies![0]);
    }

    private ClientProtocol.RunCommand CommandOf(SortedRequest request) =>
        new(new RequestId(7, ++_requests), request.PartitionKey, request.Encode(),
            TimeSpan.FromSeconds(5)) { Settled = _requests - 1 };

    private async Task<ReadOnlyMemory<byte>> Ask(int node, SortedRequest request)
    {
        var done = await _cluster.Coordinator(node)!.Ask<ClientProtocol.CommandDone>(
            new InternalCommand(CommandOf(request)), Timeout.InfiniteTimeSpan);
        Assert.Equal(RequestResult.Done, done.Result);
        return done.Answer;
    }

    private int RegistersOn(int node)
    {
        var count = 0;
        using var records = _cluster.Node(node)!.Disk.Store.NewIterator(new IterateOptions());
        for (records.SeekToFirst(); records.Valid; records.Next()) count += DataKeys.TryReadRegister(records.Key, out _) ? 1 : 0;
        return count;
    }
}
