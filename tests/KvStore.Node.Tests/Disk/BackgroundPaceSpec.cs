using Akka.Actor;
using KvStore.Core.Pacing;
using KvStore.Node.Disk;

namespace KvStore.Node.Tests.Disk;

public sealed class BackgroundPaceSpec
{
    private readonly Clock _clock = new();
    private readonly BackgroundPace _pace;

    public BackgroundPaceSpec() => _pace = new BackgroundPace(_clock);

    [Fact]
    public void An_idle_node_limits_only_the_work_that_loads_others()
    {
        var delays = Enum.GetValues<PacedWork>().ToDictionary(work => work, TakeOneSecondOf);
        Assert.Equal([PacedWork.Transfer, PacedWork.Cleanup], delays.Keys.Where(work => delays[work] > TimeSpan.Zero));
        Assert.Equal(TimeSpan.FromSeconds(1), delays[PacedWork.Transfer]);
    }

    [Fact]
    public void Under_load_each_kind_has_a_share_of_its_rate_which_its_workers_divide()
    {
        Load();
        foreach (var work in Enum.GetValues<PacedWork>())
        {
            var tenthOfASecond = (long)(BackgroundPace.FullRateOf(work) * BackgroundShare.Min / 10);
            Assert.Equal(0.1, _pace.Take(work, tenthOfASecond).TotalSeconds, tolerance: 0.02);
            Assert.Equal(0.2, _pace.Take(work, tenthOfASecond).TotalSeconds, tolerance: 0.02);
        }
    }

    [Fact]
    public void Under_load_steps_are_smaller_and_no_delay_outlasts_a_timeout()
    {
        Assert.Equal(256 << 10, _pace.StepOf(PacedWork.Transfer, 256 << 10));
        Load();
        Assert.InRange(_pace.StepOf(PacedWork.Transfer, 256 << 10), 8 << 10, 16 << 10);
        Assert.All(Enumerable.Range(0, 3), _ => Assert.Equal(BackgroundPace.MaxDelay, TakeOneSecondOf(PacedWork.Transfer)));
    }

    private TimeSpan TakeOneSecondOf(PacedWork work) => _pace.Take(work, BackgroundPace.FullRateOf(work));

    private void Load()
    {
        for (var i = 0; i < 1000; i++) _pace.OnRequest(TimeSpan.FromMilliseconds(1));
        _clock.MonotonicClock += TimeSpan.FromSeconds(1);
    }

    private sealed class Clock : ITimeProvider
    {
        public DateTimeOffset Now => DateTimeOffset.UnixEpoch + MonotonicClock;

        public TimeSpan MonotonicClock { get; set; }

        public TimeSpan HighResMonotonicClock => MonotonicClock;
    }
}
