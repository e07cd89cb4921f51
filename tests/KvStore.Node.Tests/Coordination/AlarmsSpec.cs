using Akka.Actor;
using Akka.TestKit;
using KvStore.Node.Actors;

namespace KvStore.Node.Tests.Coordination;

public sealed class AlarmsSpec : ActorSpec
{
    private readonly Alarms _alarms;

    public AlarmsSpec() : base(TestClock.Configuration) =>
        _alarms = new Alarms(Sys.Scheduler);

    [Fact]
    public void An_alarm_fires_when_it_is_due_and_only_once()
    {
        var alarm = Set(50);
        Pass(49);
        ExpectNoMsg(0);
        Pass(1);
        Assert.Same(alarm, ExpectMsg<Alarm>());
        Pass(60_000);
        ExpectNoMsg(0);
    }

    [Fact]
    public void A_cancelled_alarm_is_silent_and_delays_no_other()
    {
        var cancelled = Set(50);
        var other = Set(50);
        var later = Set(70);
        _alarms.Cancel(cancelled);
        _alarms.Cancel(cancelled);
        Pass(50);
        Assert.Same(other, ExpectMsg<Alarm>());
        Pass(20);
        Assert.Same(later, ExpectMsg<Alarm>());
        ExpectNoMsg(0);
    }

    [Fact]
    public void An_alarm_that_is_set_again_replaces_the_earlier_one()
    {
        Alarm? alarm = Set(50);
        _alarms.Set(ref alarm, TimeSpan.FromMilliseconds(80), TestActor);
        Pass(79);
        ExpectNoMsg(0);
        Pass(1);
        Assert.Same(alarm, ExpectMsg<Alarm>());
    }

    [Fact]
    public void An_earlier_alarm_does_not_wait_for_one_that_was_set_before()
    {
        var late = Set(5_000);
        var early = Set(50);
        Pass(50);
        Assert.Same(early, ExpectMsg<Alarm>());
        Pass(4_950);
        Assert.Same(late, ExpectMsg<Alarm>());
    }

    /// <summary>On an overloaded machine, the thread that sets an alarm can stall past the alarm's deadline.</summary>
    [Fact]
    public void An_alarm_set_in_the_past_fires_at_once()
    {
        Set(500);
        Pass(500);
        ExpectMsg<Alarm>();
        var late = Set(-300);
        Pass(1);
        Assert.Same(late, ExpectMsg<Alarm>());
    }

    [Fact]
    public void Alarms_in_the_same_wheel_slot_fire_in_their_own_rotations()
    {
        var rotation = 10_240;
        var second = Set(rotation + 1);
        var third = Set((2 * rotation) + 1);
        var first = Set(20);
        Pass(20);
        Assert.Same(first, ExpectMsg<Alarm>());
        Pass(rotation - 20);
        ExpectNoMsg(0);
        Pass(1);
        Assert.Same(second, ExpectMsg<Alarm>());
        Pass(rotation - 1);
        ExpectNoMsg(0);
        Pass(1);
        Assert.Same(third, ExpectMsg<Alarm>());
    }

    private Alarm Set(int milliseconds)
    {
        Alarm? alarm = null;
        _alarms.Set(ref alarm, TimeSpan.FromMilliseconds(milliseconds), TestActor);
        return alarm!;
    }

    private void Pass(int milliseconds) => ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromMilliseconds(milliseconds));
}
