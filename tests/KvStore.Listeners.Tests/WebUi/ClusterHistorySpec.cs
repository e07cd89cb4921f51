using KvStore.Core.Identity;
using KvStore.Http.WebUi.History;
using static KvStore.Node.SampleHistory;
using static KvStore.Wire.ReportProtocol;

namespace KvStore.Listeners.Tests.WebUi;

public sealed class ClusterHistorySpec
{
    private const long Start = 1_700_000_000_000;

    private static readonly NodeId A = new(1, 1), B = new(2, 2);
    private static readonly ClusterCondition.Member Up = new(IsReachable: true), Down = new(IsReachable: false);

    private readonly ClusterHistory _history;
    private long _now = Start;

    public ClusterHistorySpec() => _history = new ClusterHistory("this", () => _now);

    private IReadOnlyList<ChartPoint.Figures> Points => _history.ChangesSince(null).Points;

    [Fact]
    public void A_point_adds_the_requests_of_the_members_and_has_percentiles_of_them_all()
    {
        _history.Add(A, [new(Start, 10_000, Requests(failed: 10, step: 20, count: 980), new(2000, 2, 100))]);
        _history.Add(B, [new(Start, 10_000, Requests(failed: 20, step: 30, count: 20), new(12_000, 4, 300))]);
        var point = Assert.Single(Points);
        Assert.Equal((2, 100d, 3d), (point.Nodes, point.Rate, point.Failed));
        Assert.InRange(point.Median, 1024, 1449);
        Assert.InRange(point.Slow, 32_768, 46_341);
        Assert.Equal((0.2, 0.3, 200L, 300L), (point.Cpu, point.HighestCpu, point.Memory, point.HighestMemory));
    }

    [Fact]
    public void A_sample_that_arrives_twice_counts_once()
    {
        _history.Add(A, [SampleAt(-1)]);
        _history.Add(A, [SampleAt(-1), SampleAt(0)]);
        Assert.Equal([10, 10], Points.Select(point => point.Rate));
        Assert.Equal(Start, _history.LastSampleOf(A));
    }

    [Fact]
    public void The_long_sample_of_a_paused_member_is_spread_over_the_intervals_that_it_has_missed()
    {
        _history.Add(A, [SampleAt(-3), SampleAt(0) with { Milliseconds = 50_000 }]);
        Assert.Equal([10, 2, 2, 2], Points.Select(point => point.Rate));
    }

    [Fact]
    public void The_points_stay_within_an_hour_whatever_the_clocks_of_the_members_say()
    {
        _history.Add(A, Enumerable.Range(-1000, 2000).Select(SampleAt));
        Assert.Equal(MaxSamples + 1, Points.Count);
        _now += KeptMilliseconds + IntervalMilliseconds;
        Assert.Empty(Points);
        Assert.Equal(0, _history.LastSampleOf(A));
    }

    [Fact]
    public void Points_are_added_again_after_the_clock_is_set_back()
    {
        _history.Add(A, [SampleAt(0)]);
        _now -= 100 * IntervalMilliseconds;
        _history.Add(A, [SampleAt(-100)]);
        Assert.Equal(_now, Assert.Single(Points).At);
    }

    [Fact]
    public void A_cursor_gets_only_the_points_that_have_changed()
    {
        _history.Add(A, [SampleAt(-1), SampleAt(0)]);
        var cursor = _history.ChangesSince(null).Cursor;
        Assert.Empty(_history.ChangesSince(cursor).Points);
        _history.Add(B, [SampleAt(-1)]);
        var update = _history.ChangesSince(cursor);
        Assert.False(update.IsWhole);
        Assert.Equal(20, Assert.Single(update.Points).Rate);
    }

    [Theory]
    [InlineData("")]
    [InlineData("other/1")]
    [InlineData("this/-1")]
    [InlineData("this/99999999999999999999")]
    public void The_cursor_of_another_start_or_an_invalid_one_gets_everything(string cursor)
    {
        _history.Add(A, [SampleAt(0)]);
        var update = _history.ChangesSince(cursor);
        Assert.True(update.IsWhole);
        Assert.Single(update.Points);
    }

    [Fact]
    public void Each_change_of_the_ring_or_of_a_member_is_one_event()
    {
        Observe(isChanging: false, new() { [A] = Up });
        Observe(isChanging: true, new() { [A] = Up, [B] = Up });
        Observe(isChanging: true, new() { [A] = Up, [B] = Up });
        Observe(isChanging: true, new() { [A] = Up with { SlowReason = "its disk" }, [B] = Down });
        var cursor = _history.ChangesSince(null).Cursor;
        Observe(isChanging: true, new() { [A] = Up, [B] = Up });
        Observe(isChanging: false, new() { [B] = Up });
        (string, NodeId?)[] expected =
        [
            ("started", null), ("changing", null), ("entered", B), ("slow", A), ("unreachable", B), ("recovered", A),
            ("reachable", B), ("left", A), ("changed", null),
        ];
        Assert.Equal(expected, _history.ChangesSince(null).Events.Select(change => (change.Kind, change.Node)));
        Assert.Equal(expected[5..], _history.ChangesSince(cursor).Events.Select(change => (change.Kind, change.Node)));
    }

    [Fact]
    public void Only_the_newest_events_of_the_last_hour_are_kept()
    {
        for (var turn = 0; turn < 500; turn++)
        {
            _now++;
            Observe(isChanging: false, new() { [A] = turn % 2 == 0 ? Up : Down });
        }
        var events = _history.ChangesSince(null).Events;
        Assert.Equal((ClusterHistory.MaxEvents, _now), (events.Count, events[^1].At));
        _now += KeptMilliseconds;
        Assert.Empty(_history.ChangesSince(null).Events);
    }

    private static RequestFigures Requests(long failed, int step, long count) => new(failed, [.. new long[step], count]);

    /// <summary>Returns a sample of ten requests per second.</summary>
    private static HistorySample SampleAt(int interval) =>
        new(Start + (interval * IntervalMilliseconds), 10_000, Requests(failed: 0, step: 20, count: 100), new(0, 1, 0));

    private void Observe(bool isChanging, Dictionary<NodeId, ClusterCondition.Member> members) =>
        _history.Observe(() => new ClusterCondition(isChanging, members));
}
