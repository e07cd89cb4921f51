using KvStore.Core.Calls;
using KvStore.Core.Decisions;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Core.Tests.Placement;
using KvStore.Core.Tests.Strong;
using KvStore.Core.Transactions;

namespace KvStore.Core.Tests.Decisions;

/// <summary>Tests how a log stores and forgets the decisions of transactions.</summary>
public sealed class DecisionLedgerSpec
{
    private static readonly TransactionDecision Commit = TransactionDecision.Commit([7, 8]), Abort = TransactionDecision.Abort;
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly StrongRows _rows = new();
    private ulong _last;

    [Fact]
    public void The_first_proposal_is_chosen_and_names_the_only_reservations_that_commit()
    {
        var one = Begin();
        var other = Begin();
        var chosen = Decide.ReadReply(_rows.Ask(new Decide([(one, Commit), (other, Abort), (one, Abort), (other, Commit)])))!;
        Assert.Equal([Commit, Abort, Commit, Abort], chosen);
        Assert.Equal(Commit, Propose(one, TransactionDecision.Commit([7, 9])));
        Assert.Empty(_rows.Written);
    }

    [Fact]
    public void A_decision_that_fails_after_its_batch_was_proposed_is_unknown()
    {
        var queue = new CallQueue(new LogOutput(Rings.Node(1)));
        var call = new LogCall(new Decide([(Begin(), Commit)]), Hour);
        queue.Add(call);
        queue.BeginBatch(maxCalls: 1);
        queue.OnProposed([_rows.Run(call.Function)]);
        Assert.Equal(RequestResult.Unknown, call.Failure(CommandFailure.TooFewPrimaries).Status);
    }

    [Fact]
    public void Time_closes_a_period_but_deletes_no_commit()
    {
        var committed = Begin();
        var late = Begin();
        Propose(committed, Commit);
        Assert.Null(_rows.Run(StrongSweep.Instance).Answer);
        _rows.Wait(24 * Hour);
        Assert.Equal(Commit, Propose(committed, Abort));
        var refusal = Propose(late, Commit);
        Assert.Equal(DecisionKind.Expired, refusal.Kind);
        Assert.Equal(new DecisionLedger.Closed(refusal.Floor, refusal.Floor), _rows.Run(StrongSweep.Instance).Answer);
        Assert.Equal(Commit, Propose(Begin() with { StartedAt = refusal.Floor }, Commit));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(300)]
    public void Only_closed_decisions_before_the_oldest_reservation_are_forgotten_and_then_the_log_is_idle(int count)
    {
        var old = Enumerable.Range(0, count).Select(_ => Begin()).ToList();
        old.ForEach(name => Propose(name, Commit));
        _rows.Wait(Hour);
        var held = Begin();
        Propose(held, Commit);
        _rows.Wait(Hour);
        var recent = Begin();
        Propose(recent, Abort);

        _rows.Ask(new ForgetDecisions(held.StartedAt));
        Assert.Equal((DecisionKind.Expired, Commit), (Propose(old[^1], Abort).Kind, Propose(held, Abort)));
        Assert.NotNull(_rows.Run(StrongSweep.Instance).Answer);
        _rows.Ask(new ForgetDecisions(long.MaxValue));
        Assert.Equal((DecisionKind.Expired, Abort), (Propose(held, Abort).Kind, Propose(recent, Commit)));

        _rows.Wait(Hour);
        _rows.Ask(new ForgetDecisions(long.MaxValue));
        _rows.Wait(Hour);
        Assert.Empty(_rows.Disk.Scan(RowKeys.Decisions));
        Assert.Equal((DecisionKind.Expired, 0L), (Propose(recent, Commit).Kind, _rows.Agenda.DueAt));
    }

    [Fact]
    public void Decisions_before_a_range_stay_until_they_are_forgotten_too()
    {
        var needed = Begin();
        Propose(needed with { StartedAt = needed.StartedAt + (long)Hour.TotalMilliseconds }, Commit);
        Propose(needed, Commit);
        _rows.Wait(Hour / 2);
        var storedBefore = Assert.IsType<DecisionLedger.Closed>(_rows.Run(StrongSweep.Instance).Answer).StoredBefore;
        _rows.Wait(Hour);
        var later = Begin();
        Propose(later, Commit);
        _rows.Wait(Hour);

        _rows.Ask(new ForgetDecisions(long.MaxValue, storedBefore));
        Assert.Equal(DecisionKind.Expired, Propose(later, Abort).Kind);
        Assert.Equal(2, _rows.Disk.Scan(RowKeys.Decisions).Count());
        Assert.NotNull(_rows.Run(StrongSweep.Instance).Answer);
        _rows.Ask(new ForgetDecisions(long.MaxValue));
        Assert.Empty(_rows.Disk.Scan(RowKeys.Decisions));
    }

    private TransactionName Begin() => new(new RequestId(5, ++_last), _rows.Wall, default);

    private TransactionDecision Propose(TransactionName name, TransactionDecision proposal) =>
        Decide.ReadReply(_rows.Ask(new Decide([(name, proposal)])))![0];
}
