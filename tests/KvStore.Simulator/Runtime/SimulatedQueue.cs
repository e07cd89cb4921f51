using Akka.Actor;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Runtime;

/// <summary>
/// An actor's message queue, which traces each dequeued message. It is unbounded, and supports enqueueing at the front for actors
/// that stash.
/// </summary>
internal sealed class SimulatedQueue : IMessageQueue, IUnboundedDequeBasedMessageQueueSemantics, IMultipleConsumerSemantics
{
    private readonly LinkedList<Envelope> _messages = [];
    private readonly SimulatedProcess _process;
    private ulong _draws;

    internal SimulatedQueue(string path, SimulatedProcess process)
    {
        Path = path;
        _process = process;
        _draws = process.Identify(path);
    }

    /// <summary>The path of the actor.</summary>
    public string Path { get; }

    public bool HasMessages => _messages.Count > 0;

    public int Count => _messages.Count;

    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        // A real mailbox reuses its memory.
        using var unmetered = Unmetered.Begin();
        _messages.AddLast(envelope);
    }

    public void EnqueueFirst(Envelope envelope) => _messages.AddFirst(envelope);

    public bool TryDequeue(out Envelope envelope)
    {
        envelope = default;
        if (_messages.First is not { } first) return false;
        envelope = first.Value;
        _messages.RemoveFirst();
        _process.OnHandling(Path, envelope.Message);
        return true;
    }

    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        while (TryDequeue(out var envelope)) deadletters.Enqueue(owner, envelope);
    }

    /// <summary>
    /// Returns the random number for the actor's next mailbox run. It depends only on the actor and its run count, so the
    /// iteration order of hash tables in .NET and Akka.NET, which differs between processes, does not affect scheduling.
    /// </summary>
    internal ulong DrawNext() => SimulationRandom.SplitMix(ref _draws);
}
