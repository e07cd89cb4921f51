using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using static KvStore.Core.Tests.PartitionLogs.ScriptedLog;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>Tests how member A, which has applied slot 1, fetches batches and rows.</summary>
public sealed class CatchUpSpec
{
    private static readonly LogMessage.Fetched SecondOfFive = FetchedSlot(2) with { SourceSlot = 5 };
    private static readonly LogMessage.Fetched WholeCopy = FetchedSlot(1) with { Page = OnlyPage };

    private ScriptedLog _log = new(StateAt(1));

    private List<NodeId> Asked =>
        [.. _log.Effects.OfType<LogEffect.Send>().Where(send => send.Message is LogMessage.Fetch).Select(send => send.To)];

    private bool IsDamageContained => _log.Effects.Contains(new LogEffect.DamageContained());

    [Fact]
    public void A_member_fetches_from_the_one_whose_standing_is_ahead()
    {
        _log.ReceiveStanding(C, StateAt(5));

        Assert.Equal([C], Asked);
    }

    [Fact]
    public void The_late_reply_of_a_former_source_is_applied_and_starts_no_second_request()
    {
        ReportAhead(B);

        _log.Receive(C, SecondOfFive);

        Assert.Equal(2UL, _log.State.Applied.Slot);
        Assert.Equal([B], Asked);
    }

    [Fact]
    public void The_next_request_waits_until_the_last_reply_is_stored()
    {
        ReportAhead(B);
        _log.HoldsStores = true;

        _log.Receive(B, SecondOfFive);
        Assert.Equal([B], Asked);

        _log.Release();
        Assert.Equal([B, B], Asked);
    }

    [Fact]
    public void Nothing_is_fetched_while_the_disk_is_stalled()
    {
        _log.IsDiskStalled = true;

        ReportAhead(B);
        Assert.Empty(Asked);

        _log.IsDiskStalled = false;
        _log.Tick(afterSeconds: 1);
        Assert.Equal([B], Asked);
    }

    [Fact]
    public void A_member_stops_fetching_a_slot_that_its_reporter_has_lost_in_a_restart()
    {
        ReportAhead(B);

        for (var attempt = 0; attempt < 10 && Asked is [var source]; attempt++)
        {
            _log.Effects.Clear();
            _log.Receive(source, new LogMessage.Fetched(PositionOf(1), [], SourceSlot: 1, Page: null));
            _log.Tick(afterSeconds: 10);
        }

        Assert.Empty(Asked);
    }

    [Fact]
    public void No_copy_begins_on_a_disk_that_has_filled_since_the_request()
    {
        ReportAhead(B);
        _log.IsDiskFull = true;

        _log.Receive(B, FetchedSlot(5) with { Page = OnlyPage });

        Assert.Empty(_log.Effects.OfType<LogEffect.Store>());
    }

    [Fact]
    public void A_commit_during_a_copy_does_not_void_the_page_in_flight()
    {
        _log = new ScriptedLog(StateAt(1) with { CopyFrom = [], Promised = BallotOfC, Accepted = BallotOfC }, EmptyBatch);
        _log.Tick();

        _log.Receive(C, new LogMessage.Commit(Slot: 2, BallotOfC));
        _log.Receive(B, WholeCopy);

        Assert.Equal(LogHealth.Intact, _log.Health);
    }

    [Fact]
    public void Damage_to_a_log_without_batches_is_contained_without_a_copy()
    {
        _log = new ScriptedLog();

        ReportDamage();

        Assert.True(IsDamageContained);
        Assert.Equal(LogHealth.Intact, _log.Health);
    }

    [Fact]
    public void Damage_is_contained_only_when_the_beginning_of_the_copy_is_on_disk()
    {
        ReportDamage();
        _log.HoldsStores = true;

        _log.Receive(B, WholeCopy);
        Assert.False(IsDamageContained);

        _log.Release();
        Assert.True(IsDamageContained);
    }

    [Fact]
    public void A_repeated_report_of_damage_does_not_begin_the_copy_again()
    {
        ReportDamage();
        _log.HoldsStores = true;
        _log.Receive(B, WholeCopy);

        ReportDamage();
        _log.Release();

        Assert.Equal([B], Asked);
        Assert.Equal(LogHealth.Intact, _log.Health);
    }

    [Fact]
    public void A_member_that_has_kept_damaged_rows_asks_for_a_copy_when_another_returns()
    {
        _log.IsCutOff = true;
        ReportDamage(acceptsRisk: true);
        Assert.True(IsDamageContained);

        _log.IsCutOff = false;
        _log.Tick(afterSeconds: 1);

        Assert.NotNull(Assert.Single(_log.SentTo<LogMessage.Fetch>(B)).CopyFrom);
    }

    private void ReportAhead(NodeId member) => _log.Receive(member, new LogMessage.Progress(PositionOf(5), IsComplete: true));

    private void ReportDamage(bool acceptsRisk = false) => _log.Do((log, view) => log.OnDamaged(acceptsRisk, view));
}
