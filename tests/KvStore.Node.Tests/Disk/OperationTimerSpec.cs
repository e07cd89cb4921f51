using KvStore.Node.Disk;

namespace KvStore.Node.Tests.Disk;

public sealed class OperationTimerSpec
{
    private readonly PaceClock _clock = new();
    private readonly OperationTimer _timer;

    public OperationTimerSpec() => _timer = new OperationTimer(_clock);

    [Fact]
    public void The_writes_of_one_sync_show_its_whole_duration()
    {
        for (var write = 0; write < 20; write++)
        {
            _timer.Begin();
            _clock.MonotonicClock += TimeSpan.FromMilliseconds(100);
        }
        for (var write = 0; write < 20; write++) _timer.End();

        Assert.Equal(TimeSpan.FromSeconds(2), _timer.RecentDuration);
    }

    [Fact]
    public void A_slow_write_is_forgotten_after_many_fast_ones()
    {
        Write(TimeSpan.FromSeconds(2));
        for (var write = 0; write < 100; write++) Write(TimeSpan.FromMilliseconds(1));

        Assert.Equal(TimeSpan.FromMilliseconds(1), _timer.RecentDuration);
    }

    private void Write(TimeSpan duration)
    {
        _timer.Begin();
        _clock.MonotonicClock += duration;
        _timer.End();
    }
}
