using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using KvStore.Core.Rows;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>Tests the rules of a member's vote whose violation needs too many coincidences for a random history.</summary>
public sealed class LogMemberSpec
{
    private readonly LogNode _node = new LogWorld(seed: 1).Members[0];
    private readonly LogOutput _output;
    private readonly LogMember _member;

    public LogMemberSpec()
    {
        _output = new LogOutput(_node.Id);
        _member = new LogMember(new LogState(RingEpoch.First), open: null, new LogOptions(), _output);
    }

    [Fact]
    public void The_distrust_of_rows_and_the_end_of_their_copy_are_synced()
    {
        _member.Distrust();
        foreach (var page in (RowPage[])[new([], [], Next: [1]), new([1], [], Next: null)])
            _member.Apply(new LogMessage.Fetched(default, [], SourceSlot: 0, page), page.From, keepAfter: default);

        Assert.Equal([true, false, true], _output.Effects.OfType<LogEffect.Store>().Select(store => store.Synced));
    }

    [Fact]
    public void A_copy_keeps_the_promise()
    {
        _member.Promise(_node.Id, BallotOf(round: 9));
        var last = LogBatch.Of([], _member.State.Agenda);
        var start = new LogMessage.Fetched(new LogPosition(49, 490), [last], SourceSlot: 50, new RowPage([], [], Next: null));
        Assert.True(_member.Apply(start, copyFrom: null, keepAfter: default));
        Assert.Equal((50UL, true), (_member.State.Applied.Slot, _member.Rejects(_node.Id, BallotOf(round: 8), _node.View)));
    }

    [Fact]
    public void A_ballot_of_an_earlier_ring_is_rejected_without_any_promise()
    {
        var ballot = BallotOf(round: 9);
        Assert.False(_member.Rejects(_node.Id, ballot, _node.View));
        _node.Learn(_node.Ring.Next());
        Assert.True(_member.Rejects(_node.Id, ballot, _node.View));
    }

    [Fact]
    public void A_large_chosen_batch_is_stored_without_waiting_for_the_next_vote()
    {
        var ballot = BallotOf(round: 1);
        var large = LogBatch.Of([RowWrite.Put([1], new byte[LogBatch.LargeBytes])], _member.State.Agenda);
        _member.Accept(_node.Id, new LogMessage.Accept(ballot, Slot: 1, large, Ballot.None, default), keepAfter: default);

        _member.Learn(slot: 1, ballot, TimeSpan.Zero);

        Assert.Equal(1UL, _output.Effects.OfType<LogEffect.Store>().Last().State!.Applied.Slot);
    }

    [Fact]
    public void A_member_that_has_lost_its_state_takes_no_copy_from_one_without_batches()
    {
        var lost = VoteRecovery.Abstention(readable: null, _node.Ring).State!;
        var member = new LogMember(lost, open: null, new LogOptions(), _output);

        member.Apply(FetchedPage(from: [], next: null), copyFrom: [], keepAfter: default);

        Assert.Empty(_output.Effects);
    }

    [Fact]
    public void A_late_reply_with_batches_beyond_a_gap_gives_up_no_complete_rows()
    {
        _member.Apply(ScriptedLog.FetchedSlot(10), copyFrom: null, keepAfter: default);

        Assert.True(_member.State.IsComplete);
    }

    [Fact]
    public void A_first_page_that_is_repeated_after_the_copy_leaves_the_member_complete()
    {
        _member.Apply(FetchedPage(from: [], next: [1]), copyFrom: null, keepAfter: default);

        Assert.True(_member.State.IsComplete);
    }

    [Fact]
    public void The_last_page_of_an_earlier_attempt_does_not_end_a_copy_that_has_begun_again()
    {
        _member.Distrust();

        _member.Apply(FetchedPage(from: [1], next: null), copyFrom: [], keepAfter: default);

        Assert.False(_member.State.IsComplete);
    }

    [Fact]
    public void A_member_computes_no_checksum_of_incomplete_rows()
    {
        var verified = LogBatch.Of([], _member.State.Agenda, isVerified: true);
        _member.Distrust();

        Assert.True(_member.Apply(ScriptedLog.FetchedSlot(1, verified), copyFrom: [], keepAfter: default));

        Assert.Empty(_output.Effects.OfType<LogEffect.ComputeChecksum>());
    }

    /// <summary>A source sends such a page behind a batch that fills the reply.</summary>
    [Fact]
    public void An_empty_page_in_the_middle_of_a_copy_can_be_stored()
    {
        _member.Distrust();
        _member.Apply(FetchedPage(from: [], next: [1]), copyFrom: [], keepAfter: default);

        _member.Apply(FetchedPage(from: [1], next: [1]), copyFrom: [1], keepAfter: default);

        var disk = _output.Effects.OfType<LogEffect.Store>().Aggregate(MemoryLog.Empty, (log, store) => log.With(store));
        Assert.Equal([1], disk.State!.CopyFrom);
    }

    private static LogMessage.Fetched FetchedPage(byte[] from, byte[]? next) =>
        new(Start: default, [], SourceSlot: 0, new RowPage(from, [], next));

    private Ballot BallotOf(ulong round) => new(_node.Ring.Epoch, round, _node.Id, 1);
}
