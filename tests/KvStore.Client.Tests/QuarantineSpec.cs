using Akka.Actor;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Links;
using KvStore.Node.RingOwner;

namespace KvStore.Client.Tests;

/// <summary>Another actor system quarantines a node: only the ring decides whether that node stops.</summary>
[Trait("Run", "Release")]
public sealed class QuarantineSpec : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly SmallCluster _cluster = new();

    public Task InitializeAsync() => _cluster.InitializeAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_node_goes_on_serving_when_a_client_program_and_when_the_other_members_quarantine_it()
    {
        using var program = ActorSystem.Create("program", KvClient.Configuration);
        await Quarantines.Impose(by: program, _cluster.System(2));
        await AllThreeServe();

        await Task.WhenAll(
            Quarantines.Impose(by: _cluster.System(0), _cluster.System(2)),
            Quarantines.Impose(by: _cluster.System(1), _cluster.System(2)));
        await AllThreeServe();
    }

    [Fact]
    public async Task A_node_that_was_removed_while_it_was_cut_off_and_is_quarantined_finds_out_and_stops()
    {
        var removed = _cluster.Node(2);
        var owner = _cluster.Node(0).RingOwner;
        removed.Supervisor.Tell(
            new BlockPeers(new HashSet<NodeId> { _cluster.Node(0).Settings.Id, _cluster.Node(1).Settings.Id }));
        await Task.WhenAll(
            Quarantines.Impose(by: _cluster.System(0), _cluster.System(2)),
            Quarantines.Impose(by: _cluster.System(1), _cluster.System(2)));

        await Done(new RingCommands.Stage(new RingChange.Remove(removed.Settings.Id)));
        await owner.Ask<RingCommands.Planned>(RingCommands.Plan.Instance, Timeout);
        await Done(new RingCommands.Commit(AcceptRisk: true));

        Assert.Contains("was removed from the ring", await removed.Stopped.WaitAsync(Timeout), StringComparison.Ordinal);
        await _cluster.System(2).WhenTerminated.WaitAsync(Timeout);

        async Task Done(object command)
        {
            var answer = await owner.Ask<RingCommands.Answered>(command, Timeout);
            Assert.True(answer.Outcome == RingCommands.Outcome.Done, answer.Message);
        }
    }

    private async Task AllThreeServe()
    {
        await using var client = await KvClient.ConnectAsync([_cluster.ContactPoint(2)], SmallCluster.WithLongTimeouts);
        var written = await client.OverwriteAsync(
            "fruit", "apple", new PutOptions { Quorum = Quorum.Create(n: 3, r: 1, w: 3, sloppy: false) });
        Assert.True(written.IsDone, written.Problem);
        Assert.All(Enumerable.Range(0, 3), node => Assert.Null(CoordinatedShutdown.Get(_cluster.System(node)).ShutdownReason));
    }
}
