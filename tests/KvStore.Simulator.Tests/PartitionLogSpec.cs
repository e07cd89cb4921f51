using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;
using KvStore.Node.Calls;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Tests the partition logs in a cluster of full nodes: sorted rows, the outbox and moves.</summary>
public sealed class PartitionLogSpec : IDisposable
{
    private static readonly BucketName Strong = RegisterClients.Bucket;
    private static readonly BucketName Single = BucketName.Create("single");
    private static readonly string[] Names = [.. Enumerable.Range(0, 40).Select(number => $"key-{number}")];

    private readonly World _world = new(SimulationOptions.Draw(1, "partition logs") with { MaxSteps = 2_000_000 });
    private SimulatedCluster _cluster = null!;
    private CommandSession _session = null!;
    private ulong _requests;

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
    public void Keys_with_one_copy_move_with_the_ring() => Run(async () =>
    {
        await Change(new BucketChange.Create(Single, BucketPolicy.Strong, Quorum.OfMajorities(1, sloppy: false)));
        foreach (var name in Names) await Send(Single, "SET", name, name);
        _cluster.Add();
        await _cluster.CommitStaged(0, ring => ring.Members.Length == 4);
        await _cluster.Settled();
        _cluster.Crash(1, CrashKind.Reset);
        foreach (var name in Names) Assert.Equal([name], await Send(Single, "GET", name));
    });

    private static BucketKey KeyOf(BucketName bucket, string name) => new(bucket, Key.Of(name));

    private void Run(Func<Task> test)
    {
        _cluster = new SimulatedCluster(_world, nodes: 3, "", Scenario.Named("strong")!.Buckets);
        _session = new CommandSession(_world, _cluster, session: 1);
        _world.Run(async () =>
        {
            await _cluster.StartAll();
            await _cluster.Connected();
            await test();
        });
    }

    private int IndexOf(NodeId id) => Enumerable.Range(0, 3).First(node => _cluster.Node(node)!.Settings.Id == id);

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
}
