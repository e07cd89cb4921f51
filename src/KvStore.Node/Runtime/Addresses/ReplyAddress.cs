using Akka.Actor;

namespace KvStore.Node.Addresses;

/// <summary>
/// The sender of a request whose reply goes to an object instead of an actor. Unlike an ask, it needs no task, timer or
/// registered path. It cannot be watched or asked, and never leaves this node. Immutable and thread-safe.
/// <para>All have one path, and so are equal: do not use one as a key.</para>
/// </summary>
internal sealed class ReplyAddress(IReplyHandler handler) : MinimalActorRef
{
    private static readonly ActorPath SharedPath = new RootActorPath(Address.AllSystems) / "kv-reply";

    public override ActorPath Path => SharedPath;

    public override IActorRefProvider Provider => throw new NotSupportedException("A reply address cannot be asked.");

    protected override void TellInternal(object message, IActorRef? sender) => handler.OnReply(message);
}

/// <summary>Receives the messages of a <see cref="ReplyAddress"/>.</summary>
internal interface IReplyHandler
{
    /// <summary>Runs inside the actor that replies, so it must be thread-safe, and must neither block nor throw.</summary>
    void OnReply(object reply);
}
