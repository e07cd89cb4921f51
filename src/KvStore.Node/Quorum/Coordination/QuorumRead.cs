using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Node.Settings;
using KvStore.Node.Transactions;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>Coordinates one plain read, including read repair. It holds a slot of the coordinator until it ends.</summary>
internal sealed class QuorumRead(
    RequestContext context, PreferenceList preferenceList, Quorum quorum, ClientProtocol.Get get, IActorRef client,
    RequestCapacity slots)
    : QuorumRequest
{
    private readonly Driver _driver = new(context, preferenceList, get, client);

    /// <summary>Whether the read has waited for reservations already. Later ones cannot have committed before it began.</summary>
    public bool HasWaited { get => _driver.HasWaited; init => _driver.HasWaited = value; }

    public override void OnStart()
    {
        _driver.Start(Self, quorum);
        IsFinished = _driver.IsFinished;
    }

    public override void OnMessage(object message)
    {
        _driver.OnMessage(message);
        IsFinished = _driver.IsFinished;
    }

    public override void OnEnded()
    {
        _driver.Stop();
        slots.Release();
    }

    private sealed class Driver(RequestContext context, PreferenceList preferenceList, ClientProtocol.Get get, IActorRef client)
        : ReadDriver(context, preferenceList, get.Key, get.Budget)
    {
        private readonly TimeSpan _began = context.Alarms.Now;

        public bool HasWaited { get; set; }

        public void Start(IActorRef self, Quorum quorum) => StartRead(self, quorum, initialFanout: quorum.R, get.Monotonic);

        protected override void OnOutcome(GetOutcome outcome)
        {
            if (outcome.Result == GetResult.Done && !ReservedBy.IsEmpty && !HasWaited)
            {
                Node.Transactions().Tell(new TransactionsActor.AwaitRelease(get, new Arrival(client), _began + get.Budget));
                return;
            }

            Node.Requests.OnRead(outcome, Node.Alarms.Now - _began);
            var lacksMemory = ProcessMemory.Guard is { } heap && outcome.State.ValueBytes() > RequestMemory.SmallBytes
                && heap.IsFull();
            if (lacksMemory) RequestCounters.OnRefused("busy");
            client.Tell(lacksMemory ? new ClientProtocol.Busy(get.Request) : ReplyOf(outcome), ((RequestAddress)Self).Aggregate);
        }

        private IWireMessage ReplyOf(GetOutcome outcome)
        {
            var isReadable = get.KnowsObjects && (get.KnowsStreams || !outcome.State.IsExtended);
            var shown = Touches.Hide(outcome.State);
            var state = isReadable ? shown : ObjectView.PlainAt(shown, Node.Clock.Now);
            if (state is null && outcome.Result == GetResult.Done)
                return ClientProtocol.BadRequest.WrongType(get.Request, ObjectView.HeadOf(outcome.State)?.Type);
            return new ClientProtocol.GetDone(get.Request, outcome.Result, state ?? SiblingSet.Empty, outcome.Tally)
            {
                Context = get.WantsContext ? Node.Contexts.Seal(get.Key, CausalContext.Of(outcome.State)) : default,
            };
        }
    }
}
