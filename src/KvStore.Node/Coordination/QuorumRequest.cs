using Akka.Actor;

namespace KvStore.Node.Coordination;

/// <summary>
/// One quorum read, write or batch of commands, which runs in an <see cref="AggregateActor"/>. It is its own reply address: a
/// message that is sent to it reaches the aggregate with this object as the sender. Only the aggregate calls its methods.
/// </summary>
internal abstract class QuorumRequest : MinimalActorRef
{
    /// <summary>The actor that runs it. The coordinator sets it before the request starts.</summary>
    public IActorRef Aggregate { get; set; } = ActorRefs.Nobody;

    /// <summary>Its place among the aggregate's requests.</summary>
    public int Index { get; set; }

    /// <summary>Whether it needs no more messages. The aggregate then calls <see cref="OnEnded"/>.</summary>
    public bool IsFinished { get; protected set; }

    public override ActorPath Path => Aggregate.Path / $"request-{Index}";

    public override IActorRefProvider Provider => ((IInternalActorRef)Aggregate).Provider;

    public abstract void OnStart();

    public abstract void OnMessage(object message);

    /// <summary>
    /// Cancels its timeouts and releases what it holds. Called once: when it has finished or thrown, or when the aggregate stops.
    /// It may not have started.
    /// </summary>
    public abstract void OnEnded();

    protected sealed override void TellInternal(object message, IActorRef? sender) => Aggregate.Tell(message, this);
}
