using System.Globalization;
using System.Text;
using Akka.Actor;
using KvStore.Client.Journals;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Node;
using KvStore.Node.RingOwner;
using KvStore.Redis.Commands.Codecs;
using KvStore.Releases;
using KvStore.Simulator.Tables;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>
/// The converted cluster of release 0.3.0 (tests/Releases) changes its ring and recovers from a disaster like any other, with its
/// keys, tables, journal and open transactions.
/// </summary>
public sealed class ConvertedClusterSpec : IDisposable
{
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    private readonly World _world = new(SimulationOptions.Draw(1, "stored") with { MaxSteps = 10_000_000 });
    private ulong _requests;

    [Fact]
    public void A_converted_cluster_gives_all_its_data_to_a_new_node() => _world.Run(async () =>
    {
        var directories = StoredDirectories.Of(StoredCluster.Third);
        directories.Convert();
        var members = StoredNodes.Load(_world, directories);
        members.Add(StoredNodes.NewMember(_world));
        var starts = members.ConvertAll(member => member.Start());
        var first = await starts[0];
        await CommitJoin(first);
        var nodes = await Task.WhenAll(starts);
        await Until(() => nodes.All(node => node.Ring is { IsChanging: false, Level: ClusterVersion.Highest }));

        // Without a founder, most partitions need the copy on the new node for their quorums.
        await _world.Delay(TimeSpan.FromSeconds(70));
        members[0].Kill();
        await _world.Delay(TimeSpan.FromSeconds(15));
        Assert.Contains(nodes[^1].Settings.Id, nodes[^1].Ring.Owners);
        await AssertData(nodes[^1]);
    });

    [Fact]
    public void The_only_survivor_is_converted_and_recovered_with_its_data() => _world.Run(async () =>
    {
        var directories = StoredDirectories.Of(StoredCluster.Third);
        directories.Convert(acceptsRisk: true, "/1");
        var survivor = await StoredNodes.Load(_world, directories)[0].Start();
        var ring = survivor.Ring;
        var self = survivor.Settings.Id;
        var lost = ring.Members.Select(member => member.Id).Where(node => node != self).ToHashSet();
        Assert.Null(RingRecovery.Refusal(ring, self, lost, acceptsRisk: true));

        var recovered = DisasterRecovery.RecoverAtRisk(ring, lost);
        survivor.RingOwner.Tell(new NodeProtocol.RingLogEnvelope(self, new RingLogMessage.Learned(recovered)));
        await _world.Delay(TimeSpan.FromSeconds(10));

        Assert.Equal(["round:2"], await Run(survivor, "locks", "GET", "string"));
        var things = new TableRequests(survivor.OpenTables(waitsForIndexes: false));
        await things.Put(TableRequests.Key("new"));
        Assert.Equal(9, (await things.Scan()).Count);
    });

    public void Dispose() => _world.Dispose();

    private async Task CommitJoin(KvNode node)
    {
        for (var attempts = 1; !node.Ring.IsChanging; attempts++)
        {
            Assert.True(attempts < 100, "the join was not committed");
            await _world.Delay(TimeSpan.FromMilliseconds(200));
            await node.RingOwner.Ask(RingCommands.Plan.Instance, Timeout.InfiniteTimeSpan);
            await node.RingOwner.Ask(new RingCommands.Commit(AcceptRisk: false), Timeout.InfiniteTimeSpan);
        }
    }

    private async Task Until(Func<bool> condition)
    {
        for (var until = _world.Now + TimeSpan.FromMinutes(2); !condition(); await _world.Delay(TimeSpan.FromMilliseconds(5)))
            Assert.True(_world.Now < until, "the condition was not reached");
    }

    private async Task AssertData(KvNode node)
    {
        foreach (var bucket in (string[])["default", "latest", "locks", "db3"])
        {
            Assert.Equal(["round:2"], await Run(node, bucket, "GET", "string"));
            Assert.Equal(["300"], await Run(node, bucket, "GET", "counter"));
            Assert.Equal(["first:1", "last:1", "last:2"], await Run(node, bucket, "LRANGE", "list", "0", "-1"));
        }
        await AssertTransfers(node);

        var things = new TableRequests(node.OpenTables(waitsForIndexes: true));
        var items = await things.Scan();
        Assert.Equal(8, items.Count);
        var indexed = await things.Scan(TableRequests.Global);
        Assert.Equal(TableRequests.EntriesOf(TableRequests.Global, items), TableRequests.Sorted(indexed));

        var marker = Assert.Single(await Run(node, "journal", "GET", $"{JournalLayout.MarkerKey}"));
        var journal = new JournalReader(
            BucketName.Create("journal"), JournalLayout.Parse(Encoding.UTF8.GetBytes(marker))!,
            request => Send(node, request.PartitionKey, request.Encode()));
        foreach (var id in (string[])["anna", "ben"])
        {
            var (events, _, _) = await journal.Events(Key.Of(id), from: 1, to: long.MaxValue, limit: 10);
            Assert.Equal([2, 3, 4, 5], events.Select(stored => stored.SequenceNr));
        }
    }

    /// <summary>Each pair's client had at most one transaction in flight, which must have ended atomically.</summary>
    private async Task AssertTransfers(KvNode node)
    {
        var table = new TableRequests(node.OpenTables(waitsForIndexes: true), "transfers");
        foreach (var (pair, ofKeys, ofItems) in StoredCluster.Third.Transfers)
        {
            var debit = Assert.Single(await Run(node, "transfers", "GET", $"a:{pair}"));
            Assert.Equal([debit], await Run(node, "transfers", "GET", $"b:{pair}"));
            Assert.InRange(int.Parse(debit, CultureInfo.InvariantCulture), ofKeys, ofKeys + 1);

            var items = await table.Numbers(TableRequests.Key($"a:{pair}"), TableRequests.Key($"b:{pair}"));
            Assert.Equal(items[0], items[1]);
            Assert.InRange(items[0], ofItems, ofItems + 1);
        }
    }

    /// <summary>Runs a command whose first argument is its key.</summary>
    private async Task<string[]> Run(KvNode node, string bucket, params string[] command)
    {
        var key = new BucketKey(BucketName.Create(bucket), Key.Of(command[1]));
        var answer = await Send(node, key, InvocationCodec.Encode(CommandSession.InvocationOf(command)));
        Assert.True(ReplyCodec.TryRead(answer, out var reply));
        return CommandSession.TextsOf(reply);
    }

    private async Task<ReadOnlyMemory<byte>> Send(KvNode node, BucketKey key, ReadOnlyMemory<byte> invocation)
    {
        var request = new ClientProtocol.RunCommand(new RequestId(9, ++_requests), key, invocation, Budget);
        var done = await node.Coordinator.Ask<ClientProtocol.CommandDone>(request, Timeout.InfiniteTimeSpan);
        Assert.Equal(RequestResult.Done, done.Result);
        return done.Answer;
    }
}
