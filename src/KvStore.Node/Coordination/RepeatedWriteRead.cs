using System.Collections.Immutable;
using Akka.Actor;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Precedes a plain write that is repeated after a failover. If another primary has the earlier attempt, it is merged into the
/// local replica, which then recognizes the request instead of giving it a second dot. Owned by a <see cref="QuorumWrite"/>.
/// </summary>
internal sealed class RepeatedWriteRead(
    RequestContext context, PreferenceList plan, ClientProtocol.Put put, Mandate mandate, EarlierAttempts earlier)
    : ReadDriver(context, plan, put.Key, context.Timeouts.Replica)
{
    private ImmutableArray<NodeId> _needed;
    private Alarm? _review;

    /// <summary>Whether the write may begin. It does so even if the read has failed, and then fails by itself.</summary>
    public bool IsDone { get; private set; }

    protected override Mandate Mandate => mandate;

    private PartitionView View => new(Plan, Node.IsReachable, Node.IsSlow, Node.Alarms.Now);

    /// <summary>Reads more than a majority if necessary, because the earlier attempt may have reached only one node.</summary>
    public void Start(IActorRef self)
    {
        var needed = _needed = earlier.PrimariesToRead(View);
        var quorum = Quorum.Create(Plan.N, Math.Max(1, needed.Length), Plan.N, sloppy: false).ReadingMajority;
        ScheduleReview(self);
        StartRead(self, quorum, quorum.R, monotonic: false, isUsable: needed.Length < quorum.R ? null : needed.Contains);
    }

    /// <summary>Starts again if a needed primary has become unhealthy, because the read would wait for it in vain.</summary>
    public override bool OnMessage(object message)
    {
        if (message != _review) return base.OnMessage(message);
        if (_needed.All(View.IsHealthy)) ScheduleReview(Self);
        else Start(Self);
        return true;
    }

    public override void Stop()
    {
        base.Stop();
        Node.Alarms.Cancel(_review);
    }

    protected override void OnOutcome(GetOutcome outcome)
    {
        if (States.FirstOrDefault(state => SiblingView.FindRequest(state, put.Request) is not null) is { } applied)
            Node.ReplicaOf(Node.Self, Plan.Partition, Plan.Epoch).Tell(
                new ReplicaProtocol.StoreReplica(Plan.Epoch, Plan.Partition, put.Key, applied, FallbackFor: null, put.Budget),
                Self);
        IsDone = true;
        Stop();
    }

    private void ScheduleReview(IActorRef self) => Node.Alarms.Set(ref _review, Node.Timeouts.SlowNode / 5, self);
}
