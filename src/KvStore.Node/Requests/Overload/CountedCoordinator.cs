using Akka.Actor;

namespace KvStore.Node.Overload;

/// <summary>The coordinator's address for single requests, which count as load until their replies. Thread-safe.</summary>
internal sealed class CountedCoordinator(IActorRef coordinator, AdmissionGate gate) : MinimalActorRef
{
    public override ActorPath Path => coordinator.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)coordinator).Provider;

    protected override void TellInternal(object message, IActorRef? sender)
    {
        gate.OnQueued();
        coordinator.Tell(message, new ReplyAddress(gate, sender ?? Provider.DeadLetters, gate.OnSent(1)));
    }

    private sealed class ReplyAddress(AdmissionGate gate, IActorRef client, TimeSpan sentAt) : MinimalActorRef
    {
        private bool _isAnswered;

        public override ActorPath Path => client.Path;

        public override IActorRefProvider Provider => ((IInternalActorRef)client).Provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            if (!Interlocked.Exchange(ref _isAnswered, true)) gate.OnEnded([sentAt]);
            client.Tell(message, sender);
        }
    }
}
