using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Server;

/// <summary>
/// A lightweight actor reference that receives the local coordinator's reply to one request. Akka.NET's Ask registers a path so
/// that remote systems can reply, which a reply within the process does not need. Thread-safe.
/// </summary>
internal sealed class PendingReply(IActorRef asked, RequestId request) : MinimalActorRef
{
    /// <summary>Continuations run asynchronously, so that the replying actor does not run the listener's code.</summary>
    private readonly TaskCompletionSource<IWireMessage> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public override ActorPath Path => asked.Path / $"ask-{request.Session}-{request.Sequence}";

    public override IActorRefProvider Provider => ((IInternalActorRef)asked).Provider;

    /// <summary>Sends the request. Fails with a <see cref="TimeoutException"/> if no reply arrives in time.</summary>
    public static Task<IWireMessage> To(
        object message, RequestId id, IActorRef asked, TimeSpan timeout, CancellationToken cancelled)
    {
        var reply = new PendingReply(asked, id);
        asked.Tell(message, reply);
        return reply._reply.Task.WaitAsync(timeout, cancelled);
    }

    /// <summary>Accepts the first reply and ignores later ones.</summary>
    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is IWireMessage reply) _reply.TrySetResult(reply);
    }
}
