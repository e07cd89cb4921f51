using Akka.Actor;

namespace KvStore.Node.Actors;

/// <summary>
/// A timer wheel for request timeouts. Almost every request ends long before its timeout, and the actor system's scheduler would
/// keep each cancelled timer until its due time, which amounts to seconds' worth of requests. Here a cancelled alarm is removed
/// at once, and one scheduler timer serves all alarms. Thread-safe.
/// <para>An alarm's slot depends on its due time. One that is due after more than one revolution stays in its slot until
/// then.</para>
/// Invariants: (1) no alarm is due before the next wake-up, or before the last scan of the wheel; (2) an alarm fires at most
/// once, and never early.
/// </summary>
internal sealed class Alarms(IScheduler scheduler)
{
    private const int Slots = 1024;

    private static readonly TimeSpan Slot = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Never = TimeSpan.MaxValue;

    private readonly Lock _gate = new();
    private readonly Alarm?[] _first = new Alarm?[Slots];
    private int _count;
    private TimeSpan _scannedUntil = scheduler.MonotonicClock;
    private TimeSpan _wakesAt = Never;

    public IScheduler Scheduler => scheduler;

    /// <summary>The monotonic clock on which alarms are due.</summary>
    public TimeSpan Now => scheduler.MonotonicClock;

    /// <summary>Sets a new alarm, and cancels the one that it replaces, if any.</summary>
    public void Set(ref Alarm? alarm, TimeSpan after, IActorRef recipient) => SetAt(ref alarm, Now + after, recipient);

    /// <summary>Like <see cref="Set"/>, for a time on the clock of <see cref="Now"/>.</summary>
    public void SetAt(ref Alarm? alarm, TimeSpan due, IActorRef recipient)
    {
        Cancel(alarm);
        lock (_gate)
        {
            // This thread may have been delayed past the due time, and slots that the wheel has passed are not scanned again.
            alarm = new Alarm(recipient, due > _scannedUntil ? due : _scannedUntil);
            Link(alarm);
            if (alarm.Due < _wakesAt) WakeAt(alarm.Due);
        }
    }

    /// <summary>Cancels an alarm. It may already be in its actor's mailbox.</summary>
    public void Cancel(Alarm? alarm)
    {
        if (alarm is null) return;
        lock (_gate)
        {
            if (alarm.IsSet) Unlink(alarm);
        }
    }

    /// <summary>Returns the number of slots since the clock's origin.</summary>
    private static long NumberOf(TimeSpan moment) => moment.Ticks / Slot.Ticks;

    private ref Alarm? FirstOf(long slot) => ref _first[slot % Slots];

    private void Link(Alarm alarm)
    {
        ref var first = ref FirstOf(NumberOf(alarm.Due));
        if (first is not null) first.Previous = alarm;
        alarm.Next = first;
        alarm.IsSet = true;
        first = alarm;
        _count++;
    }

    private void Unlink(Alarm alarm)
    {
        if (alarm.Previous is { } previous) previous.Next = alarm.Next;
        else FirstOf(NumberOf(alarm.Due)) = alarm.Next;
        if (alarm.Next is { } next) next.Previous = alarm.Previous;
        alarm.Next = null;
        alarm.Previous = null;
        alarm.IsSet = false;
        _count--;
    }

    private void WakeAt(TimeSpan moment)
    {
        _wakesAt = moment;
        var wait = moment - scheduler.MonotonicClock;
        scheduler.Advanced.ScheduleOnce(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, () => OnAwake(moment));
    }

    private void OnAwake(TimeSpan moment)
    {
        Alarm? alarm = null;
        lock (_gate)
        {
            if (moment != _wakesAt) return; // superseded by the wake-up of an earlier alarm
            _wakesAt = Never;
            var now = scheduler.MonotonicClock;
            if (_count > 0) alarm = TakeUntil(now);
            _scannedUntil = now;
            if (_count > 0) WakeAt(NextAfter(now));
        }
        while (alarm is not null)
        {
            var next = alarm.Next;
            alarm.Next = null;
            alarm.Recipient.Tell(alarm, ActorRefs.NoSender);
            alarm = next;
        }
    }

    /// <summary>Removes the due alarms from the wheel and returns them as a linked list.</summary>
    private Alarm? TakeUntil(TimeSpan now)
    {
        Alarm? taken = null;
        var last = NumberOf(now);
        for (var slot = Math.Max(NumberOf(_scannedUntil), last - Slots + 1); slot <= last; slot++)
        {
            for (var alarm = FirstOf(slot); alarm is not null;)
            {
                var next = alarm.Next;
                if (alarm.Due <= now)
                {
                    Unlink(alarm);
                    alarm.Next = taken;
                    taken = alarm;
                }
                alarm = next;
            }
        }
        return taken;
    }

    /// <summary>Returns the due time of the first alarm, or one revolution from now if that is sooner.</summary>
    private TimeSpan NextAfter(TimeSpan now)
    {
        var first = now + (Slots * Slot);
        for (var slot = NumberOf(now); slot * Slot.Ticks < first.Ticks; slot++)
        {
            for (var alarm = FirstOf(slot); alarm is not null; alarm = alarm.Next)
            {
                if (alarm.Due < first) first = alarm.Due;
            }
        }
        return first;
    }
}
