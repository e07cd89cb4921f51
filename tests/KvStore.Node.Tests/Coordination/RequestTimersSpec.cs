using Akka.TestKit;
using KvStore.Node.Actors;
using KvStore.Node.Coordination;

namespace KvStore.Node.Tests.Coordination;

public sealed class RequestTimersSpec : ActorSpec
{
    private readonly Alarms _alarms;
    private RequestTimers _timers = new();

    public RequestTimersSpec() : base(TestClock.Configuration) =>
        _alarms = new Alarms(Sys.Scheduler);

    [Theory]
    [InlineData(50, 200, "Hedge", "Deadline")]
    [InlineData(200, 50, "Deadline", "Hedge")]
    public void Each_timer_expires_once_at_its_own_time(int hedge, int deadline, string first, string second)
    {
        _timers.StartDeadline(After(deadline));
        _timers.StartHedge(After(hedge));

        Assert.Equal(first, $"{Expired(after: 50)}");
        Assert.Equal(second, $"{Expired(after: 150)}");
        Pass(60_000);
        ExpectNoMsg(0);
    }

    [Fact]
    public void A_timer_that_is_started_again_for_later_does_not_expire_at_its_old_time()
    {
        _timers.StartHedge(After(50));
        _timers.Arm(_alarms, TestActor);
        _timers.StartHedge(After(80));

        Assert.Equal(RequestTimers.Timer.None, Expired(after: 50));
        Assert.Equal(RequestTimers.Timer.Hedge, Expired(after: 30));
    }

    [Fact]
    public void An_alarm_that_was_already_sent_is_ignored_after_a_stop()
    {
        _timers.StartDeadline(After(50));
        Pass(50);
        _timers.Stop(_alarms);

        Assert.Equal(RequestTimers.Timer.None, _timers.OnAlarm(ExpectMsg<Alarm>()));
    }

    private TimeSpan After(int milliseconds) => _alarms.Now + TimeSpan.FromMilliseconds(milliseconds);

    private RequestTimers.Timer Expired(int after)
    {
        Pass(after - 1);
        ExpectNoMsg(0);
        Pass(1);
        return _timers.OnAlarm(ExpectMsg<Alarm>());
    }

    private void Pass(int milliseconds)
    {
        _timers.Arm(_alarms, TestActor);
        ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromMilliseconds(milliseconds));
    }
}
