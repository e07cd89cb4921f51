using KvStore.Core.Pacing;

namespace KvStore.Core.Tests.Pacing;

/// <summary>Runs the share against models of how background work affects the latency of requests.</summary>
public sealed class BackgroundShareSpec
{
    private readonly BackgroundShare _share = new();
    private TimeSpan _now, _latency, _roundTrip;
    private long _requests;
    private double _value = 1;

    [Fact]
    public void An_idle_node_has_the_full_share_even_if_its_few_requests_are_slow() =>
        Assert.All(Run(50, share => 1000 * share, requestsPerWindow: 1), share => Assert.Equal(1, share));

    [Fact]
    public void Work_that_delays_no_request_reaches_the_full_share() => Assert.Equal(1, Run(60, _ => 2)[^1]);

    [Fact]
    public void The_share_stays_near_the_point_at_which_requests_slow_down()
    {
        var shares = Run(500, share => share > 0.25 ? 20 : 2)[50..];
        Assert.InRange(shares.Max(), 0.25, 0.3);
        Assert.InRange(shares.Average(), 0.15, 0.25);
    }

    [Fact]
    public void Latency_that_rises_slowly_with_the_share_does_not_raise_the_baseline() =>
        Assert.InRange(Run(2000, share => 2 + (10 * share)).Max(), BackgroundShare.Min, 0.15);

    [Fact]
    public void The_share_recovers_when_requests_have_slowed_down_for_another_reason()
    {
        Run(50, _ => 2);
        var shares = Run(500, _ => 50);
        Assert.Equal(BackgroundShare.Min, shares.Min());
        Assert.Equal(1, shares[^1]);
    }

    [Fact]
    public void Work_that_begins_under_load_starts_at_the_minimum_and_has_the_full_share_once_the_load_ends()
    {
        Run(50, _ => 2);
        _now += TimeSpan.FromMinutes(1);
        _requests += 60_000;
        _latency += TimeSpan.FromMinutes(2);
        Assert.Equal(BackgroundShare.Min, _share.At(_now, _requests, _latency));
        Assert.Equal([1], Run(1, _ => 2, requestsPerWindow: 0));
    }

    [Fact]
    public void Requests_that_wait_for_another_site_now_and_then_are_no_contention()
    {
        var window = 0;
        _roundTrip = TimeSpan.FromMilliseconds(80);
        Assert.Equal(1, Run(60, _ => ++window % 4 == 0 ? 13 : 1, requestsPerWindow: 13)[^1]);
        Assert.Equal(BackgroundShare.Min, Run(10, _ => 40, requestsPerWindow: 13)[^1]);
    }

    private double[] Run(int windows, Func<double, double> millisecondsAt, int requestsPerWindow = 200) =>
    [
        .. Enumerable.Range(0, windows).Select(_ =>
        {
            _now += BackgroundShare.Window;
            _requests += requestsPerWindow;
            _latency += requestsPerWindow * TimeSpan.FromMilliseconds(millisecondsAt(_value));
            return _value = _share.At(_now, _requests, _latency, _roundTrip);
        }),
    ];
}
