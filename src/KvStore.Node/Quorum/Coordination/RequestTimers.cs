using Akka.Actor;
using KvStore.Node.Actors;

namespace KvStore.Node.Coordination;

/// <summary>
/// The deadline and the hedge timer of one quorum operation. They share one alarm, which is set for the earlier of the two. A
/// mutable field of the operation's driver.
/// </summary>
internal struct RequestTimers()
{
    private static readonly TimeSpan Never = TimeSpan.MaxValue;

    private TimeSpan _hedgeAt = Never;
    private TimeSpan _deadline = Never;
    private Alarm? _alarm;

    public enum Timer
    {
        None,
        Hedge,
        Deadline,
    }

    public void StartHedge(TimeSpan at) => _hedgeAt = at;

    public void StartDeadline(TimeSpan at) => _deadline = at;

    /// <summary>Ends the hedge timer if it is due, and returns whether it was.</summary>
    public bool TakeHedge(TimeSpan now)
    {
        if (_hedgeAt > now) return false;
        _hedgeAt = Never;
        return true;
    }

    /// <summary>Sets the alarm, unless it is already set early enough.</summary>
    public void Arm(Alarms alarms, IActorRef recipient)
    {
        var due = _hedgeAt < _deadline ? _hedgeAt : _deadline;
        if (due < (_alarm?.Due ?? Never)) alarms.SetAt(ref _alarm, due, recipient);
    }

    /// <summary>Returns the timer that has expired with an alarm, if any. Call <see cref="Arm"/> afterwards.</summary>
    public Timer OnAlarm(Alarm alarm)
    {
        if (alarm != _alarm) return Timer.None;
        _alarm = null;
        var expired = _hedgeAt < _deadline ? (_hedgeAt <= alarm.Due ? Timer.Hedge : Timer.None)
            : _deadline <= alarm.Due ? Timer.Deadline
            : Timer.None;
        if (expired == Timer.Hedge) _hedgeAt = Never;
        if (expired == Timer.Deadline) _deadline = Never;
        return expired;
    }

    public void Stop(Alarms alarms)
    {
        alarms.Cancel(_alarm);
        this = new RequestTimers();
    }
}
