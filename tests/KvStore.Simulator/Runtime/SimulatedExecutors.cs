using Akka.Configuration;
using Akka.Dispatch;
using KvStore.Node.Settings;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Runtime;

/// <summary>The executor of every dispatcher: each run of a mailbox is a step of the process.</summary>
internal sealed class SimulatedExecutors(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id) => new Executor(id, ((SimulatedScheduler)Prerequisites.Scheduler).Process);

    private sealed class Executor(string id, SimulatedProcess process) : ExecutorService(id)
    {
        public override void Execute(IRunnable run)
        {
            // A step allocates, unlike an item of the event loop, so it is not charged to the sender.
            using var unmetered = Unmetered.Begin();
            var reads = Id is StorageSettings.ReaderDispatcher or StorageSettings.QueryDispatcher
                or StorageSettings.ScanDispatcher or StorageSettings.ImageDispatcher;
            if (reads && process.Machine.ReadDelay > TimeSpan.Zero) process.After(process.Machine.ReadDelay, run.Run);
            else if (run is Mailbox { MessageQueue: SimulatedQueue queue }) process.Soon(queue.Path, queue.DrawNext(), run.Run);
            else process.Soon(Id, drawn: 0, run.Run);
        }

        public override void Shutdown()
        {
            // There is no thread to stop.
        }
    }
}
