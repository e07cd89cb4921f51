using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;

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

    private Ballot BallotOf(ulong round) => new(_node.Ring.Epoch, round, _node.Id, 1);
}
