using System.Collections.Immutable;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Routing;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Reads one key before a batch runs. The result is the merged state of R complete primaries or, if fewer are reachable, of a
/// sloppy quorum where the bucket allows one. There is no read repair, because the batch's change is sent to every primary. Owned
/// by a <see cref="CommandReadPhase"/>.
/// <para>
/// After a failover, R replies may not settle whether a repeated command has run (<see cref="EarlierAttempts"/>). The read then
/// waits for the other primaries, even slow ones, because the outcome would otherwise be unknown. For
/// <see cref="CommandBatch.ReadsAllPrimaries"/>, it waits briefly, and only for healthy ones.
/// </para>
/// </summary>
internal sealed class KeyRead(
    RequestContext context, PreferenceList preferenceList, Quorum quorum, CommandBatch batch, BatchKey key, TimeSpan timeout)
    : ReadDriver(context, preferenceList, key.Name, timeout)
{
    private readonly bool _needsAll = batch.ReadsAllPrimaries;

    private List<Witness>? _witnesses;

    /// <summary>The states that the outcome may lack: late ones, and those of incomplete primaries.</summary>
    private List<SiblingSet>? _furtherStates;
    private Alarm? _lateReplies;
    private bool _isSloppy;
    private bool _lacksProof;
    private int _reservedBytes;

    /// <summary>Null for no limit.</summary>
    public LargeReads? Memory { get; init; }

    /// <summary>Null while the read is in flight.</summary>
    public GetResult? Outcome { get; private set; }

    /// <summary>Whether too few complete primaries could be read, so that other replicas count.</summary>
    public bool IsSloppy => _isSloppy;

    protected override ImmutableArray<RequestId> Repeats => batch.Repeats;

    protected override BucketName Bucket => batch.Bucket.Name;

    protected override Mandate? Mandate => batch.Mandate;

    protected override int MaxBytes => Memory is null ? 0 : Math.Max(_reservedBytes, Node.Memory.SmallReplyBytes);

    private bool AsksAll => _needsAll || !Repeats.IsEmpty;

    private Quorum ReadQuorum => _isSloppy ? quorum : quorum.Strict;

    /// <summary>The outcome is unknown without the proof, so the wait leaves only the time that the batch needs to run.</summary>
    private TimeSpan PatienceForProof =>
        Times.Longest(batch.Deadline - Node.Alarms.Now - Node.Timeouts.Replica, Node.Timeouts.Replica);

    public void Start(IActorRef self) => StartRead(self, ReadQuorum, AsksAll ? int.MaxValue : quorum.R, monotonic: false);

    public override bool OnMessage(object message)
    {
        if (message is ReplicaProtocol.ReplicaRefused { Bytes: > 0 } large && Memory is not null)
        {
            if (_reservedBytes == 0) Memory.Expect(large.Bytes);
            _reservedBytes = new ReplyShortage(large.Bytes).NextLimit;
            var isReserved = Memory.TryReserve(_reservedBytes, Node.Alarms.Now);
            if (isReserved) ReadAgain(large.Node);
            else Finish(GetResult.QuorumImpossible);
            return true;
        }
        if (message is ReplicaProtocol.ReplicaRead read && AsksAll)
        {
            var report = new Witness(read.Node, read.IntactFor);
            (_witnesses ??= []).Add(key.AddPeerReplies(report, read.Answers, read.ConflictAge, batch.Calls, Node.Alarms.Now));
            if ((_lateReplies is not null && !read.Answers.IsEmpty)
                || (_needsAll && read.Answer.Kind == ReadReplyKind.Found && PreferenceList.IsPrimary(read.Node)))
                (_furtherStates ??= []).Add(read.Answer.Set);
        }
        if (_lateReplies is null) return base.OnMessage(message);
        if (TrySettleRepeats() || message == _lateReplies) Finish(GetResult.Done);
        return true;
    }

    public override void Stop()
    {
        base.Stop();
        Node.Alarms.Cancel(_lateReplies);
    }

    protected override void OnOutcome(GetOutcome outcome)
    {
        if (outcome.Result == GetResult.QuorumImpossible && !_isSloppy && quorum.Sloppy)
        {
            _isSloppy = true;
            Start(Self);
            return;
        }
        key.ReservedBy = ReservedBy;
        if (IsInTwoSites) key.InTwoSites = outcome.State.Context;
        key.PeerStates = outcome.State.Cells.IsLarge ? [.. States] : outcome.State.IsEmpty ? [] : [outcome.State];
        if (outcome.Result != GetResult.Done || _witnesses is null || TrySettleRepeats())
        {
            Finish(outcome.Result);
            return;
        }
        Stop();
        var patience = _lacksProof ? PatienceForProof : Node.Timeouts.SlowNode;
        Node.Alarms.Set(ref _lateReplies, patience + Node.AllowanceForAll(PreferenceList), Self);
    }

    /// <summary>Records which repeated commands have had no effect. Returns false if a further reply could show more.</summary>
    private bool TrySettleRepeats()
    {
        var witnesses = _witnesses!;
        var now = Node.Alarms.Now;
        var unknown = batch.Calls
            .Where(call => call.EarlierAttempts is not null && !call.Function.OnlyReads)
            .Where(call => !key.PeerReplies.Exists(reply => reply.Request == call.Request))
            .ToList();
        key.NeverApplied =
        [
            .. unknown.Where(call => call.EarlierAttempts!.IsCoveredBy(witnesses, PreferenceList, now))
                .Select(static call => call.Request),
        ];
        _lacksProof = key.NeverApplied.Length < unknown.Count;
        if (!_needsAll && !_lacksProof) return true;
        return PreferenceList.Primaries.All(node => witnesses.Exists(witness => witness.Node == node) || !IsAwaited(node));
    }

    private bool IsAwaited(NodeId primary) => Node.IsRoutable(primary) && (_lacksProof || !Node.IsSlow(primary));

    private void AddStates(List<SiblingSet> states)
    {
        foreach (var state in states)
        {
            if (!key.PeerStates.Any(known => known.Dominates(state))) key.PeerStates = key.PeerStates.Add(state);
        }
    }

    private void Finish(GetResult result)
    {
        if (_furtherStates is not null) AddStates(_furtherStates);
        Outcome = result;
        Stop();
    }
}
