using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Elections;
using KvStore.Core.Leaders;
using KvStore.Core.Placement;
using KvStore.Core.Routing;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.RingOwner;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>Runs an <see cref="EarlierWriteSearch"/>. Owned by a <see cref="QuorumWrite"/>.</summary>
internal sealed class RepeatedWriteRead(
    RequestContext context, PreferenceList preferenceList, ClientProtocol.Put put, Mandate mandate, IActorRef self)
{
    private readonly TimeSpan _deadline = context.Alarms.Now + put.Budget;
    private EarlierWriteSearch _search = null!;
    private Alarm? _review;

    /// <summary>Whether the write may begin; null while replies are awaited.</summary>
    public bool? MayWrite { get; private set; }

    public Dot? EarlierDot => _search.Found?.Dot;

    private PartitionView View => new(preferenceList, context.Reaches, context.IsSlow, context.Alarms.Now);

    public void Start(EarlierAttempts earlier)
    {
        _search = new EarlierWriteSearch(put.Request, earlier, View, context.Timeouts.Replica);
        var read = new ReplicaProtocol.ReadReplica(preferenceList.Epoch, preferenceList.Partition, put.Key, put.Budget)
        {
            Term = mandate.Term,
            RepeatedWrite = put.Request,
        };
        foreach (var node in _search.Targets)
            context.ReplicaOf(node, preferenceList.Partition, preferenceList.Epoch).Tell(read, self);
        Review();
    }

    public void OnMessage(object message)
    {
        if (message is ReplicaProtocol.ReplicaRead read) _search.OnAnswer(read.Node, read.Answer.Set, read.EarlierDot);
        else if (message is ReplicaProtocol.ReplicaRefused refused)
        {
            if (refused.Refusal == Refusal.StaleTerm) mandate.Revoke();
            if (refused.Refusal == Refusal.StaleEpoch)
                context.RingOwner.Tell(new RingCommands.EpochSeen(refused.Node, refused.Epoch));
            _search.OnRefused(refused.Node);
        }
        Review();
    }

    public void Stop() => context.Alarms.Cancel(_review);

    /// <summary>Also runs periodically, because a primary that becomes unhealthy sends no refusal.</summary>
    private void Review()
    {
        MayWrite = context.Alarms.Now > _deadline ? false : _search.MayWrite(View);
        if (MayWrite is null) context.Alarms.Set(ref _review, context.Timeouts.SlowNode / 5, self);
        else if (_search.Found is { State: { IsEmpty: false } state })
            context.ReplicaOf(context.Self, preferenceList.Partition, preferenceList.Epoch).Tell(
                new ReplicaProtocol.StoreReplica(
                    preferenceList.Epoch, preferenceList.Partition, put.Key, state, FallbackFor: null, put.Budget),
                self);
    }
}
