using Akka.Actor;

namespace KvStore.Node.Links;

/// <summary>
/// The local end of a link's direct connection. Messages told to it reach the remote link in order or not at all. Incoming
/// messages reach the local link as <see cref="ConnectionMessage"/>, with this ref as the sender. Owned by the link.
/// <para>Invariant: a message has been copied when Tell returns, so the link may reuse its bytes.</para>
/// </summary>
internal abstract class PeerConnection(IActorRef link) : MinimalActorRef
{
    private static long _lastId;

    /// <summary>
    /// A unique path. Refs with the same path are equal, so the close of one connection would be mistaken for that of another.
    /// </summary>
    public override ActorPath Path { get; } = link.Path / $"line-{Interlocked.Increment(ref _lastId)}";

    public override IActorRefProvider Provider => ((IInternalActorRef)link).Provider;

    /// <summary>Flushes pending messages and closes the connection.</summary>
    public abstract void End();

    /// <summary>Closes the connection immediately. The link still receives <see cref="ConnectionEvent.Lost"/>.</summary>
    public abstract void Cut();
}
