using KvStore.Core.Calls;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>Tests a log with two members in one site, and the third in another.</summary>
public sealed class LogSitesSpec : LogScenario
{
    public LogSitesSpec() => World = new LogWorld(seed: 1, hasSites: true);

    private LogNode Leader => World.Nodes[0];

    private LogNode Remote => World.Nodes[1];

    [Fact]
    public void A_majority_in_one_site_confirms_a_read_but_chooses_no_batch()
    {
        Settle(Leader, 2);
        World.IsDetectorBlind = true;
        World.Isolate(Remote);
        Assert.Equal(2, Add(Leader, 0));
        Assert.Equal(RequestResult.Unknown, TryAdd(Leader, 2)?.Status);
        World.Heal();
        AssertHeals();
    }

    [Fact]
    public void A_site_that_knows_that_it_is_cut_off_refuses_at_once()
    {
        Settle(Leader, 2);
        World.Isolate(Remote);
        var began = World.Now;
        Assert.Equal(RequestResult.NotDone, TryAdd(Leader, 2)?.Status);
        Assert.True(World.Now - began < TimeSpan.FromMilliseconds(10));
    }

    [Fact]
    public void The_only_member_in_a_site_can_be_replaced_and_writes_wait_for_its_successor()
    {
        Settle(Leader, 2, times: 3);
        Remote.Crash();
        var ring = World.Ring;
        var mover = new LogMover(World);
        var lost = ring.Member(Remote.Id)!;
        var members = ring.Members.Replace(lost, lost with { Status = RingMemberStatus.Removing });
        World.Publish(RingPlanner.WithMoves(
            ring.With(ring.Epoch.Next(), members, ring.Owners),
            LogWorld.OwnersOf([Leader.Id, World.Nodes[3].Id, World.Nodes[2].Id])));
        World.Drops = (_, _, message) => message is LogMessage.Fetched;
        Move(steps: 4);
        Assert.Equal(RequestResult.NotDone, TryAdd(Leader, 2)?.Status);

        World.Drops = (_, _, _) => false;
        Move(steps: 60);
        Assert.Equal((MovePhase.None, 8L), (mover.Phase, Add(Leader, 2)));

        void Move(int steps)
        {
            for (; steps > 0; steps--, World.Run(0.5)) mover.Step();
        }
    }
}
