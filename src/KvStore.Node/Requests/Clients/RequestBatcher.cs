using Akka.Actor;
using KvStore.Node.Actors;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>
/// The coordinator's address for callers that send one request at a time. It collects requests until the work that is already
/// queued has run, and then sends one message to each coordinator. Requests keep their order. Thread-safe.
/// </summary>
internal sealed class RequestBatcher(IActorRef coordinator, IWorkQueue queue) : MinimalActorRef, IThreadPoolWorkItem
{
    private readonly Lock _lock = new();
    private readonly MessageBatcher _batcher = new();
    private int _count;

    public override ActorPath Path => coordinator.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)coordinator).Provider;

    /// <summary>The queue on which the callers run.</summary>
    public IWorkQueue Queue => queue;

    public static RequestBatcher For(ActorSystem system, IActorRef coordinator) =>
        new(coordinator, PortFailures.Get(system).Queue);

    void IThreadPoolWorkItem.Execute()
    {
        StageMeter.Enter(Stage.Port);
        lock (_lock) Flush();
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        bool isFirst;
        lock (_lock)
        {
            _batcher.Tell(coordinator, message, sender);
            isFirst = ++_count == 1;
            if (_count == BatchProtocol.MaxEntries) Flush();
        }
        if (isFirst) queue.Post(this);
    }

    private void Flush()
    {
        _count = 0;
        _batcher.Flush();
    }
}
