using Akka.Actor;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Node.Clocks;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Coordinates one plain read, including read repair. It runs in a child of the coordinator that lives for one request. An
/// exception stops that actor, and the client's request then times out.
/// </summary>
internal sealed class QuorumRead(
    RequestContext context, PreferenceList plan, Quorum quorum, ClientProtocol.Get get, IActorRef client)
    : ReadDriver(context, plan, get.Key, get.Budget)
{
    private ActorSystem _system = null!;
    private TimeSpan _began;

    public static Props Props(
        RequestContext context, PreferenceList plan, Quorum quorum, ClientProtocol.Get get, IActorRef client) =>
        Akka.Actor.Props.CreateBy(new RequestProducer<ReadActor>(new QuorumRead(context, plan, quorum, get, client).NewActor));

    protected override void OnOutcome(GetOutcome outcome)
    {
        RequestCounters.OnRead(outcome, _system.Scheduler.MonotonicClock - _began);
        client.Tell(ReplyOf(outcome), Self);
    }

    private ReadActor NewActor() => new(this);

    private void Start(ActorSystem system, IActorRef self)
    {
        (_system, _began) = (system, system.Scheduler.MonotonicClock);
        StartRead(self, quorum, initialFanout: quorum.R, get.Monotonic);
    }

    private IWireMessage ReplyOf(GetOutcome outcome)
    {
        var state = get.KnowsObjects ? outcome.State : ObjectView.PlainAt(outcome.State, NodeClock.Get(_system).Now);
        if (state is null && outcome.Result == GetResult.Done)
            return ClientProtocol.BadRequest.WrongType(get.Request, ObjectView.HeadOf(outcome.State)?.Type);
        return new ClientProtocol.GetDone(get.Request, outcome.Result, state ?? SiblingSet.Empty, outcome.Tally)
        {
            Context = get.WantsContext ? Node.Contexts.Seal(get.Key, CausalContext.Of(outcome.State)) : default,
        };
    }

    private sealed class ReadActor(QuorumRead read) : UntypedActor
    {
        protected override void PreStart()
        {
            read.Start(Context.System, Self);
            if (read.IsFinished) Context.Stop(Self);
        }

        protected override void OnReceive(object message)
        {
            if (!read.OnMessage(message)) Unhandled(message);
            else if (read.IsFinished) Context.Stop(Self);
        }

        protected override void PostStop()
        {
            read.Stop();
            Context.Parent.Tell(CoordinatorActor.RequestEnded.Instance);
        }
    }
}
