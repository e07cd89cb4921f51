using Akka.Actor;
using KvStore.Wire;

namespace KvStore.Node.Actors;

/// <summary>
/// The timers of one <see cref="PartitionSlot{TPart}"/>. Unlike an actor's timers, they can be canceled without those of the
/// other partitions, and be used by whichever actor runs the partition. Not thread-safe.
/// <para>Invariant: a timer that was canceled or replaced yields no message, even if it has already fired.</para>
/// </summary>
internal sealed class PartitionTimers(IScheduler scheduler, IActorRef address)
{
    private readonly Dictionary<object, (Fired Fired, ICancelable Timer)> _running = [];
    private Alarms? _wheel;
    private Alarm? _alarm;

    public bool HasAlarm => _alarm is not null;

    /// <summary>Starts a timer that fires once, and replaces the one with the same key.</summary>
    public void Start(object key, object message, TimeSpan after)
    {
        Cancel(key);
        var fired = new Fired(key, message);
        _running.Add(key, (fired, scheduler.ScheduleTellOnceCancelable(after, address, fired, ActorRefs.NoSender)));
    }

    /// <summary>
    /// Sets or replaces the partition's one <see cref="Alarm"/>, which is cheap enough for each request. Any other alarm at the
    /// partition's address is dropped.
    /// </summary>
    public void SetAlarm(Alarms wheel, TimeSpan after)
    {
        _wheel = wheel;
        wheel.Set(ref _alarm, after, address);
    }

    public void Cancel(object key)
    {
        if (_running.Remove(key, out var running)) running.Timer.Cancel();
    }

    public void CancelAll()
    {
        foreach (var (_, timer) in _running.Values) timer.Cancel();
        _running.Clear();
        _wheel?.Cancel(_alarm);
        _alarm = null;
    }

    /// <summary>
    /// Ends a timer that has fired and returns its message, or null if it was canceled or replaced. Returns others unchanged.
    /// </summary>
    public object? Resolve(object message) => message switch
    {
        Fired fired => Take(fired),
        Alarm alarm => Take(alarm),
        _ => message,
    };

    private Alarm? Take(Alarm alarm)
    {
        if (alarm != _alarm) return null;
        _alarm = null;
        return alarm;
    }

    private object? Take(Fired fired)
    {
        if (!_running.TryGetValue(fired.Key, out var running) || !ReferenceEquals(running.Fired, fired)) return null;
        _running.Remove(fired.Key);
        return fired.Message;
    }

    /// <summary>Sent to the partition's address when a timer is due.</summary>
    private sealed record Fired(object Key, object Message) : ILocalMessage;
}
