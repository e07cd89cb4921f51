using KvStore.Node.Actors;
using KvStore.Node.Addresses;

namespace KvStore.Node.Coordination;

/// <summary>
/// A batch of reads, writes or commands, or a single read, which runs in an <see cref="AggregateActor"/>. Once it has been added,
/// only the aggregate calls its methods.
/// </summary>
internal abstract class QuorumRequest
{
    /// <summary>The address to which its replies and timeouts are sent. Set when it is added to an aggregate.</summary>
    public HostedAddress Self { get; set; } = null!;

    /// <summary>The aggregate's outgoing messages, which it sends after each pass. Set before <see cref="OnStart"/>.</summary>
    public MessageBatcher Outbox { get; set; } = null!;

    /// <summary>Whether it needs no more messages. The aggregate then calls <see cref="OnEnded"/>.</summary>
    public bool IsFinished { get; protected set; }

    public abstract void OnStart();

    public abstract void OnMessage(object message);

    /// <summary>
    /// Cancels its timeouts and releases what it holds. Called once: when it has finished or thrown, or when the aggregate stops.
    /// It may not have started.
    /// </summary>
    public abstract void OnEnded();
}
