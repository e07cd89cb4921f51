using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Dispatch;

namespace KvStore.Transport.Loop;

/// <summary>Gives an actor system its <see cref="EventLoop"/>. Dispose of the loop after the system has ended.</summary>
internal sealed class EventLoopSetup(EventLoop loop) : Setup
{
    /// <summary>The value of a dispatcher's <c>executor</c> setting that runs its actors on the loop.</summary>
    public static string Executor { get; } = $"{typeof(Configurator).FullName}, {typeof(Configurator).Assembly.GetName().Name}";

    private EventLoop Loop => loop;

    public static EventLoop? LoopIn(Akka.Actor.Settings settings) =>
        settings.Setup.Get<EventLoopSetup>() is { HasValue: true } setup ? setup.Value.Loop : null;

    /// <summary>Created by Akka.NET. A system without this setup gets the thread pool.</summary>
    internal sealed class Configurator(Config config, IDispatcherPrerequisites prerequisites)
        : ExecutorServiceConfigurator(config, prerequisites)
    {
        public override ExecutorService Produce(string id) =>
            new QueueExecutor(id, (IWorkQueue?)LoopIn(Prerequisites.Settings) ?? ThreadPoolQueue.Instance);
    }

    private sealed class QueueExecutor(string id, IWorkQueue queue) : ExecutorService(id)
    {
        public override void Execute(IRunnable run) => queue.Post(run);

        public override void Shutdown()
        {
            // Other dispatchers share the queue.
        }
    }
}
