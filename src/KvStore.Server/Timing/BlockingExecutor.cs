using Akka.Configuration;
using Akka.Dispatch;

namespace KvStore.Server.Timing;

/// <summary>
/// Runs actors that block, on dedicated threads that sleep as soon as they are idle. Akka.NET's fork-join executor spins first,
/// which costs more than a read from the page cache. Thread-safe.
/// </summary>
internal sealed class BlockingExecutor : ExecutorService
{
    private readonly Queue<IRunnable> _ready = new();
    private bool _isShutDown;

    public BlockingExecutor(string id, int threads) : base(id)
    {
        for (var i = 0; i < threads; i++) new Thread(Work) { IsBackground = true, Name = "kv-reader" }.UnsafeStart();
    }

    /// <summary>The value of a dispatcher's <c>executor</c> setting that selects it.</summary>
    public static string Setting { get; } = $"{typeof(Configurator).FullName}, {typeof(Configurator).Assembly.GetName().Name}";

    public override void Execute(IRunnable run)
    {
        lock (_ready)
        {
            // The dispatcher then retries with a new executor.
            if (_isShutDown) throw new RejectedExecutionException($"The executor {Id} has been shut down.");
            _ready.Enqueue(run);
            Monitor.Pulse(_ready);
        }
    }

    /// <summary>Ends the threads once the queued work has run.</summary>
    public override void Shutdown()
    {
        lock (_ready)
        {
            _isShutDown = true;
            Monitor.PulseAll(_ready);
        }
    }

    private void Work()
    {
        while (Take() is { } run) run.Run();
    }

    private IRunnable? Take()
    {
        lock (_ready)
        {
            while (!_isShutDown && _ready.Count == 0) Monitor.Wait(_ready);
            return _ready.TryDequeue(out var run) ? run : null;
        }
    }

    /// <summary>Created by Akka.NET. It reads the number of threads from the settings of the fork-join executor.</summary>
    internal sealed class Configurator(Config config, IDispatcherPrerequisites prerequisites)
        : ExecutorServiceConfigurator(config, prerequisites)
    {
        public override ExecutorService Produce(string id) => new BlockingExecutor(
            id, Math.Max(1, Config.GetInt("fork-join-executor.parallelism-max")));
    }
}
