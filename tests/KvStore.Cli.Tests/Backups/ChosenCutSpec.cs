using KvStore.Backups.Continuous;
using KvStore.Backups.Restore;
using KvStore.Data;

namespace KvStore.Cli.Backups;

/// <summary>Maps the time 2.5 s to a stamp, between seals at 0 s and 5 s. At 1 s, the stamps jump an hour ahead.</summary>
public sealed class ChosenCutSpec
{
    private const int Hour = 3_600_000;

    [Theory]
    [InlineData(0, 0, 0)]
    [InlineData(Hour, 0, -Hour)]
    [InlineData(Hour, Hour, 0)]
    [InlineData(700, 0, -700)]
    [InlineData(Hour, 0)]
    [InlineData(-Hour, 0)]
    public void Wrong_clocks_do_not_move_the_cut(params int[] errors) =>
        AssertIsAtTheTime([.. errors.Select(error => Marks(every: 100, _ => error))]);

    [Fact]
    public void An_idle_majority_does_not_move_the_cut_to_its_next_mark() =>
        AssertIsAtTheTime(Marks(every: 5000, _ => 0), Marks(every: 5000, _ => 0), Marks(every: 100, _ => 0));

    [Fact]
    public void A_clock_counts_from_when_it_is_corrected() =>
        AssertIsAtTheTime(Marks(every: 100, time => time < 2000 ? 2 * Hour : 0));

    [Fact]
    public void A_slow_clock_that_is_corrected_after_the_time_does_not_move_the_cut() => AssertIsAtTheTime(
        Marks(every: 100, time => time < 4500 ? -5000 : 0), Marks(every: 100, _ => 0), Marks(every: 100, _ => 0));

    /// <summary>The second node starts at 1 s with a clock that is 4 s ahead, which makes the stamps jump.</summary>
    [Theory]
    [InlineData(2000)]
    [InlineData(3000)]
    public void A_fast_clock_that_is_corrected_after_its_start_does_not_move_the_cut(int correctedAt)
    {
        const int Lead = 4000;
        int[] times = [.. Enumerable.Range(10, 41).Select(tenth => tenth * 100)];
        CutMark[] right = [Mark(0, 0), .. times.Select(time => Mark(time + Lead, time))];
        CutMark[] fast = [Mark(0, 0), .. times.Select(time => Mark(time + Lead, time < correctedAt ? time + Lead : time))];
        var earliest = new Moment(Microseconds(0), TimeAt(0));
        var latest = new Moment(Microseconds(5000 + Lead), TimeAt(5000));

        var stamp = ChosenCut.StampAt(TimeAt(2500), earliest, latest, [right, fast]);

        Assert.InRange(stamp, Microseconds(2499 + Lead), Microseconds(2501 + Lead));

        static long Microseconds(int time) => TimeAt(time).ToUnixTimeMilliseconds() * 1000;
        static CutMark Mark(int stamp, int time) => new(Microseconds(stamp), TimeAt(time));
    }

    [Fact]
    public void A_time_at_which_all_nodes_were_down_has_their_last_writes_and_none_after_the_restart()
    {
        var logs = Enumerable.Range(1, 3).Select(node =>
            (CutMark[])[new(StampAt(node * 100), TimeAt(node * 100)), new(StampAt(400), TimeAt(600_000))]);
        var earliest = new Moment(StampAt(0), TimeAt(0));
        var latest = new Moment(StampAt(900), TimeAt(600_500));
        Assert.Equal(StampAt(300), ChosenCut.StampAt(TimeAt(60_000), earliest, latest, logs));
    }

    private static void AssertIsAtTheTime(params IEnumerable<CutMark>[] logs) => Assert.InRange(
        ChosenCut.StampAt(TimeAt(2500), new Moment(StampAt(0), TimeAt(0)), new Moment(StampAt(5000), TimeAt(5000)), logs),
        StampAt(2499), StampAt(2501));

    private static IEnumerable<CutMark> Marks(int every, Func<int, int> errorAt) => Enumerable.Range(0, (5000 / every) + 1)
        .Select(i => new CutMark(StampAt(i * every), TimeAt((i * every) + errorAt(i * every))));

    private static DateTimeOffset TimeAt(int milliseconds) => DateTimeOffset.UnixEpoch.AddDays(1).AddMilliseconds(milliseconds);

    private static long StampAt(int time) => TimeAt(time < 1000 ? time : time + Hour).ToUnixTimeMilliseconds() * 1000;
}
