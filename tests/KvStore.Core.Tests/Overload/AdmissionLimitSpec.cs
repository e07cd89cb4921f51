using KvStore.Core.Health;
using KvStore.Core.Overload;

namespace KvStore.Core.Tests.Overload;

/// <summary>Unlimited demand on a cluster that finishes requests in order, at a fixed rate.</summary>
public sealed class AdmissionLimitSpec
{
    private const int Ceiling = 2048;

    private readonly AdmissionLimit _limit = new(TimeSpan.FromSeconds(5), Ceiling);
    private readonly Queue<TimeSpan> _open = new();
    private TimeSpan _now;

    [Theory]
    [InlineData(5_000)]
    [InlineData(20_000)]
    public void The_limit_settles_at_the_work_of_40_ms_and_costs_no_throughput(int rate)
    {
        Run(30_000);
        Run(rate);
        Assert.Equal(rate, Run(rate));
        Assert.InRange(_limit.Limit, rate * 0.032, rate * 0.048);
    }

    [Fact]
    public void The_limit_has_a_ceiling_and_starts_over_after_an_idle_time()
    {
        Run(60_000);
        Assert.Equal(Ceiling, _limit.Limit);
        _limit.OnEnded([.. _open], _now);
        _limit.Advance(_now + Ms(100));
        _limit.Advance(_now + Ms(6000));
        Assert.Equal(AdmissionLimit.Initial, _limit.Limit);
    }

    [Fact]
    public void A_long_queue_that_moves_is_not_mistaken_for_a_stall()
    {
        for (var i = 0; i < 5; i++) Run(100);
        Assert.Equal(AdmissionLimit.Floor, _limit.Limit);
        Assert.InRange(_open.Count, 1, AdmissionLimit.Floor);
    }

    [Fact]
    public void One_pause_lowers_the_limit_only_briefly_and_a_slow_cluster_has_small_rounds()
    {
        Run(10_000);
        var before = _limit.Limit;
        _limit.OnEnded([.. _open], _now += Ms(100));
        _open.Clear();
        Assert.InRange(_limit.Limit, before * 0.48, before * 0.52);
        _limit.Advance(_now += _limit.Target);
        Assert.InRange(_limit.Limit, before * 0.98, before * 1.02);
        for (var i = 0; i < 5; i++) Run(500);
        Assert.InRange(_limit.Round, AdmissionLimit.Floor, 500);
    }

    [Fact]
    public void A_distant_cluster_keeps_its_rate()
    {
        _limit.OnReplicas(new ReplicaLag(Baseline: Ms(60), default, 0));
        for (var i = 0; i < 3; i++) Run(10_000, latency: 120);
        Assert.Equal(10_000, Run(10_000, latency: 120));
    }

    [Fact]
    public void Requests_that_stall_neither_keep_their_slots_nor_lower_the_limit()
    {
        Run(10_000, stallsEvery: 5);
        Assert.InRange(Run(10_000, stallsEvery: 5), 9_000, 10_000);

        _limit.Advance(_now += _limit.Target);
        var before = (_limit.Load, _limit.Limit);
        _limit.OnEnded(new TimeSpan[1000], _now + _limit.Target);
        Assert.Equal(before, (_limit.Load, _limit.Limit));
    }

    [Theory]
    [InlineData(200, 0)]
    [InlineData(0, 1500)]
    public void A_replica_that_lags_lowers_the_limit_until_it_has_caught_up(int delay, int unanswered)
    {
        _limit.OnReplicas(new ReplicaLag(default, Ms(delay), unanswered));
        Assert.Equal(AdmissionLimit.WhileLagging, _limit.Limit);
        _limit.OnReplicas(default);
        Assert.Equal(AdmissionLimit.Initial, _limit.Limit);
    }

    [Fact]
    public void Time_between_sites_raises_the_limit_instead_of_lowering_it()
    {
        _limit.OnReplicas(new ReplicaLag { Transit = Ms(1200) });
        _now += Ms(6000);
        Run(2_000, latency: 900);
        Assert.Equal(2_000, Run(2_000, latency: 900));
    }

    private static TimeSpan Ms(int count) => TimeSpan.FromMilliseconds(count);

    /// <summary>Runs for two seconds, and returns the rate that was reached.</summary>
    private int Run(int rate, int latency = 1, int stallsEvery = int.MaxValue)
    {
        var sent = 0;
        var done = 0;
        for (var ms = 0; ms < 2000; ms++, _now += Ms(1))
        {
            var capacity = (rate * (ms + 1) / 1000) - (rate * ms / 1000);
            for (; capacity-- > 0 && _open.TryPeek(out var first) && _now - first >= Ms(latency); done++)
                _limit.OnEnded([_open.Dequeue()], _now);
            for (_limit.Advance(_now); _limit.Load < _limit.Limit; _limit.OnSent(1, _now))
            {
                if (++sent % stallsEvery != 0) _open.Enqueue(_now);
            }
        }
        return done / 2;
    }
}
