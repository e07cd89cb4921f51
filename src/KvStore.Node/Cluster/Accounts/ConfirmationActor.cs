using Akka.Actor;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Membership;
using KvStore.Node.RingOwner;
using KvStore.Wire;

namespace KvStore.Node.Accounts;

/// <summary>
/// /user/kv/accounts: runs in a node that starts with accounts. It asks the other members for their epochs until
/// <see cref="RingConfirmation"/> is satisfied, then lets the authenticator admit clients, and stops. Parent: the node
/// supervisor.
/// </summary>
internal sealed class ConfirmationActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly ClusterContext _node;
    private readonly RingConfirmation _confirmation;

    public ConfirmationActor(ClusterContext node, IActorRef ringOwner)
    {
        _node = node;
        _confirmation = new RingConfirmation(node.Self.Id);
        Receive<Tick>(_ =>
        {
            foreach (var peer in _confirmation.Missing(node.Ring.Value!))
                node.Peers.Link(peer).Tell(new NodeProtocol.AskEpoch(node.Self.Id, RingEpoch.None));
            Check();
        });
        Receive<NodeProtocol.EpochReached>(reached =>
        {
            _confirmation.OnReported(reached.From, reached.Epoch);
            ringOwner.Tell(new RingCommands.AwaitEpoch(reached.From, reached.Epoch));
        });
        Receive<CurrentRing.RingChanged>(_ => Check());
        ReceiveAny(_ => { }); // a link's report of a failed request; the next tick asks again
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ClusterContext node, IActorRef ringOwner) =>
        LocalProps.Of(() => new ConfirmationActor(node, ringOwner));

    protected override void PreStart() => Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, TimeSpan.Zero, Interval);

    private void Check()
    {
        if (!_confirmation.IsConfirmed(_node.Ring.Value!)) return;
        _node.Accounts.OnConfirmed();
        Context.Stop(Self);
    }

    private sealed class Tick : ILocalMessage
    {
        public static readonly Tick Instance = new();
    }
}
