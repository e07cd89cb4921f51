using KvStore.Client.Connection;

namespace KvStore.Client.Tests;

/// <summary>Tests the translation of deadlines to a node's clock.</summary>
public sealed class RemoteClockSpec
{
    private readonly RemoteClock _clock = new();

    [Fact]
    public void A_deadline_has_passed_on_the_node_when_it_has_on_the_client_whatever_the_delays_and_the_drift()
    {
        for (var seed = 1; seed <= 200; seed++)
        {
            var random = new Random(seed);
            var clock = new RemoteClock();
            var now = TimeSpan.Zero;
            var offset = At(random.Next());
            var rate = 1 + ((random.NextDouble() - 0.5) * 998e-6);
            for (var step = 0; step < 50; step++)
            {
                var pingedAt = now + At(random.Next(20_000));
                var answeredAt = pingedAt + At(random.Next(300));
                now = answeredAt + At(random.Next(300));
                clock.OnReading(offset + (answeredAt * rate), pingedAt, now);

                var deadline = now + At(random.Next(20_000));
                Assert.InRange(offset + (deadline * rate) - clock.Translate(deadline), TimeSpan.Zero, At(330));
            }
        }
    }

    [Fact]
    public void A_delayed_reading_makes_deadlines_early_only_until_the_next_one()
    {
        _clock.OnReading(At(50_000), At(0), At(2000));
        Assert.InRange(_clock.Translate(At(3500)), At(51_490), At(51_500));

        _clock.OnReading(At(52_000), pingedAt: null, At(2001));

        Assert.InRange(_clock.Translate(At(3500)), At(53_490), At(53_500));
    }

    [Fact]
    public void Readings_from_before_a_suspension_of_the_node_are_discarded()
    {
        _clock.OnReading(At(50_000), At(0), At(1));

        _clock.OnReading(At(51_000), At(60_000), At(60_001));

        Assert.InRange(_clock.Translate(At(61_500)), At(52_490), At(52_500));
    }

    [Fact]
    public void A_new_or_long_idle_connection_needs_a_reading_and_sends_one_ping_for_it()
    {
        Assert.Equal((false, true, false), (_clock.IsKnown(At(0)), _clock.TakePing(At(0)), _clock.TakePing(At(0))));
        _clock.OnReading(At(50_000), At(0), At(0));

        Assert.Equal((true, false), (_clock.IsKnown(At(1)), _clock.TakePing(At(1))));
        Assert.Equal((true, true), (_clock.IsKnown(RemoteClock.RefreshAfter), _clock.TakePing(RemoteClock.RefreshAfter)));
        Assert.False(_clock.IsKnown(RemoteClock.MaxAge));
    }

    private static TimeSpan At(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);
}
