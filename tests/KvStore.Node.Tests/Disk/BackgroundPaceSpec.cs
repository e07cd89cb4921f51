using KvStore.Core.Pacing;
using KvStore.Node.Disk;

namespace KvStore.Node.Tests.Disk;

public sealed class BackgroundPaceSpec
{
    private readonly PaceClock _clock = new();
    private readonly BackgroundPace _pace;

    public BackgroundPaceSpec() => _pace = new BackgroundPace(_clock);

    [Fact]
    public void An_idle_node_limits_no_work() =>
        Assert.All(Enum.GetValues<PacedWork>(), work => Assert.Equal(TimeSpan.Zero, TakeOneSecondOf(work)));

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
    public void Under_any_load_transfers_get_32_MiB_of_stored_bytes_per_second()
    {
        _pace.CompressedShare = () => 0.25;
        Load();
        Assert.Equal(BackgroundShare.Min, _pace.Share);
        Assert.Equal(TimeSpan.FromSeconds(1), _pace.TakeTransfer(uncompressedBytes: 128 << 20));
    }

    [Fact]
    public void Under_load_no_delay_outlasts_a_timeout()
    {
        Load();
        Assert.All(Enumerable.Range(0, 3), _ => Assert.Equal(BackgroundPace.MaxDelay, TakeOneSecondOf(PacedWork.Transfer)));
    }

    private TimeSpan TakeOneSecondOf(PacedWork work) => _pace.Take(work, BackgroundPace.FullRateOf(work));

    private void Load() => _clock.Load(_pace);
}
