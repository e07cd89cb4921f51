using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.Tests.Placement;
using static KvStore.Core.Tests.PartitionLogs.ScriptedLog;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>Tests what member A, which has promised C's ballot at slot 3, takes from an image of B's rows, and when.</summary>
public sealed class LogImageSpec
{
    private static readonly LogBatch OpenBatch = LogBatch.Of([RowWrite.Put([9], new byte[1])], Idle);

    private readonly ScriptedLog _log = new(
        StateAt(3) with { Promised = BallotOfC, Accepted = BallotOfC, CopyFrom = [1] }, OpenBatch)
    {
        Ring = LogWorld.RingOf(Enumerable.Range(1, 3).Select(Rings.Node), ClusterVersion.V6),
    };

    public LogImageSpec()
    {
        _log.Receive(B, new LogMessage.Commit(3, Ballot.None));
        _log.Tick();
        var source = _log.Effects.OfType<LogEffect.Send>().Single(send => send.Message is LogMessage.Fetch).To;
        _log.Receive(source, new LogMessage.Fetched(PositionOf(3), [], 3, new RowPage([1], [], [2])) { OffersImage = true });
        Assert.Contains(new LogEffect.FetchImage(source), _log.Effects);
    }

    private bool HasInstalled => _log.Effects.Contains(new LogEffect.InstallImage());

    [Fact]
    public void The_rows_are_replaced_between_a_synced_state_without_rows_and_a_synced_complete_one()
    {
        Fetch(slot: 8);
        var before = _log.Effects.TakeWhile(effect => effect is not LogEffect.InstallImage).OfType<LogEffect.Store>().Last();
        Assert.True(HasInstalled);
        Assert.True(before is { Synced: true, State: { CopyFrom: [], Applied.Slot: 3 } });
        Assert.False(_log.State.IsComplete);

        _log.HoldsStores = true;
        Install();

        Assert.True(
            _log.Effects.OfType<LogEffect.Store>().Last() is { Synced: true, State: { IsComplete: true, Applied.Slot: 8 } });
        Assert.Equal(LogHealth.Copying, _log.Health);
    }

    [Fact]
    public void The_member_keeps_its_promise_and_takes_the_agenda_of_the_last_batch()
    {
        var agenda = Idle with { Seal = 77 };

        Fetch(slot: 8, LogBatch.Of([], agenda));
        Install();

        Assert.Equal((BallotOfC, Ballot.None), (_log.State.Promised, _log.State.Accepted));
        Assert.Equal((PositionOf(7), agenda), (_log.State.Previous, _log.State.Agenda));
    }

    [Fact]
    public void An_image_at_the_applied_slot_leaves_the_vote_on_the_open_slot()
    {
        Fetch(slot: 3);
        Install();
        _log.Receive(C, new LogMessage.Prepare(BallotOfC));

        Assert.True(_log.State.IsComplete);
        Assert.Equal(
            new LogMessage.Promise(BallotOfC, PositionOf(3), BallotOfC, OpenBatch), _log.SentTo<LogMessage.Promise>(C)[0]);
    }

    [Fact]
    public void An_image_below_the_applied_slot_is_refused()
    {
        Fetch(slot: 2);

        Assert.False(HasInstalled);
        Assert.Contains(new LogEffect.DropImage(), _log.Effects);
    }

    [Fact]
    public void An_image_of_an_earlier_log_is_refused()
    {
        _log.Do((log, view) => log.OnImageFetched(new LogImage(FirstRing.Epoch.Next(), PositionOf(7), EmptyBatch), view));

        Assert.False(HasInstalled);
    }

    [Fact]
    public void An_image_of_another_history_is_refused_and_reported()
    {
        Fetch(slot: 4, LogBatch.Of([], Idle, origin: new LogHistory(7, new byte[] { 1, 2 })));

        Assert.False(HasInstalled);
        Assert.Single(_log.Effects.OfType<LogEffect.HistoriesDiffer>());
    }

    [Fact]
    public void A_late_page_changes_no_row_while_the_rows_are_replaced()
    {
        Fetch(slot: 8);
        _log.Effects.Clear();

        _log.Receive(B, FetchedSlot(4) with { Page = OnlyPage });

        Assert.Empty(_log.Effects.OfType<LogEffect.Store>());
    }

    [Fact]
    public void Damage_ends_the_fetch_so_that_a_new_copy_can_contain_it()
    {
        _log.Effects.Clear();

        _log.Do((log, view) => log.OnDamaged(acceptsRisk: false, view));

        Assert.Contains(new LogEffect.DropImage(), _log.Effects);
        Assert.Contains(_log.Effects, effect => effect is LogEffect.Send { Message: LogMessage.Fetch { CopyFrom: [] } });
    }

    private void Fetch(ulong slot, LogBatch? last = null) => _log.Do(
        (log, view) => log.OnImageFetched(new LogImage(_log.State.Since, PositionOf(slot - 1), last ?? EmptyBatch), view));

    private void Install() => _log.Do((log, view) => log.OnImageInstalled(isDone: true, view));
}
