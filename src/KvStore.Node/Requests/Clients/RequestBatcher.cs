using Akka.Actor;
using KvStore.Node.Actors;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>
/// Batches the requests of .NET clients, which make their own attempts. It collects requests until the work that is already
/// queued has run, and then sends one message to each coordinator. Requests keep their order. Thread-safe.
/// </summary>
internal sealed class RequestBatcher(IActorRef coordinator, IWorkQueue queue) : IThreadPoolWorkItem
{
    private readonly Lock _lock = new();
    private readonly MessageBatcher _batcher = new();
    private int _count;

    void IThreadPoolWorkItem.Execute()
    {
        StageMeter.Enter(Stage.Port);
        lock (_lock) Flush();
    }

    public void Send(IWireMessage request, IActorRef replyTo)
    {
        bool isFirst;
        lock (_lock)
        {
            _batcher.Tell(coordinator, request, replyTo);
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
