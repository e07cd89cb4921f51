using KvStore.Persistence.Storage;
using Microsoft.Extensions.Time.Testing;

namespace KvStore.Persistence.Tests;

/// <summary>Tests two slices, each of which has a request in flight.</summary>
public sealed class AppendWavesSpec
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);

    private readonly FakeTimeProvider _time = new();
    private readonly AppendWaves _waves;

    public AppendWavesSpec()
    {
        _waves = new AppendWaves(_time);
        _waves.OnSent();
        _waves.OnSent();
    }

    [Fact]
    public async Task Slices_continue_together_once_all_have_their_replies_and_their_next_writes()
    {
        var first = _waves.OnEnded(expected: 1, Long);
        _waves.OnQueued();
        var second = _waves.OnEnded(expected: 1, Long);
        Assert.False(first.IsCompleted || second.IsCompleted);
        _waves.OnQueued();
        await Task.WhenAll(first, second).WaitAsync(Long);
    }

    [Fact]
    public async Task A_stuck_slice_delays_the_others_only_briefly()
    {
        var healthy = _waves.OnEnded(expected: 2, Long);
        _time.Advance(AppendWaves.MaxWait);
        await healthy.WaitAsync(Long);
    }

    [Fact]
    public void A_slice_that_expects_no_write_does_not_wait() => Assert.True(_waves.OnEnded(expected: 0, Long).IsCompleted);
}
