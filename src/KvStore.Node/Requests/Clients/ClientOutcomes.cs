using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Node.Calls;
using KvStore.Wire;
using static KvStore.Wire.ClientProtocol;

namespace KvStore.Node.Clients;

/// <summary>The coordinator's address for a .NET client, which counts the outcome of each request. Thread-safe.</summary>
internal sealed class ClientOutcomes(IActorRef coordinator, PortRequests requests) : MinimalActorRef
{
    public override ActorPath Path => coordinator.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)coordinator).Provider;

    /// <summary>The only rows that a client may use are those of journals.</summary>
    public static RequestTally TallyOf(PortRequests requests, IWireMessage request) =>
        request is RunCommand { Kind: InvocationKind.Rows } ? requests.ClientJournals : requests.ClientKeys;

    /// <summary>Whether a reply reports a failure of the cluster, and not a result or a mistake of the client.</summary>
    public static bool IsFailure(object reply) => reply switch
    {
        GetDone get => get.Result != GetResult.Done,
        KeysListed listed => listed.Outcome.Result != GetResult.Done,
        PutDone { Result: RequestResult.NotDone } put =>
            put.Refusal is not (Refusal.TooManySiblings or Refusal.TooLarge or Refusal.ContextFromFuture or Refusal.WrongType),
        PutDone put => put.Result != RequestResult.Done,
        CommandDone { Result: RequestResult.NotDone } command =>
            command.Failure is not (CommandFailure.TooLarge or CommandFailure.OverBudget),
        CommandDone command => command.Result != RequestResult.Done,
        StrongKeyDone strong => strong.Outcome is RegisterOutcome.NotDone or RegisterOutcome.Unknown,
        BadRequest bad => bad.IsTemporary && bad.Reason != GuardedCoordinator.Revoked,
        Busy => true,
        _ => false,
    };

    protected override void TellInternal(object message, IActorRef? sender)
    {
        if (message is IClientRequest request)
            coordinator.Tell(request, new ReplyAddress(TallyOf(requests, request), sender ?? Provider.DeadLetters));
        else coordinator.Tell(message, sender);
    }

    private sealed class ReplyAddress(RequestTally tally, IActorRef client) : MinimalActorRef
    {
        private readonly RequestTally.Period _period = tally.Begin();
        private bool _isAnswered;

        public override ActorPath Path => client.Path;

        public override IActorRefProvider Provider => ((IInternalActorRef)client).Provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            var wasAnswered = Interlocked.Exchange(ref _isAnswered, true);
            var isDelivered = Deliver(message, sender);
            if (wasAnswered) return;
            var isInTime = _period.TryEnd();
            if (isInTime) tally.Count(!isDelivered || IsFailure(message));
        }

        private bool Deliver(object message, IActorRef sender)
        {
            if (client is ClientConnection connection) return connection.Deliver(message);
            client.Tell(message, sender);
            return true;
        }
    }
}
