using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Akka.Actor;

namespace KvStore.Transport.Loop;

/// <summary>
/// Runs a node's actors and its socket I/O on the same threads, so that a request passes from the socket to the actors and back
/// without waking another thread. An iteration polls the sockets, runs the ready work, and then runs the deferred work, which
/// sends the output. The more requests arrive during an iteration, the larger the batches of the next one.
/// <para>A thread needs one of a fixed number of slots to take work. A further slot is used only while there is a backlog. A
/// watchdog passes the slot of a thread that stays in one item to another thread, so a long script or a blocked system call
/// delays other work only briefly. Go's scheduler treats system calls in the same way.</para>
/// <para>Thread-safe. Linux only.</para>
/// <para>Invariants: (1) at least one thread holds a slot until the loop is disposed; (2) at most one thread polls; (3) work is
/// never left in a queue while all slot holders sleep; (4) an iteration starts no item after <see cref="IterationLimit"/>,
/// so ready work cannot starve polling or deferred work.</para>
/// </summary>
internal sealed class EventLoop : IWorkQueue, IDisposable
{
    /// <summary>The limit on threads, including those that are blocked in an item.</summary>
    private const int MaxThreads = 256;

    /// <summary>The number of items between two checks of the watchdog from which the loop counts as busy.</summary>
    private const int BusyItems = 200;

    /// <summary>How often an iteration looks for more input before its deferred work.</summary>
    private const int MaxLatePolls = 4;

    /// <summary>A thread loses its slot if the watchdog finds it in the same item twice.</summary>
    private static readonly TimeSpan WatchWhenBusy = TimeSpan.FromMilliseconds(10), WatchWhenIdle = TimeSpan.FromMilliseconds(50);

    /// <summary>4 ms, in ticks of the <see cref="Stopwatch"/>.</summary>
    private static readonly long IterationLimit = Stopwatch.Frequency / 250;

    /// <summary>The length of an iteration from which a second thread saves more time than waking it costs: 250 µs.</summary>
    private static readonly long BacklogAfter = Stopwatch.Frequency / 4000;

    [ThreadStatic]
    private static (EventLoop Loop, Worker Worker)? _current;

    private readonly ConcurrentQueue<IThreadPoolWorkItem> _ready = new();
    private readonly ConcurrentQueue<IThreadPoolWorkItem> _deferred = new();
    private readonly object _gate = new();
    private readonly List<Worker> _workers = [];
    private readonly Stack<Worker> _parked = new();
    private readonly int _slots;
    private int _taken;
    private bool _isPolling;
    private bool _isDisposed;

    /// <summary>Whether all slot holders may be asleep, so that new work must interrupt the poll.</summary>
    private bool _needsWake;

    /// <param name="threads">The number of threads that run work at the same time, unless one is blocked.</param>
    public EventLoop(int threads)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(threads, 1);
        _slots = threads;
        lock (_gate) TryGrantSlot();
        new Thread(Watch) { IsBackground = true, Name = "kv-watchdog" }.UnsafeStart();
    }

    public static bool IsSupported => Poller.IsSupported;

    /// <summary>The number of threads that run work at the same time.</summary>
    public int Threads => _slots;

    /// <summary>Is given an item that has thrown, and the loop goes on. If null, the exception ends the process.</summary>
    public Action<IThreadPoolWorkItem, Exception>? OnFailure { get; set; }

    internal Poller Poller { get; } = new();

    private bool HasWork => !_ready.IsEmpty || !_deferred.IsEmpty;

    /// <summary>Returns the loop of an actor system, or null if the system runs on Akka.NET's own executors.</summary>
    public static EventLoop? Of(ActorSystem system) => EventLoopSetup.LoopIn(system.Settings);

    /// <summary>
    /// Announces that the calling item is about to block, so that other work need not wait for the watchdog. It does nothing on a
    /// thread of no loop.
    /// </summary>
    public static void BeforeBlocking()
    {
        if (_current is not var (loop, worker)) return;
        lock (loop._gate) loop.Replace(worker);
    }

    public void Post(IThreadPoolWorkItem work)
    {
        _ready.Enqueue(work);
        WakeIfAsleep();
    }

    /// <summary>Queues an item that runs when no other work is ready.</summary>
    public void Defer(IThreadPoolWorkItem work)
    {
        _deferred.Enqueue(work);
        WakeIfAsleep();
    }

    /// <summary>Ends the threads once they have finished their iterations. Work that is queued later does not run.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            Monitor.Pulse(_gate);
            while (_parked.TryPop(out var worker)) worker.Granted.Release();
        }
        Poller.Dispose();
    }

    /// <summary>Enqueuing is a full fence, so either this sees the flag or the thread that sets it sees the work.</summary>
    private void WakeIfAsleep()
    {
        if (Volatile.Read(ref _needsWake) && Interlocked.Exchange(ref _needsWake, false)) Poller.Interrupt();
    }

    private void Work(Worker worker)
    {
        _current = (this, worker);
        worker.Granted.Wait();
        while (!Volatile.Read(ref _isDisposed))
        {
            RunIteration(worker);
            if (!PollOrContinue(worker)) worker.Granted.Wait();
        }
    }

    /// <summary>Not inlined, so that the stack of a sleeping thread does not keep the last item alive.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void RunIteration(Worker worker)
    {
        var began = Stopwatch.GetTimestamp();
        var shareAt = BacklogAfter;
        var polls = MaxLatePolls;
        while (worker.HasSlot && NextItem(ref polls) is { } work)
        {
            StageMeter.Enter(Stage.Other);
            worker.Steps++;
            Execute(work);
            worker.Steps++;
            var elapsed = Stopwatch.GetTimestamp() - began;
            if (_slots > 1 && elapsed > shareAt && !_ready.IsEmpty)
            {
                ShareBacklog();
                shareAt = elapsed + BacklogAfter;
            }
            if (elapsed < IterationLimit) continue;

            // This thread may have lost its slot. The holder can find both queues empty while an item is between them, and sleep.
            while (_deferred.TryDequeue(out var overdue)) Post(overdue);
            return;
        }
    }

    private void Execute(IThreadPoolWorkItem work)
    {
        try
        {
            work.Execute();
        }
        catch (Exception failure) when (OnFailure is { } handle)
        {
            handle(work, failure);
        }
    }

    /// <summary>Input that arrived during the iteration precedes the deferred work, so that it shares the same batches.</summary>
    private IThreadPoolWorkItem? NextItem(ref int polls)
    {
        if (_ready.TryDequeue(out var work)) return work;
        if (polls > 0 && !_deferred.IsEmpty)
        {
            PollWithoutWaiting();
            polls = _ready.TryDequeue(out work) ? polls - 1 : 0;
        }
        return work is not null || _deferred.TryDequeue(out work) ? work : null;
    }

    private void PollWithoutWaiting()
    {
        lock (_gate)
        {
            if (_isPolling) return;
            _isPolling = true;
        }
        StageMeter.Enter(Stage.Loop);
        Poller.Dispatch(Poller.Wait(mayBlock: false));
        Volatile.Write(ref _isPolling, false);
    }

    /// <summary>Polls the sockets, unless another thread does. Returns false if the thread has no slot, and must park.</summary>
    private bool PollOrContinue(Worker worker)
    {
        bool mayBlock;
        lock (_gate)
        {
            if (_isDisposed) return true;
            if (worker.HasSlot && _isPolling)
            {
                ReleaseSpareSlot(worker);
                if (worker.HasSlot) return true;
            }
            if (!worker.HasSlot)
            {
                _parked.Push(worker);
                return false;
            }
            _isPolling = true;
            Interlocked.Exchange(ref _needsWake, _taken == 1);
            mayBlock = !HasWork;
        }
        StageMeter.Enter(Stage.Loop);
        var events = Poller.Wait(mayBlock);
        Volatile.Write(ref _needsWake, false);
        Poller.Dispatch(events);
        Volatile.Write(ref _isPolling, false);
        return true;
    }

    /// <summary>Releases a slot while another thread polls, unless there is work. REQUIRES: the gate is held.</summary>
    private void ReleaseSpareSlot(Worker worker)
    {
        // The watchdog has taken the slot of the polling thread just as its item ended. That thread parks after its poll, so
        // without this slot no thread would ever poll again.
        if (_taken == 1) return;
        if (_taken == 2) Interlocked.Exchange(ref _needsWake, true);
        if (HasWork) return;
        worker.HasSlot = false;
        _taken--;
    }

    private void ShareBacklog()
    {
        if (Volatile.Read(ref _isPolling)) Poller.Interrupt();
        else if (Volatile.Read(ref _taken) < _slots)
        {
            lock (_gate)
            {
                if (_taken < _slots) TryGrantSlot();
            }
        }
    }

    /// <summary>Gives a slot to the thread that parked last, or to a new one. REQUIRES: the gate is held.</summary>
    private bool TryGrantSlot()
    {
        if (_isDisposed || !(_parked.TryPop(out var worker) || TryStartThread(out worker))) return false;
        _taken++;
        worker.HasSlot = true;
        worker.Granted.Release();
        return true;
    }

    private bool TryStartThread(out Worker worker)
    {
        var started = worker = new Worker();
        if (_workers.Count == MaxThreads) return false;
        try
        {
            new Thread(() => Work(started)) { IsBackground = true, Name = "kv-loop" }.UnsafeStart();
        }
        catch (OutOfMemoryException) when (_workers.Count > 0)
        {
            // The runtime reports the process's limit on threads in this way.
            return false;
        }
        _workers.Add(worker);
        return true;
    }

    private void Watch()
    {
        lock (_gate)
        {
            while (!_isDisposed) Monitor.Wait(_gate, ReplaceStalled() ? WatchWhenBusy : WatchWhenIdle);
        }
    }

    /// <summary>Replaces the threads that are in the same item as at the last call. Returns whether the loop is busy.</summary>
    private bool ReplaceStalled()
    {
        var isBusy = false;
        for (var i = _workers.Count - 1; i >= 0; i--)
        {
            var worker = _workers[i];
            var steps = worker.Steps;
            var before = worker.StepsSeen;
            var isInItem = worker.HasSlot && steps % 2 == 1;
            worker.StepsSeen = steps;
            isBusy = isBusy || isInItem || (steps - before) / 2 >= BusyItems;
            if (isInItem && steps == before) Replace(worker);
        }
        return isBusy;
    }

    /// <summary>Passes a thread's slot to another thread, if there is one. REQUIRES: the gate is held.</summary>
    private void Replace(Worker worker)
    {
        if (!worker.HasSlot || !TryGrantSlot()) return;
        worker.HasSlot = false;
        _taken--;
    }

    private sealed class Worker
    {
        /// <summary>Changed only under the gate.</summary>
        public volatile bool HasSlot;

        /// <summary>Incremented before and after each item, so it is odd while one runs.</summary>
        public volatile uint Steps;

        public uint StepsSeen { get; set; }

        public SemaphoreSlim Granted { get; } = new(0);
    }
}
