using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using KvStore.Core.Rows;
using KvStore.Core.Tests.Strong;
using static KvStore.Core.Tests.PartitionLogs.ScriptedLog;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>Tests leader A with late replies, rivals and rows that change under it. B completes its majorities.</summary>
public sealed class LogLeaderSpec
{
    private static readonly LogBatch OfNewerRing = LogBatch.Of([], Idle with { Epoch = FirstRing.Epoch.Next() });

    private readonly ScriptedLog _log = new();
    private ulong _sequence;

    private List<LogMessage.Prepare> Prepares => _log.SentTo<LogMessage.Prepare>(B);

    private List<LogMessage.Accept> Proposals => _log.SentTo<LogMessage.Accept>(B);

    private Ballot Ballot => Prepares[^1].Ballot;

    [Fact]
    public void A_vote_for_an_earlier_ballot_chooses_no_batch()
    {
        Add(2);
        Promise();

        _log.Receive(C, new LogMessage.Accepted(Ballot with { Start = 1 }, PositionOf(0)));
        Assert.Empty(_log.Results);

        Accept();
        Assert.Equal(RequestResult.Done, Assert.Single(_log.Results).Status);
    }

    [Fact]
    public void A_confirmation_for_the_previous_process_completes_no_read()
    {
        Read();
        Promise();

        _log.Receive(C, new LogMessage.Confirmed(Ballot with { Start = 1 }, Round: 1));
        Assert.Empty(_log.Results);

        _log.Receive(B, new LogMessage.Confirmed(Ballot, Round: 1));
        Assert.Single(_log.Results);
    }

    [Fact]
    public void A_confirmation_of_an_earlier_round_completes_no_later_read()
    {
        Read();
        Promise();
        _log.Receive(B, new LogMessage.Confirmed(Ballot, Round: 1));
        Read();

        _log.Receive(C, new LogMessage.Confirmed(Ballot, Round: 1));
        Assert.Single(_log.Results);

        _log.Receive(C, new LogMessage.Confirmed(Ballot, Round: 2));
        Assert.Equal(2, _log.Results.Count);
    }

    [Fact]
    public void The_next_ballot_exceeds_that_of_a_rival_which_only_a_rejection_has_named()
    {
        Add(2);

        _log.Receive(B, new LogMessage.Rejected(Ballot, BallotOfC));

        Assert.True(Ballot > BallotOfC);
    }

    [Fact]
    public void A_second_rejection_of_one_ballot_does_not_end_the_next_attempt()
    {
        Add(2);
        var rejection = new LogMessage.Rejected(Ballot, BallotOfC);
        _log.Receive(B, rejection);

        _log.Receive(C, rejection);
        Promise();

        Assert.Single(Proposals);
    }

    [Fact]
    public void Calls_run_again_if_the_rows_have_changed_during_their_evaluation()
    {
        var rival = new StrongRows();
        rival.Run(new Transfer(10));
        _log.HoldsEvaluations = true;
        Add(2);
        Promise();

        _log.Receive(C, FetchedSlot(1, LogBatch.Of(rival.Written, Idle)));
        _log.Release();
        Accept();

        Assert.Equal(12, Transfer.ReadReply(Assert.Single(_log.Results)).Number);
    }

    [Fact]
    public void A_sole_member_fails_a_call_on_an_unreadable_row_at_once_and_awaits_no_copy()
    {
        _log.Ring = LogWorld.RingOf([A]);
        Add(2);
        _log.Effects.Clear();
        _log.HoldsEvaluations = true;
        Add(2);
        var evaluation = Assert.Single(_log.Effects.OfType<LogEffect.Evaluate>()).Evaluation;

        _log.Do((log, view) => log.OnUnreadable(evaluation, RowsProblem.Damaged, view));

        Assert.Equal(RequestResult.NotDone, Assert.Single(_log.Results).Status);
        Assert.Equal(LogHealth.Intact, _log.Health);
    }

    [Fact]
    public void A_leader_whose_member_has_promised_a_rival_prepares_before_it_proposes_again()
    {
        ChooseFirstSlot();
        _log.Receive(C, new LogMessage.Prepare(BallotOfC));

        Add(2);

        Assert.Empty(Proposals);
        Assert.True(Ballot > BallotOfC);
    }

    [Fact]
    public void A_leader_stops_proposing_when_it_applies_a_batch_of_a_newer_ring()
    {
        ChooseFirstSlot();
        _log.Receive(C, FetchedSlot(2, OfNewerRing));

        Add(2);

        Assert.Empty(Proposals);
    }

    [Fact]
    public void A_call_moves_to_the_next_slot_when_its_own_is_learned_from_another_member()
    {
        Add(2);
        Promise();

        _log.Receive(C, FetchedSlot(1));
        Promise();

        Assert.Equal([1UL, 2UL], Proposals.Select(proposal => proposal.Slot));
    }

    [Fact]
    public void A_prepare_is_not_repeated_after_its_calls_have_expired()
    {
        Add(2);

        _log.Tick(LogWorld.Budget.TotalSeconds);

        Assert.Equal(RequestResult.NotDone, Assert.Single(_log.Results).Status);
        Assert.Single(Prepares);
    }

    [Fact]
    public void Calls_are_relayed_only_to_a_rival_that_has_prepared_since_the_last_attempt()
    {
        _log.Receive(C, new LogMessage.Prepare(BallotOfC));
        Add(2);
        Reject();
        Reject();
        Assert.Empty(_log.Effects.OfType<LogEffect.Relay>());

        _log.Receive(C, new LogMessage.Prepare(BallotOfC with { Round = 99 }));

        Assert.Equal(C, Assert.Single(_log.Effects.OfType<LogEffect.Relay>()).To);
    }

    [Fact]
    public void After_a_rejection_from_a_later_epoch_the_next_prepare_waits_for_that_ring()
    {
        var next = FirstRing.Next();
        Add(2);

        _log.Receive(B, new LogMessage.Rejected(Ballot, BallotOfC with { Epoch = next.Epoch }));
        Assert.Single(Prepares);

        _log.Ring = next;
        _log.Tick();
        Assert.Equal(next.Epoch, Ballot.Epoch);
    }

    [Fact]
    public void A_member_whose_log_is_ahead_of_its_ring_asks_the_last_leader_for_the_ring()
    {
        _log.Receive(C, new LogMessage.Prepare(BallotOfC));
        _log.Receive(C, FetchedSlot(1, OfNewerRing));

        Add(2);

        Assert.Contains(new LogEffect.RefreshRing(C, OfNewerRing.Agenda.Epoch), _log.Effects);
        Assert.Empty(Prepares);
    }

    [Fact]
    public void After_a_quiet_period_the_first_retry_is_immediate_again()
    {
        Add(2);
        Reject();
        _log.Tick(afterSeconds: 10);
        _log.Effects.Clear();

        Add(2);
        Reject();

        Assert.Equal(2, Prepares.Count);
    }

    [Fact]
    public void An_open_batch_of_another_history_is_not_proposed_after_catching_up()
    {
        var otherHistory = new LogHistory(Hash: 7, Authors: default).ContinuedBy(BallotOfC, slot: 2);
        var open = LogBatch.Of([], Idle, origin: otherHistory);
        _log.Receive(C, new LogMessage.Prepare(BallotOfC));
        Add(2);
        _log.Receive(B, new LogMessage.Promise(Ballot, PositionOf(1), BallotOfC, open));

        _log.Receive(C, FetchedSlot(1));

        Assert.Empty(Proposals);
    }

    [Fact]
    public void No_batch_begins_while_the_leaders_disk_is_stalled()
    {
        ChooseFirstSlot();
        _log.IsDiskStalled = true;

        Add(2);
        Assert.Empty(Proposals);

        _log.IsDiskStalled = false;
        _log.Tick(afterSeconds: 0.1);
        Assert.Single(Proposals);
    }

    private void Add(long amount) => _log.Call(new Transfer(amount), new RequestId(1, ++_sequence));

    private void Read() => Add(0);

    private void Promise() => _log.Receive(B, new LogMessage.Promise(Ballot, _log.State.Applied, Ballot.None, Open: null));

    private void Accept() => _log.Receive(B, new LogMessage.Accepted(Ballot, _log.State.Applied));

    private void Reject() => _log.Receive(B, new LogMessage.Rejected(Ballot, BallotOfC with { Round = Ballot.Round + 1 }));

    private void ChooseFirstSlot()
    {
        Add(2);
        Promise();
        Accept();
        Assert.Equal(RequestResult.Done, Assert.Single(_log.Results).Status);
        _log.Effects.Clear();
    }
}
