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
    private readonly bool _yields;
    private bool _isShutDown;

    /// <param name="yields">Whether the threads have a <see cref="BackgroundPriority"/>.</param>
    public BlockingExecutor(string id, int threads, bool yields) : base(id)
    {
        _yields = yields;
        var name = yields ? "kv-background" : "kv-reader";
        for (var i = 0; i < threads; i++) new Thread(Work) { IsBackground = true, Name = name }.UnsafeStart();
    }

    /// <summary>The value of a dispatcher's <c>executor</c> setting that selects it.</summary>
    public static string Setting { get; } = SettingOf(typeof(Configurator));

    /// <summary>The same, with a <see cref="BackgroundPriority"/>.</summary>
    public static string YieldingSetting { get; } = SettingOf(typeof(YieldingConfigurator));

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

    private static string SettingOf(Type configurator) => $"{configurator.FullName}, {configurator.Assembly.GetName().Name}";

    /// <summary>Reads the number of threads from the settings of the fork-join executor.</summary>
    private static int ThreadsIn(Config config) => Math.Max(1, config.GetInt("fork-join-executor.parallelism-max"));

    private void Work()
    {
        if (_yields) BackgroundPriority.Lower(BackgroundPriority.OfScans);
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

    /// <summary>Created by Akka.NET.</summary>
    internal sealed class Configurator(Config config, IDispatcherPrerequisites prerequisites)
        : ExecutorServiceConfigurator(config, prerequisites)
    {
        public override ExecutorService Produce(string id) => new BlockingExecutor(id, ThreadsIn(Config), yields: false);
    }

    /// <summary>Created by Akka.NET.</summary>
    internal sealed class YieldingConfigurator(Config config, IDispatcherPrerequisites prerequisites)
        : ExecutorServiceConfigurator(config, prerequisites)
    {
        public override ExecutorService Produce(string id) => new BlockingExecutor(id, ThreadsIn(Config), yields: true);
    }
}
