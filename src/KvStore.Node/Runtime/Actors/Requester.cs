using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Node.Actors;

/// <summary>The recipient of a request's replies.</summary>
/// <param name="ReplyTo">The sender of the request or of its batch.</param>
/// <param name="Index">The request's index in its batch, or -1 if it came alone.</param>
internal readonly record struct Requester(IActorRef ReplyTo, int Index)
{
    public bool IsEntry => Index >= 0;

    /// <inheritdoc cref="ReplicaProtocol.ReadReplica.MaxBytes"/>
    public int MaxBytes { get; init; }

    public bool Accepts(long stateBytes) => MaxBytes == 0 || stateBytes <= MaxBytes;

    /// <summary>Returns the requester of a message. It is the inverse of <see cref="ToSender"/>.</summary>
    public static Requester Of(IActorRef sender) => sender is EntryRef entry ? entry.Entry : new Requester(sender, -1);

    /// <summary>Returns the sender with which the request travels once it has left its batch.</summary>
    public IActorRef ToSender(NodeId self) => IsEntry ? new EntryRef(this, self) : ReplyTo;

    private sealed class EntryRef(Requester entry, NodeId self) : MinimalActorRef
    {
        public Requester Entry => entry;

        public override ActorPath Path => entry.ReplyTo.Path / $"entry-{entry.Index}";

        public override IActorRefProvider Provider => ((IInternalActorRef)entry.ReplyTo).Provider;

        protected override void TellInternal(object message, IActorRef? sender) =>
            entry.ReplyTo.Tell(new BatchProtocol.EntryReplies(self, [new(entry.Index, message)]), ActorRefs.NoSender);
    }
}
