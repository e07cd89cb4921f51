using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Membership;
using KvStore.Node.RingOwner;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Runs a quorum read of one key. It passes replica replies, ring changes and timeouts to a <see cref="GetOperation"/>, and
/// performs the resulting effects in order. A subclass handles the outcome. Owned by one <see cref="QuorumRequest"/>, which
/// may read many keys concurrently.
/// </summary>
internal abstract class ReadDriver(RequestContext context, PreferenceList preferenceList, BucketKey key, TimeSpan timeout)
{
    private readonly List<GetEffect> _effects = [];
    private GetOperation _operation = null!;
    private NodeId _refusedBy;
    private RequestTimers _timers = new();

    /// <summary>The preference list under the newest ring that this read has seen.</summary>
    public PreferenceList PreferenceList { get; private set; } = preferenceList;

    /// <summary>Combines its queries with the other messages of a pass; null to send them at once.</summary>
    public MessageBatcher? ReadOutbox { get; init; }

    protected RequestContext Node => context;

    /// <summary>The address to which replies and timeouts are sent. The owner passes them to <see cref="OnMessage"/>.</summary>
    protected IActorRef Self { get; private set; } = ActorRefs.Nobody;

    /// <summary>Whether the read and its repairs are complete.</summary>
    public bool IsFinished { get; protected set; }

    /// <summary>The states that are merged into the outcome.</summary>
    protected IEnumerable<SiblingSet> States => _operation.States;

    /// <inheritdoc cref="GetOperation.IsInTwoSites"/>
    protected bool IsInTwoSites => _operation.IsInTwoSites;

    /// <summary>The records of the reservations that the replicas have reported for the key.</summary>
    protected ImmutableArray<BucketKey> ReservedBy { get; private set; } = [];

    /// <summary>The bucket on whose behalf the key is read.</summary>
    protected virtual BucketName Bucket => key.Bucket;

    /// <summary>The ids of retried commands, for which the replicas also return their cached replies.</summary>
    protected virtual ImmutableArray<RequestId> Repeats => [];

    /// <summary>Whether the read counts as a use of the key. The leader of a command records that itself.</summary>
    protected virtual bool IsUse => false;

    /// <inheritdoc cref="ReadOptions.PrefersMonotonic"/>
    protected virtual bool PrefersMonotonic => false;

    /// <inheritdoc cref="ReadOptions.Includes"/>
    protected virtual ImmutableArray<NodeId> Includes => [];

    /// <summary>The largest state for which memory is reserved; 0 for no limit.</summary>
    protected abstract int MaxBytes { get; }

    /// <summary>The term in which a leader reads; null for a client's read.</summary>
    protected virtual Mandate? Mandate => null;

    /// <summary>Handles a message. Returns false if its type is unknown.</summary>
    public virtual bool OnMessage(object message)
    {
        switch (message)
        {
            case ReplicaProtocol.ReplicaRead m:
                if (!m.Answer.ReservedBy.IsEmpty) ReservedBy = [.. ReservedBy.Union(m.Answer.ReservedBy)];
                _operation.OnAnswer(m.Node, m.Answer, _effects);
                break;
            case ReplicaProtocol.ReplicaStored m:
                _operation.OnRepaired(m.Node, _effects);
                break;
            case ReplicaProtocol.ReplicaRefused m:
                _refusedBy = m.Node;
                if (m.Refusal == Refusal.StaleTerm) Mandate?.Revoke();
                _operation.OnRefused(m.Node, m.Refusal, m.Epoch, _effects);
                break;
            case CurrentRing.RingChanged m when m.Ring.Buckets.Admits(Bucket, PreferenceList.Epoch):
                PreferenceList = m.Ring.PreferenceList(PreferenceList.Partition, PreferenceList.N);
                _operation.OnPreferenceList(PreferenceList, _effects);
                break;
            case CurrentRing.RingChanged:
                // The bucket was dropped or emptied meanwhile, and its old data must not reach the current bucket.
                _operation.OnTimeout(_effects);
                break;
            case Alarm alarm:
                var expired = _timers.OnAlarm(alarm);
                if (expired == RequestTimers.Timer.Hedge) _operation.OnHedge(_effects);
                else if (expired == RequestTimers.Timer.Deadline) _operation.OnTimeout(_effects);
                break;
            default:
                return false;
        }
        Perform();
        return true;
    }

    /// <summary>Hedges now if its time has come, which saves waiting for the scheduler's next tick.</summary>
    public void HedgeIfDue()
    {
        if (!_timers.TakeHedge(context.Alarms.Now)) return;
        _operation.OnHedge(_effects);
        Perform();
    }

    /// <summary>Repeats the query to a node whose reply was unusable.</summary>
    public void ReadAgain(NodeId node) => Perform(new GetEffect.SendRead(node, PreferenceList.Epoch), timersFrom: null);

    /// <summary>Cancels the timeouts, and discards the effects that have not been performed.</summary>
    public virtual void Stop()
    {
        _timers.Stop(context.Alarms);
        _effects.Clear();
    }

    /// <summary>Starts the read, replacing any earlier attempt.</summary>
    /// <param name="self">The value of <see cref="Self"/>.</param>
    /// <param name="quorum">The required numbers of replies.</param>
    /// <param name="initialFanout">The number of replicas to query first.</param>
    /// <param name="monotonic">Whether to repair before replying.</param>
    protected void StartRead(IActorRef self, Quorum quorum, int initialFanout, bool monotonic)
    {
        CreateOperation(self, quorum, initialFanout, monotonic);
        _operation.Start(_effects);
        Perform();
    }

    /// <summary>Starts a read whose first queries were sent at the given time, from which its timers count.</summary>
    protected void ContinueRead(IActorRef self, Quorum quorum, IEnumerable<NodeId> asked, TimeSpan sentAt)
    {
        CreateOperation(self, quorum, quorum.R, monotonic: false);
        foreach (var node in asked) _operation.OnAsked(node);
        _operation.Start(_effects);
        Perform(sentAt);
    }

    /// <summary>Handles the outcome. Read repair follows, unless this calls <see cref="Stop"/>.</summary>
    protected abstract void OnOutcome(GetOutcome outcome);

    private void CreateOperation(IActorRef self, Quorum quorum, int initialFanout, bool monotonic)
    {
        var options = new ReadOptions
        {
            Deadline = timeout,
            HedgeAfter = context.Timeouts.Hedge,
            ReplaceAfter = context.Timeouts.Replica,
            InitialFanout = initialFanout,
            Nearest = context.Self,
            Monotonic = monotonic,
            PrefersMonotonic = PrefersMonotonic,
            Includes = Includes,
            IsSlow = context.IsSlow,
            Distances = context.Peers.Distances,
        };
        Self = self;
        _operation = new GetOperation(PreferenceList, quorum, context.IsRoutable, options);
        _effects.Clear();
    }

    private void Perform(TimeSpan? timersFrom = null)
    {
        for (var i = 0; i < _effects.Count; i++) Perform(_effects[i], timersFrom);
        _effects.Clear();
        if (!IsFinished) _timers.Arm(context.Alarms, Self);
    }

    private void Perform(GetEffect effect, TimeSpan? timersFrom)
    {
        switch (effect)
        {
            case GetEffect.SendRead read:
                var term = Mandate is { } mandate && PreferenceList.IsPrimary(read.Node) ? mandate.Term : Term.None;
                var replica = context.ReplicaOf(read.Node, PreferenceList.Partition, read.Epoch);
                var epoch = context.Ring.OldestLike(PreferenceList.Partition, read.Epoch);
                var request = new ReplicaProtocol.ReadReplica(epoch, PreferenceList.Partition, key, timeout)
                {
                    Repeats = Repeats,
                    MaxBytes = MaxBytes,
                    Term = term,
                    IsInspection = !IsUse && context.Sizes.RecentIn(key.Bucket) is not null,
                };
                if (ReadOutbox is null) replica.Tell(request, Self);
                else ReadOutbox.Tell(replica, request, Self);
                break;
            case GetEffect.Repair repair:
                RequestCounters.OnRepair();
                context.ReplicaOf(repair.Node, PreferenceList.Partition, repair.Epoch).Tell(
                    new ReplicaProtocol.StoreReplica(
                        repair.Epoch, PreferenceList.Partition, key, repair.Set, FallbackFor: null, timeout),
                    Self);
                break;
            case GetEffect.StartTimer timer:
                _timers.StartDeadline((timersFrom ?? context.Alarms.Now) + timer.After);
                break;
            case GetEffect.StartHedgeTimer timer:
                _timers.StartHedge((timersFrom ?? context.Alarms.Now) + timer.After);
                break;
            case GetEffect.Reply reply:
                OnOutcome(reply.Outcome);
                break;
            case GetEffect.RefreshRing refresh:
                context.RingOwner.Tell(new RingCommands.AwaitEpoch(_refusedBy, refresh.AtLeast), Self);
                break;
            case GetEffect.Finish:
                IsFinished = true;
                break;
            default:
                throw new UnreachableException();
        }
    }
}
