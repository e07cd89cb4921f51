using KvStore.Persistence.Storage;
using Microsoft.Extensions.Time.Testing;

namespace KvStore.Persistence.Tests;

/// <summary>Tests a wave of two busy slices, each of which has a request in flight.</summary>
public sealed class AppendWavesSpec
{
    private static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(4);

    private readonly FakeTimeProvider _time = new();
    private readonly AppendWaves _waves;
    private AppendWave? _wave;

    public AppendWavesSpec()
    {
        _waves = new AppendWaves(_time);
        _ = Reply();
        var next = Reply();
        _waves.OnQueued();
        _waves.OnQueued();
        Follow(next);
    }

    [Fact]
    public void Slices_continue_together_once_all_have_their_replies_and_their_next_writes()
    {
        var first = Reply();
        _waves.OnQueued();
        var second = Reply();
        Assert.False(first.IsCompleted || second.IsCompleted);

        _waves.OnQueued();

        Assert.True(first.IsCompleted && second.IsCompleted);
    }

    [Fact]
    public void A_slice_waits_for_a_reply_that_takes_several_times_as_long_as_its_own()
    {
        var first = Reply();
        _waves.OnQueued();

        _time.Advance(3 * RoundTrip);

        Assert.False(first.IsCompleted);
    }

    [Fact]
    public void Writes_that_do_not_come_are_awaited_for_half_a_round_trip_after_the_last_reply()
    {
        var first = Reply();
        _time.Advance(RoundTrip);
        _ = Reply();
        Assert.False(first.IsCompleted);

        _time.Advance(RoundTrip / 2);

        Assert.True(first.IsCompleted);
    }

    [Fact]
    public void A_stuck_slice_delays_only_one_wave()
    {
        var healthy = Reply();
        _waves.OnQueued();
        _time.Advance(AppendWaves.MaxWait);
        Follow(healthy);

        var again = Reply();
        _waves.OnQueued();

        Assert.True(again.IsCompleted);
    }

    [Fact]
    public void A_slice_that_has_failed_or_has_nothing_to_send_is_not_awaited()
    {
        var first = Reply();
        _waves.OnQueued();

        _waves.Leave(_wave);

        Assert.True(first.IsCompleted);
    }

    [Fact]
    public void A_slice_with_one_actor_stays_in_the_wave_only_while_another_is_busy()
    {
        var lone = Reply(isBusy: false);
        Assert.False(lone.IsCompleted);
        _ = Reply(isBusy: false);
        _time.Advance(RoundTrip / 2);
        Follow(lone);

        Assert.True(Reply(isBusy: false).IsCompleted);
    }

    private Task<AppendWave?> Reply(bool isBusy = true) => _waves.OnReply(_wave, confirmed: 1, isBusy, RoundTrip);

    private void Follow(Task<AppendWave?> started)
    {
        Assert.True(started.IsCompleted);
        _wave = started.Result;
    }
}
