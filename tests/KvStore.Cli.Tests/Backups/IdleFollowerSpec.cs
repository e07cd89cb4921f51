using KvStore.Backups.Continuous;
using KvStore.Backups.Restore;

namespace KvStore.Cli.Backups;

/// <summary>A follower of an idle cluster makes few requests to object storage, and can restore each reported time.</summary>
public sealed class IdleFollowerSpec : IDisposable
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly MemoryObjects _objects = new();
    private readonly FollowedCluster _cluster;

    public IdleFollowerSpec() => _cluster = new FollowedCluster(_objects);

    private DateTimeOffset Now => _cluster.Time.GetUtcNow();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task A_day_takes_fewer_than_6900_requests_and_the_reported_time_stays_recent()
    {
        const int minutes = 20;
        await _cluster.Round("a", rounds: 4);
        var before = _objects.Requests;
        for (var end = Now + (minutes * Minute); Now < end;)
        {
            await _cluster.Idle(_cluster.Options.RoundEvery);
            Assert.InRange(Now - _cluster.Reported.RestorableThrough!.Value, TimeSpan.Zero, TimeSpan.FromSeconds(10));
            Assert.Equal(_cluster.Writer.Catalog.LastRestorable?.Time, _cluster.Reported.RestorableThrough);
        }
        var idle = _objects.Requests - before;
        _cluster.Time.Advance(TimeSpan.FromDays(1));
        await _cluster.Idle(4 * _cluster.Options.RoundEvery);
        var ofBase = _objects.Requests - before - idle;

        Assert.Equal(2, _cluster.Folder.Names().Count);
        Assert.InRange((idle * 24 * 60 / minutes) + ofBase, 1, 6_900);
    }

    [Fact]
    public async Task An_idle_time_is_restored_before_and_after_the_next_write_which_is_stored_in_its_round()
    {
        await _cluster.Round("a", rounds: 2);
        await _cluster.Idle(Minute);
        var idle = _cluster.Reported.RestorableThrough!.Value;
        Assert.True(idle > _cluster.Stored.LastStored?.Time);
        Assert.Equal("a a a", Restore(idle));

        var written = await _cluster.Round("b");
        Assert.Equal("b b b", Restore(written));
        Assert.Equal("a a a", Restore(idle));
        Assert.Single(_cluster.Stored.Intervals);
    }

    [Fact]
    public async Task An_archive_whose_idle_periods_release_0_4_0_has_dropped_is_not_taken_for_a_copy()
    {
        await _cluster.Round("a", rounds: 2);
        await _cluster.Idle(Minute);
        var earlier = _cluster.Stored with { Idle = [], Place = null };
        await _cluster.Idle(Minute);
        var rewritten = _cluster.Stored with { Idle = [], Place = null };
        var reported = new Dictionary<string, DateTimeOffset?> { [_cluster.Reported.Name] = _cluster.Reported.RestorableThrough };
        var names = new FollowerNames(reported, (_, _) => false);

        Assert.False(names.IsCopy(rewritten, _cluster.Folder.Path));
        Assert.True(names.IsCopy(earlier, _cluster.Folder.Path));
    }

    [Fact]
    public async Task A_write_at_only_one_node_ends_the_idle_period()
    {
        await _cluster.Round("a", rounds: 2);
        await _cluster.Idle(Minute);
        _cluster.Nodes[0].Data.Store.Put("other"u8, "value"u8);
        await _cluster.Idle(_cluster.Options.RoundEvery);

        Assert.Equal(Now, _cluster.Stored.LastStored?.Time);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_write_between_a_cut_and_its_seal_is_not_hidden_by_the_late_pull_of_a_quiet_node(bool hasWrite)
    {
        await _cluster.Round("a", rounds: 2);
        _cluster.Time.Advance(_cluster.Options.RoundEvery);
        var cut = new Moment(_cluster.Nodes.Max(node => node.Checkpoints.Log.Position().Stamp), Now);
        _cluster.Time.Advance(TimeSpan.FromSeconds(1));
        if (hasWrite) _cluster.Nodes[0].Data.Store.Put("other"u8, "value"u8);
        var probe = new IdleProbe(_cluster.Source, _cluster.Options);
        var writer = _cluster.Writer;
        foreach (var node in _cluster.Nodes)
        {
            var pull = new LogPull(writer.Catalog.OpenRunOf(node.Id)!, cut, wasInterrupted: false, LogEvents.RingIn);
            await pull.Copy(_cluster.Source, writer, _cluster.Options, CancellationToken.None);
            probe.OnStored([pull], writer.Commit(catalog => pull.AddTo(catalog).JudgedSince(catalog)));
        }

        var next = new Moment(_cluster.Nodes.Max(node => node.Checkpoints.Log.Position().Stamp), Now);
        var answering = _cluster.Nodes.Select(node => node.Id);
        Assert.Equal(!hasWrite, await probe.IsIdle(writer.Catalog, answering, next, task => task, CancellationToken.None));
    }

    [Fact]
    public async Task Each_base_stores_the_idle_logs_so_that_the_nodes_can_release_them()
    {
        _cluster.Options = _cluster.Options with { BaseEvery = Minute };
        _cluster.Restart();
        await _cluster.Round("a", rounds: 2);
        await _cluster.Idle(4 * Minute);

        Assert.InRange(Now - _cluster.Stored.LastStored!.Value.Time, TimeSpan.Zero, 2 * Minute);
    }

    [Fact]
    public async Task Two_idle_nodes_of_three_advance_the_time_and_one_does_not()
    {
        await _cluster.Round("a", rounds: 4);
        _cluster.Nodes[0].IsAway = true;
        await _cluster.Idle(Minute);
        var last = _cluster.Stored.LastRestorable!.Value.Time;
        Assert.True(last > _cluster.Stored.LastStored?.Time);

        _cluster.Nodes[1].IsAway = true;
        await _cluster.Idle(Minute);
        Assert.Equal(last, _cluster.Reported.RestorableThrough);
    }

    [Fact]
    public async Task An_idle_time_stays_restorable_if_the_nodes_then_lose_their_logs()
    {
        await _cluster.Round("a", rounds: 2);
        await _cluster.Idle(Minute);
        var idle = _cluster.Reported.RestorableThrough!.Value;
        foreach (var node in _cluster.Nodes) node.Checkpoints.Log.Drop(_cluster.Stored.Reader!);
        await _cluster.Round("b", rounds: 2);
        await _cluster.Idle(Minute);

        Assert.Equal(2, _cluster.Stored.Intervals.Count);
        Assert.Equal("a a a", Restore(idle));
    }

    private string Restore(DateTimeOffset time)
    {
        var cut = ChosenCut.Of(_cluster.Folder, _cluster.Stored, time);
        Assert.Equal(time, cut.At);
        return FollowedCluster.ValuesOf(_cluster.Folder, cut.Plan with { Earliest = new Moment(cut.Stamp, time) });
    }
}
