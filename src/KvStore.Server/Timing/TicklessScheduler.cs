using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace KvStore.Server.Timing;

/// <summary>
/// The scheduler of a standalone node. Akka.NET's scheduler wakes on every tick; this one sleeps until an item is due. Otherwise
/// it behaves the same: it accepts items from any thread, and runs them sequentially on its own thread at the first tick after
/// their due time, so items that are due close together share one wake-up.
/// <para>Owner: the actor system, which disposes of it last. Pending items then run immediately, so that no caller waits forever,
/// and new items are refused.</para>
/// Invariants: (1) no item runs early, except at shutdown; (2) the thread never sleeps past the first tick at which an item is
/// due.
/// </summary>
internal sealed class TicklessScheduler : SchedulerBase, IDateTimeOffsetNowTimeProvider, IDisposable
{
    /// <summary>The queue length below which cancelled items are not purged.</summary>
    private const int Few = 1024;

    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly TimeSpan _tick;
    private readonly TimeSpan _timeout;
    private readonly object _gate = new();
    private readonly PriorityQueue<ScheduledItem, (TimeSpan Due, long Number)> _waiting = new();
    private readonly Thread _thread;
    private long _number;
    private int _tidyAt = Few;
    private TimeSpan _wakesAt;
    private bool _isOver;

    public TicklessScheduler(Config config, ILoggingAdapter log) : base(config, log)
    {
        _tick = config.GetTimeSpan("akka.scheduler.tick-duration");
        _timeout = config.GetTimeSpan("akka.scheduler.shutdown-timeout");
        _thread = new Thread(Run) { IsBackground = true, Name = "kv-scheduler" };
        _thread.UnsafeStart();
    }

    /// <summary>
    /// Settings that replace Akka.NET's scheduler, unless the operator overrides them. An embedded node uses its host's
    /// scheduler.
    /// </summary>
    public static Config Settings { get; } = ConfigurationFactory.ParseString(
        $"akka.scheduler.implementation = \"{typeof(TicklessScheduler).FullName}, "
        + $"{typeof(TicklessScheduler).Assembly.GetName().Name}\"");

    public override TimeSpan MonotonicClock => Stopwatch.GetElapsedTime(_began);

    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    protected override DateTimeOffset TimeNow => DateTimeOffset.UtcNow;

    /// <summary>The number of pending items, including cancelled ones.</summary>
    internal int Count
    {
        get
        {
            lock (_gate) return _waiting.Count;
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isOver = true;
            Monitor.Pulse(_gate);
        }
        if (Thread.CurrentThread != _thread && !_thread.Join(_timeout))
            Log.Warning("Scheduled actions did not finish within {0}", _timeout);
    }

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Add(new Telling(receiver, message, sender), delay, interval: null, cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Add(new Telling(receiver, message, sender), initialDelay, interval, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Add(new ActionRunnable(action), delay, interval: null, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        Add(action, delay, interval: null, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Add(new ActionRunnable(action), initialDelay, interval, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        Add(action, initialDelay, interval, cancelable);

    private void Add(IRunnable action, TimeSpan delay, TimeSpan? interval, ICancelable? cancelable)
    {
        var appointment = new ScheduledItem(action, interval, cancelable) { Due = MonotonicClock + delay };
        lock (_gate)
        {
            if (_isOver) throw new SchedulerException("The actor system has ended, and nothing more can be scheduled in it.");
            Enqueue(appointment);
            if (TickAfter(appointment.Due) < _wakesAt) Monitor.Pulse(_gate);
        }
    }

    private void Enqueue(ScheduledItem appointment)
    {
        if (_waiting.Count >= _tidyAt) ForgetCancelled();
        _waiting.Enqueue(appointment, (appointment.Due, _number++));
    }

    /// <summary>
    /// Purges cancelled items. Most timeouts are cancelled long before they are due, and would otherwise stay queued.
    /// </summary>
    private void ForgetCancelled()
    {
        var wanted = _waiting.UnorderedItems.Where(item => !item.Element.IsCancelled).ToList();
        _waiting.Clear();
        _waiting.EnqueueRange(wanted);
        _tidyAt = Math.Max(Few, 2 * wanted.Count);
    }

    private TimeSpan TickAfter(TimeSpan due) => TimeSpan.FromTicks((due.Ticks + _tick.Ticks - 1) / _tick.Ticks * _tick.Ticks);

    private void Run()
    {
        while (Next() is { } appointment)
        {
            if (!Do(appointment) || appointment.After(MonotonicClock) is not { IsCancelled: false } next) continue;
            lock (_gate)
            {
                if (!_isOver) Enqueue(next);
            }
        }
    }

    /// <summary>Sleeps until an item is due. Returns null after shutdown, once the queue is empty.</summary>
    private ScheduledItem? Next()
    {
        lock (_gate)
        {
            while (true)
            {
                if (!_waiting.TryPeek(out var first, out _))
                {
                    if (_isOver) return null;
                    _wakesAt = TimeSpan.MaxValue;
                    Monitor.Wait(_gate);
                }
                else if (_isOver || first.IsCancelled
                    || TickAfter(first.Due) - MonotonicClock is var wait && wait <= TimeSpan.Zero)
                {
                    _wakesAt = TimeSpan.Zero;
                    _waiting.Dequeue();
                    if (!first.IsCancelled) return first;
                }
                else
                {
                    _wakesAt = TickAfter(first.Due);
                    // Round up to whole milliseconds, and cap the wait at the largest allowed value.
                    Monitor.Wait(_gate, (int)Math.Min(Math.Ceiling(wait.TotalMilliseconds), int.MaxValue));
                }
            }
        }
    }

    /// <summary>Runs an item. Returns false if it failed; it is then not repeated, and other items are unaffected.</summary>
    private bool Do(ScheduledItem appointment)
    {
        try
        {
            appointment.Action.Run();
            return true;
        }
        catch (SchedulerException) when (Volatile.Read(ref _isOver))
        {
            return false; // it tried to schedule another item during shutdown
        }
        catch (Exception problem)
        {
            Log.Error(problem, "A scheduled action failed and will not run again");
            return false;
        }
    }

    private sealed class Telling(ICanTell receiver, object message, IActorRef sender) : IRunnable
    {
        public void Run() => receiver.Tell(message, sender);

        public void Execute() => Run();
    }
}
