using Akka.Actor;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.RingOwner;
using KvStore.Wire;

namespace KvStore.Node.Coordinator;

/// <summary>
/// Handles a client's request to change a bucket: has this node's ring owner propose the change, and sends the outcome to the
/// client. A child of the coordinator that lives for one request.
/// </summary>
internal sealed class BucketChangeActor : ReceiveActor
{
    /// <summary>Longer than the ring owner waits for a majority, and then for the other nodes to apply the change.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    public BucketChangeActor(IActorRef ringOwner, ClientProtocol.ChangeBucket request, IActorRef client)
    {
        Receive<RingCommands.Answered>(answer =>
        {
            client.Tell(
                new ClientProtocol.BucketChanged(request.Request, OutcomeOf(answer.Outcome), answer.Message, answer.Epoch));
            Context.Stop(Self);
        });
        Receive<ReceiveTimeout>(_ => Context.Stop(Self)); // the client times out and reports an unknown outcome
        SetReceiveTimeout(Timeout);
        ringOwner.Tell(new RingCommands.ChangeBucket(request.Change));
    }

    public static Props Props(IActorRef ringOwner, ClientProtocol.ChangeBucket request, IActorRef client) =>
        LocalProps.Of(() => new BucketChangeActor(ringOwner, request, client));

    protected override void PostStop() => Context.Parent.Tell(RequestEnded.Instance);

    private static ClientProtocol.BucketOutcome OutcomeOf(RingCommands.Outcome outcome) => outcome switch
    {
        RingCommands.Outcome.Done => ClientProtocol.BucketOutcome.Done,
        RingCommands.Outcome.Refused => ClientProtocol.BucketOutcome.Refused,
        _ => ClientProtocol.BucketOutcome.Unknown,
    };
}
