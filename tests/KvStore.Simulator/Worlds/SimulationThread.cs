using System.Collections.Concurrent;

namespace KvStore.Simulator.Worlds;

/// <summary>
/// Runs simulations on one thread of the pool. During a run the pool is limited to that thread, so any other stops after its
/// current work item. Work that Akka.NET or the store queues to the pool (continuations of asks, journals and coordinated
/// shutdown) therefore runs on the simulation's thread, between two steps.
/// <para>Threading: one run at a time per process, always on the same thread, which blocks between runs. The caller blocks during
/// a run.</para>
/// </summary>
internal static class SimulationThread
{
    private static readonly TimeSpan MaxStall = TimeSpan.FromMinutes(5);
    private static readonly Lock OneRun = new();
    private static readonly BlockingCollection<Run> Runs = [];

    private static bool _hasStarted;
    private static volatile int _thread;

    public static bool IsCurrent => _thread == Environment.CurrentManagedThreadId;

    /// <summary>Runs steps until <paramref name="step"/> returns false or throws.</summary>
    public static void TakeSteps(Func<bool> step)
    {
        if (IsCurrent)
            throw new InvalidOperationException(
                "A simulation was begun on the thread of another: it would wait for itself. Run one after the other.");
        lock (OneRun)
        {
            if (!_hasStarted) Start();
            var run = new Run(step);
            Runs.Add(run);
            // All later runs would wait too, so a stall ends the process, with the test's stack.
            for (var steps = 0; Task.WaitAny([run.Ended.Task], MaxStall) < 0; steps = run.Steps)
                if (run.Steps == steps) Environment.FailFast($"The simulation is stuck in step {steps}.");
            run.Ended.Task.GetAwaiter().GetResult();
        }
    }

    /// <summary>The pool never gets the thread back, so it is allowed one more.</summary>
    private static void Start()
    {
        _hasStarted = true;
        ThreadPool.GetMinThreads(out var workers, out var ports);
        ThreadPool.SetMinThreads(Math.Max(workers, ThreadPool.ThreadCount) + 2, ports);
        ThreadPool.UnsafeQueueUserWorkItem(_ => Serve(), state: null);
    }

    private static void Serve()
    {
        _thread = Environment.CurrentManagedThreadId;
        var pool = new PoolQueue();
        foreach (var run in Runs.GetConsumingEnumerable())
        {
            try
            {
                RunAlone(run, pool);
                run.Ended.SetResult();
            }
            catch (Exception failure)
            {
                run.Ended.SetException(failure);
            }
        }
    }

    private static void RunAlone(Run run, PoolQueue pool)
    {
        ThreadPool.GetMinThreads(out var minWorkers, out var minPorts);
        ThreadPool.GetMaxThreads(out var maxWorkers, out var maxPorts);
        try
        {
            if (!ThreadPool.SetMinThreads(1, 1) || !ThreadPool.SetMaxThreads(1, 1))
                throw new InvalidOperationException("The thread pool cannot be limited to one thread.");
            do pool.Drain();
            while (run.TakeStep());
        }
        finally
        {
            pool.Drain();
            ThreadPool.SetMaxThreads(maxWorkers, maxPorts);
            ThreadPool.SetMinThreads(minWorkers, minPorts);
        }
    }

    private sealed class Run(Func<bool> step)
    {
        private volatile int _steps;

        public int Steps => _steps;

        public TaskCompletionSource Ended { get; } = new();

        /// <summary>Returns false when no step is left.</summary>
        public bool TakeStep()
        {
            _steps++;
            return step();
        }
    }
}
