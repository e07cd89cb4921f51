using Akka.Actor;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Tables;
using KvStore.Wire;

namespace KvStore.Simulator.Tests.Applications;

/// <summary>Strong data after the loss of most of its copies. The first node survives, and has missed the last writes.</summary>
[Trait("Run", "Release")]
public sealed class RewindSpec : ApplicationScript
{
    private const int Keys = 24;

    private TableRequests Table => new(Cluster.Node(0)!.OpenTables(waitsForIndexes: true));

    [Theory]
    [InlineData(3, 2, false)]
    [InlineData(5, 3, false)]
    [InlineData(8, 4, false)]
    [InlineData(5, 2, true)]
    [InlineData(7, 3, false)]
    public void Every_kind_of_data_continues_from_its_best_survivor(int nodes, int losses, bool oneReturns) => Run(async app =>
    {
        await Table.Create(TableRequests.Global);
        await Write(app, Table, "old");
        await World.Delay(3 * Second);
        await Cluster.Stop(0);
        await World.Delay(3 * Second);
        var versions = await Write(app, new TableRequests(Cluster.Node(1)!.OpenTables(waitsForIndexes: true)), "last");
        var ring = Cluster.Ring(1)!;
        var lastOffset = (await Tagged(app, after: null))[^1].Offset;
        var lost = ring.Members.TakeLast(losses).Select(member => member.Id).ToHashSet();
        await World.Delay(3 * Second);
        for (var node = nodes - losses; node < nodes; node++) Cluster.Crash(node, CrashKind.Reset);
        await Cluster.Start(0);

        await ContinueWithout(lost);
        if (oneReturns) await Cluster.TryStart(nodes - 1, init: false);
        await UntilAtRest(nodes - losses);

        app = NewApplication();
        for (var i = 0; i < Keys; i++)
        {
            var left = ring.PreferenceList(new BucketKey(RegisterClients.Bucket, Key.Of($"k{i}")), 3).Primaries.RemoveRange(lost);
            var found = (await app.Client.Strong(RegisterClients.Bucket).GetAsync($"k{i}")).EnsureDone();
            Assert.Equal(left.IsEmpty ? null : left.All(node => node == ring.Members[0].Id) ? "old" : "last", found.Text);
        }
        await AssertIndexes(app);
        Assert.All((await Write(app, Table, "new")).Zip(versions), pair => Assert.True(pair.First > pair.Second));
        Assert.Equal(Keys, (await Tagged(app, lastOffset)).Count(one => one.Event is "new"));
        await AssertIndexes(app);
        Assert.Empty(Cluster.Node(0)!.Safety.Problems);
    }, nodes);

    [Fact]
    public void A_read_creates_no_bucket_and_a_node_that_is_cut_off_does_not_deny_a_table() => Run(async _ =>
    {
        Assert.Empty((await Table.Service.ListTables(null, 9)).Names);
        Assert.Null(await Table.Drop());
        Assert.Null(Cluster.Ring(0)!.Buckets.Find(TableBucket.Name));

        Cluster.Split([0]);
        await World.Delay(15 * Second);
        await new TableRequests(Cluster.Node(1)!.OpenTables(waitsForIndexes: false)).Create();
        Assert.Equal(ErrorType.Throttling, (await Assert.ThrowsAsync<TableException>(Table.Find)).Error.Type);
    });

    [Fact]
    public void Every_node_learns_of_a_fault_of_another() => Run(async _ =>
    {
        Cluster.Node(2)!.Disk.Incomplete[5] = true;
        while (Cluster.Node(0)!.Safety.Copies[0].Degraded != 1) await World.Delay(Second / 10);
        Assert.Equal(SafetyLevel.Degraded, Cluster.Node(0)!.Safety.Level);
    });

    /// <summary>Returns the versions of the strong keys.</summary>
    private static async Task<List<ulong>> Write(Application app, TableRequests table, string word)
    {
        var versions = new List<ulong>();
        for (var i = 0; i < Keys; i++)
        {
            versions.Add((await app.Client.Strong(RegisterClients.Bucket).PutAsync($"k{i}", word)).EnsureDone().Version);
            await table.Put($"{TableRequests.Key($"k{i}")},'g':{{'S':'{word}{i}'}},'l':{{'S':'l'}}");
            Assert.NotNull(await new Entity(app, $"id{i}").Append(word));
        }
        return versions;
    }

    private static async Task<IReadOnlyList<EventEnvelope>> Tagged(Application app, Offset? after) =>
        await app.Queries.CurrentEventsByTag(EntityActor.Tag, after).RunWith(Sink.Seq<EventEnvelope>(), await app.Materializer());

    private async Task AssertIndexes(Application app)
    {
        var index = TableRequests.Global;
        Assert.Equal(TableRequests.EntriesOf(index, await Table.Scan()), TableRequests.Sorted(await Table.Scan(index)));
        var tagged = (await Tagged(app, after: null)).ToLookup(one => one.PersistenceId, one => (string)one.Event);
        for (var i = 0; i < Keys; i++) Assert.Equal(await new Entity(app, $"id{i}").Append(), tagged[$"id{i}"]);
    }

    private async Task UntilAtRest(int survivors)
    {
        var deadline = World.Now + (120 * Second);
        while (World.Now < deadline && (Cluster.Ring(0)!.IsChanging || Unsound().Any())) await World.Delay(Second);
        Assert.True(World.Now < deadline, $"{string.Join(", ", Unsound())}; {Cluster.Waits}");
        await World.Delay(20 * Second);

        IEnumerable<string> Unsound() =>
            from index in Enumerable.Range(0, survivors)
            let node = Cluster.Node(index)!
            from partition in node.Ring.PartitionsOf(node.Settings.Id, 3)
            where node.Disk.Incomplete[partition.Value]
            select $"n{index + 1} lacks keys of {partition}";
    }

    private async Task ContinueWithout(HashSet<NodeId> lost)
    {
        await World.Delay(15 * Second);
        var owner = Cluster.Node(0)!.RingOwner;
        var ring = Cluster.Ring(0)!;
        Assert.Equal(SafetyLevel.AtRisk, Cluster.Node(0)!.Safety.Level);
        if (DisasterRecovery.IsNeeded(ring, lost))
        {
            // Like all survivors but one, this node learns the recovered ring from a message.
            var learned = new RingLogMessage.Learned(DisasterRecovery.RecoverAtRisk(ring, lost));
            owner.Tell(new NodeProtocol.RingLogEnvelope(ring.Members[0].Id, learned));
            await World.Delay(Second);
            return;
        }
        foreach (var node in lost) await Ask(new RingCommands.Stage(new RingChange.Remove(node)));
        await owner.Ask(RingCommands.Plan.Instance, Timeout.InfiniteTimeSpan);
        Assert.Equal(RingCommands.Outcome.Refused, await Ask(new RingCommands.Commit(AcceptRisk: false)));
        Assert.Equal(RingCommands.Outcome.Done, await Ask(new RingCommands.Commit(AcceptRisk: true)));
        Assert.Equal(RingCommands.Outcome.Refused, await Ask(RingCommands.Cancel.Instance));

        async Task<RingCommands.Outcome> Ask(object command) =>
            (await owner.Ask<RingCommands.Answered>(command, Timeout.InfiniteTimeSpan)).Outcome;
    }
}
