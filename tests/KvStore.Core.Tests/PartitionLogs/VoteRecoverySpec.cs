using KvStore.Core.Calls;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.PartitionLogs;

public sealed class VoteRecoverySpec : LogScenario
{
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_member_recovers_its_vote_without_a_request(int primaries)
    {
        World = WorldOf(primaries);
        Settle(A, 2, times: 5);
        B.LoseVote();
        AssertHeals();
        if (primaries == 3) C.Crash();
        Assert.Equal(12, Add(B, 2));
    }

    [Fact]
    public void A_copy_that_was_requested_before_the_loss_of_state_is_not_taken_for_a_fork()
    {
        Settle(A, 2, times: 5);
        var source = A.Log!.State;
        var lost = VoteRecovery.Abstention(readable: null, World.Ring).State!;
        var member = new LogMember(lost, open: null, World.Options, new LogOutput(B.Id));
        var late = new LogMessage.Fetched(source.Applied, [], source.Applied.Slot, new([], [], Next: null));

        Assert.False(member.Apply(late, copyFrom: [], keepAfter: default));
        Assert.False(member.State.Contradicts(source));
    }

    [Fact]
    public void A_member_without_its_vote_forms_no_majority_with_one_that_is_behind()
    {
        Settle(A, 2);
        C.Crash();
        Add(A, 2);
        A.Crash();
        B.LoseVote();
        C.Start();
        World.Run(30);
        Assert.Equal((RequestResult.NotDone, LogHealth.Abstaining), (TryAdd(C, 0)!.Value.Status, B.Log!.Health));
        World.Heal();
        AssertHeals();
        Assert.Equal(4, Add(C, 0));
    }

    [Fact]
    public void A_member_without_its_vote_confirms_no_former_leader()
    {
        Settle(A, 2);
        World.IsDetectorBlind = true;
        World.EndsEpochs = false;
        World.Isolate(A);
        Add(C, 2);
        C.Crash();
        B.LoseVote();
        World.Cuts.Clear();
        Assert.Equal(RequestResult.NotDone, TryAdd(A, 0)?.Status);
    }

    [Fact]
    public void A_vote_is_not_recovered_before_a_new_epoch()
    {
        Settle(A, 2);
        World.EndsEpochs = false;
        B.LoseVote();
        World.Run(1);
        World.Publish(RingSteps.Relocate(World.Ring, C.Id, "elsewhere:4053")); // voids no ballot
        World.Run(30);
        Assert.Equal((4, LogHealth.Abstaining), ((int)Add(B, 2), B.Log!.Health));
        World.EndsEpochs = true;
        AssertHeals();
    }

    [Fact]
    public void A_ballot_outlasts_an_epoch_that_does_not_affect_its_partition()
    {
        Settle(A, 2);
        var ballot = B.Log!.State.Promised;
        World.Publish(RingSteps.Relocate(World.Ring, C.Id, "elsewhere:4053"));
        World.Run(0.1);
        Assert.Equal((4, ballot), ((int)Add(A, 2), B.Log!.State.Promised));
    }

    [Fact]
    public void A_recovered_vote_keeps_a_batch_that_is_only_in_an_open_slot()
    {
        Settle(B, 2);
        World.Drops = (_, to, message) => to == C.Id && message is LogMessage.Accept;
        Add(B, 2);
        B.LoseVote();
        World.Run(0.5);
        Assert.Equal(LogHealth.Intact, B.Log!.Health);
        A.Crash();
        World.Drops = (_, _, _) => false;
        Assert.Equal(4, Add(C, 0));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 2)]
    [InlineData(3, 3)]
    public void If_too_many_votes_are_lost_the_log_waits_for_an_operator(int primaries, int lost)
    {
        World = WorldOf(primaries);
        Settle(A, 2, times: 5);
        World.ChecksRows = false;
        foreach (var member in World.Members.Take(lost)) member.LoseVote();
        World.Run(30);
        Assert.Equal(lost, World.Members.Count(member => member.Log!.Health == LogHealth.Abstaining));
        foreach (var member in World.Members) member.Do((log, view) => log.OnVerify(acceptsRisk: true, view));
        AssertHeals();
        Assert.Equal(12, Add(A, 2));
        Assert.Equal((1, false), (World.Ring.Rewinds.Count, A.Log!.State.Agenda.HasOutbox));
    }

    /// <summary>Two members still vote, but the salvaged rows may lack batches whose outbox entries other logs have.</summary>
    [Fact]
    public void Salvaging_incomplete_rows_is_recorded_as_a_rewind()
    {
        Settle(A, 2, times: 5);
        World.ChecksRows = false;
        foreach (var member in World.Members)
        {
            member.Crash(keepsAll: true);
            member.Reset(member.Disk.With(new LogEffect.Store([], member.Disk.State! with { CopyFrom = [] }, Synced: true)));
        }
        foreach (var member in World.Members) member.Start();
        B.LoseVote(keepsState: true);
        World.Run(30);
        B.Do((log, view) => log.OnVerify(acceptsRisk: true, view));
        AssertHeals();
        Assert.Equal(1, World.Ring.Rewinds.Count);
    }
}
