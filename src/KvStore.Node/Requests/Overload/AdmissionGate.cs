using Akka.Actor;
using KvStore.Core.Health;
using KvStore.Core.Overload;
using KvStore.Node.Calls;
using KvStore.Node.Settings;
using KvStore.Transport.Loop;

namespace KvStore.Node.Overload;

/// <summary>
/// Admits the work of all of a node's ports, by the number of requests and by the bytes of the large ones. A port asks before it
/// starts a client's request, and keeps what it is given in a <see cref="PortTicket"/>. A request counts as load only while it is
/// in flight at the coordinator, so a command that is blocked, or whose reply is unread, holds nothing. Thread-safe.
/// <para>Invariants: (1) below the limit, asking takes no lock and no timer runs; (2) a waiter resumes on its work queue, never
/// under the lock.</para>
/// </summary>
/// <param name="time">The node's clock and timers.</param>
/// <param name="timeout">The request timeout.</param>
/// <param name="ceiling">The highest limit.</param>
internal sealed class AdmissionGate(IScheduler time, TimeSpan timeout, int ceiling)
{
    public const string Refusal = "This node is overloaded. Nothing was changed. Try again later, or send fewer requests.";

    /// <summary>The slots for a request that has not been parsed, and may be a batch.</summary>
    private const int UnknownCost = 16;

    private readonly Lock _lock = new();
    private readonly AdmissionLimit _limit = new(timeout, ceiling);
    private readonly TurnQueue<Turn> _queue = new();
    private readonly List<(Turn Waiter, int Slots)> _due = [];
    private readonly ByteQueue<Waiter<AdmittedBytes?>> _large = new(timeout);
    private readonly List<(Waiter<AdmittedBytes?> Waiter, AdmittedBytes? Bytes)> _dueLarge = [];
    private int _unsent, _room = AdmissionLimit.Initial;
    private bool _isTicking;

    public TimeSpan Now => time.MonotonicClock;

    /// <summary>The longest wait of a Redis command.</summary>
    public TimeSpan LongWait => timeout;

    /// <summary>The longest wait of a request whose client backs off when it is refused.</summary>
    public TimeSpan ShortWait => timeout / 5;

    public int Limit => _limit.Limit;

    public int Load => _limit.Load + Volatile.Read(ref _unsent);

    public int Waiting => _queue.Count;

    /// <summary>Whether large requests wait for their bytes.</summary>
    public bool HasLargeWaiting => _large.Count > 0;

    /// <summary>Whether there is room, and nobody waits for it.</summary>
    public bool IsOpen => Volatile.Read(ref _unsent) < Volatile.Read(ref _room);

    /// <summary>Whether the load is so far above the limit that nothing may start without a new turn.</summary>
    public bool IsOverrun => Load >= (2 * Limit) + AdmissionLimit.Initial;

    /// <summary>The ceiling leaves room below the limits at which links and coordinators refuse requests.</summary>
    public static AdmissionGate For(NodeSettings settings, IScheduler time) =>
        new(time, settings.Timeouts.Request, Math.Min(settings.Links.MaxAsks / 2, settings.Limits.RequestsInFlight / 4));

    public static void CountRefusal() => RequestCounters.OnRefused("busy");

    /// <summary>Returns whether a single request may start now, if necessary ahead of those that wait.</summary>
    public bool TryAdmitSingle()
    {
        if (IsOpen) return true;
        lock (_lock) return !IsOverrun && _queue.TryOvertake();
    }

    /// <summary>Admits an HTTP or DynamoDB request. Returns false if it must be refused.</summary>
    public async ValueTask<bool> Admit(IWorkQueue? queue = null)
    {
        queue ??= ThreadPoolQueue.Instance;
        if (TryAdmitSingle() || await Wait(UnknownCost, UnknownCost, ShortWait, queue) > 0) return true;
        CountRefusal();
        return false;
    }

    /// <summary>Waits for a turn. Returns the number of requests to start at once, or 0 if no turn came in time.</summary>
    public Task<int> Wait(int least, int most, TimeSpan within, IWorkQueue queue)
    {
        var turn = new Turn(this, queue);
        lock (_lock)
        {
            var now = Now;
            _queue.Add(turn, least, most, now + within);
            Serve(now);
            ScheduleTick();
        }
        return turn.Task;
    }

    /// <summary>Returns null if a large request would have to wait.</summary>
    public AdmittedBytes? TryTakeBytes(long bytes)
    {
        lock (_lock) return _large.TryAdmit(bytes, Now);
    }

    /// <summary>Waits until a large request may start. Returns null if the deadline passes first.</summary>
    public ValueTask<AdmittedBytes?> WaitForBytes(long bytes, TimeSpan deadline, IWorkQueue queue)
    {
        lock (_lock)
        {
            var admitted = _large.TryAdmit(bytes, Now);
            if (admitted is not null) return new(admitted);
            var waiter = new Waiter<AdmittedBytes?>(queue);
            _large.Add(waiter, bytes, deadline);
            ScheduleTick();
            return new(waiter.Task);
        }
    }

    public void ReleaseBytes(AdmittedBytes bytes, bool isServed)
    {
        lock (_lock)
        {
            _large.OnEnded(bytes, isServed, Now, _dueLarge);
            ResumeLarge();
        }
    }

    /// <summary>Counts a request that a later <see cref="OnSent"/> will include.</summary>
    public void OnQueued() => Interlocked.Increment(ref _unsent);

    /// <summary>Reports that queued requests are in flight. Returns the time to pass to <see cref="OnEnded"/> for each.</summary>
    public TimeSpan OnSent(int count)
    {
        lock (_lock)
        {
            var now = Now;
            _limit.OnSent(count, now);
            Interlocked.Add(ref _unsent, -count);
            Serve(now);
            return now;
        }
    }

    public void OnEnded(ReadOnlySpan<TimeSpan> sentAt)
    {
        lock (_lock)
        {
            var now = Now;
            _limit.OnEnded(sentAt, now);
            Serve(now);
        }
    }

    /// <summary>Counts admitted requests that cannot start yet. Returns the time for <see cref="OnResumed"/>.</summary>
    public TimeSpan OnDelayed(int count)
    {
        Interlocked.Add(ref _unsent, count);
        return OnSent(count);
    }

    /// <summary>Reports that delayed requests have been queued, or will never be.</summary>
    public void OnResumed(int count, TimeSpan delayedAt)
    {
        lock (_lock)
        {
            _limit.OnWithdrawn(count, delayedAt);
            Serve(Now);
        }
    }

    public Pressure OnReplicas(ReplicaLag replicas)
    {
        lock (_lock)
        {
            var pressure = _limit.OnReplicas(replicas);
            Serve(Now);
            return pressure with { HasQueue = _queue.Count > 0 };
        }
    }

    private void Serve(TimeSpan now)
    {
        _queue.Serve(Load, Limit, _limit.Round, now, _due);
        Volatile.Write(ref _room, _queue.Count > 0 ? 0 : Limit - _limit.Load - _queue.Promised);
        if (_due.Count == 0) return;
        foreach (var (turn, slots) in _due) turn.Give(slots);
        _due.Clear();
    }

    private void ResumeLarge()
    {
        foreach (var (waiter, bytes) in _dueLarge) waiter.Give(bytes);
        _dueLarge.Clear();
    }

    private void ScheduleTick()
    {
        if (_isTicking || _queue.Count + _large.Count == 0) return;
        time.Advanced.ScheduleOnce(timeout / 100, OnTick);
        _isTicking = true;
    }

    private void OnTick()
    {
        lock (_lock)
        {
            var now = Now;
            _isTicking = false;
            _limit.Advance(now);
            _large.Expire(now, _dueLarge);
            ResumeLarge();
            _queue.Expire(now, _due);
            Serve(now);
            ScheduleTick();
        }
    }

    private void OnTurnTaken(int slots)
    {
        lock (_lock)
        {
            _queue.OnTurnTaken(slots);
            Serve(Now);
        }
    }

    private class Waiter<T>(IWorkQueue queue) : TaskCompletionSource<T>, IThreadPoolWorkItem
    {
        private T _given = default!;

        public void Give(T given)
        {
            _given = given;
            queue.Post(this);
        }

        void IThreadPoolWorkItem.Execute()
        {
            StageMeter.Enter(Stage.Port);
            SetResult(_given);
            OnGiven(_given);
        }

        protected virtual void OnGiven(T given)
        {
        }
    }

    /// <summary>The waiter continues inline, so its requests are counted before the turn's slots are free again.</summary>
    private sealed class Turn(AdmissionGate gate, IWorkQueue queue) : Waiter<int>(queue)
    {
        protected override void OnGiven(int given) => gate.OnTurnTaken(given);
    }
}
