using KvStore.Core.Calls;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using static KvStore.Core.Tests.PartitionLogs.ScriptedLog;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>Tests when member A votes and serves reads, and which members it heeds.</summary>
public sealed class LogParticipationSpec
{
    private static readonly LogHistory OtherHistory = new(Hash: 7, Authors: default);
    private static readonly LogState Copying = StateAt(1) with { CopyFrom = [] };
    private static readonly LogState WithoutVote = StateAt(1) with { AbstainsSince = FirstRing.Epoch };
    private static readonly LogState WithoutState = VoteRecovery.Abstention(readable: null, FirstRing).State!;

    [Fact]
    public void A_follower_that_cannot_serve_a_nearby_read_refuses_it_and_prepares_no_ballot()
    {
        var log = new ScriptedLog(StateAt(1));

        log.Call(new UnconfirmedRead(), NearbyRead.Request);

        Assert.Equal(CommandFailure.StaleRing, Assert.Single(log.Results).Failure);
        Assert.Empty(log.SentTo<LogMessage.Prepare>(B));
    }

    [Fact]
    public void A_member_that_is_cut_off_serves_an_unconfirmed_read_only_if_it_is_intact()
    {
        var damaged = new ScriptedLog(StateAt(1));
        damaged.Do((log, view) => log.OnDamaged(acceptsRisk: false, view));

        Assert.True(ReadsWhenCutOff(new ScriptedLog(StateAt(1))));
        Assert.False(ReadsWhenCutOff(new ScriptedLog(Copying)));
        Assert.False(ReadsWhenCutOff(new ScriptedLog(WithoutVote)));
        Assert.False(ReadsWhenCutOff(damaged));
    }

    [Fact]
    public void Promises_do_not_pile_up_behind_a_stalled_disk()
    {
        var log = new ScriptedLog { IsDiskStalled = true };

        log.Receive(C, new LogMessage.Prepare(BallotOfC));

        Assert.Empty(log.Effects.OfType<LogEffect.Store>());
    }

    [Fact]
    public void A_member_with_another_history_gets_no_promise()
    {
        var log = new ScriptedLog(StateAt(1));
        log.ReceiveStanding(C, StateAt(1) with { History = OtherHistory });

        log.Receive(C, new LogMessage.Prepare(BallotOfC));

        Assert.Empty(log.SentTo<LogMessage.Promise>(C));
    }

    [Fact]
    public void The_later_slots_of_another_history_are_not_fetched()
    {
        var log = new ScriptedLog(StateAt(1));
        log.ReceiveStanding(C, StateAt(1) with { History = OtherHistory });

        log.ReceiveStanding(C, StateAt(5) with { History = OtherHistory });

        Assert.Empty(log.SentTo<LogMessage.Fetch>(C));
    }

    [Fact]
    public void The_batches_of_a_lost_member_are_ignored_after_a_rewind()
    {
        var log = new ScriptedLog(StateAt(1)) { Ring = RewoundWithout(B, C), HoldsEvaluations = true };

        log.Receive(C, FetchedSlot(2));

        Assert.Equal(1UL, log.State.Applied.Slot);
    }

    [Fact]
    public void A_slot_is_announced_again_to_a_member_that_has_lost_its_state()
    {
        var log = new ScriptedLog(StateAt(1));
        log.Receive(B, new LogMessage.Progress(PositionOf(1), IsComplete: true));

        log.ReceiveStanding(B, WithoutState);
        log.Tick(afterSeconds: 1);

        Assert.Equal(1UL, Assert.Single(log.SentTo<LogMessage.Commit>(B)).Slot);
    }

    [Fact]
    public void An_unfinished_copy_is_salvaged_only_by_the_sole_survivor_of_a_rewind()
    {
        var alone = new ScriptedLog(Copying) { Ring = RewoundWithout(B, C) };
        var withSource = new ScriptedLog(Copying) { Ring = RewoundWithout(C) };

        alone.Tick();
        withSource.Tick();

        Assert.Equal(LogHealth.Intact, alone.Health);
        Assert.Equal(LogHealth.Copying, withSource.Health);
    }

    [Fact]
    public void A_copy_is_not_salvaged_once_the_rewound_log_has_a_new_batch()
    {
        var ring = RewoundWithout(B, C);
        var log = new ScriptedLog(Copying with { Agenda = Idle with { Epoch = ring.Epoch } }) { Ring = ring };

        log.Tick();

        Assert.Equal(LogHealth.Copying, log.Health);
    }

    [Fact]
    public void A_member_abstains_until_it_has_every_slot_that_another_has_applied()
    {
        var log = new ScriptedLog(WithoutVote) { Ring = FirstRing.Next() };

        log.ReceiveStanding(B, StateAt(2));
        log.ReceiveStanding(C, StateAt(1));
        Assert.Equal(LogHealth.Abstaining, log.Health);

        log.Receive(B, FetchedSlot(2));
        Assert.Equal(LogHealth.Intact, log.Health);
    }

    [Fact]
    public void A_member_recovers_its_vote_without_a_copy_if_no_member_has_a_batch()
    {
        var log = new ScriptedLog(WithoutState) { Ring = FirstRing.Next() };

        log.ReceiveStanding(B, StateAt(0));
        log.ReceiveStanding(C, StateAt(0));

        Assert.Equal(LogHealth.Intact, log.Health);
    }

    [Fact]
    public void A_forced_recovery_salvages_no_rows_while_another_member_can_serve_a_copy()
    {
        var member = new ScriptedLog(WithoutVote with { CopyFrom = [] }) { Ring = LogRewinds.ResumeAll(FirstRing) };
        member.ReceiveStanding(B, StateAt(1));
        member.ReceiveStanding(C, WithoutState);

        member.Do((log, view) => log.OnVerify(acceptsRisk: true, view));
        Assert.Equal(LogHealth.Abstaining, member.Health);

        member.Receive(B, FetchedSlot(1) with { Page = OnlyPage });
        Assert.Equal(LogHealth.Intact, member.Health);
    }

    private static bool ReadsWhenCutOff(ScriptedLog log)
    {
        log.IsCutOff = true;
        log.Call(new UnconfirmedRead(), request: default);
        return log.Effects.Exists(effect => effect is LogEffect.Read);
    }

    private sealed class UnconfirmedRead : IRowFunction
    {
        public bool IsRead => true;

        public Evaluation Evaluation => Evaluation.Unconfirmed;

        public LogResult Run(BatchContext batch, in CallIdentity call) => LogResult.Done();
    }
}
