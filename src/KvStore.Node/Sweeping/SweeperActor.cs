using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Registers;
using KvStore.Node.Clocks;
using KvStore.Node.Coordination;
using KvStore.Node.Replication;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Sweeping;

/// <summary>
/// /user/kv/sweeper: periodically scans this node's partitions, and runs a <see cref="RegisterSweep"/> for each strong key that
/// is due for removal. Failures are left for the next pass. A child of the node supervisor; it keeps no state across restarts.
/// <para>Invariants: (1) a pass uses one ring, in which no partition is moving; (2) before a key is swept, every member that is
/// not a primary of its partition has confirmed that it holds none of the partition's registers; (3) one <see cref="SweepPage"/>
/// is processed at a time, and none while the disk is behind.</para>
/// </summary>
internal sealed class SweeperActor : ReceiveActor, IWithTimers
{
    private const string TimerKey = "next";

    /// <summary>The number of attempts for each page. Acceptors that have just started reject their first requests.</summary>
    private const int MaxTries = 3;

    private static readonly TimeSpan PageDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan NotReadyDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ReplicaContext _replicas;
    private readonly RequestContext _requests;
    private readonly Dictionary<BucketKey, RegisterSweep> _sweeps = [];
    private readonly HashSet<NodeId> _mayHoldCopies = [];
    private readonly Queue<PartitionId> _remaining = new();
    private Ring _ring;
    private PartitionId? _partition;
    private PartitionClock? _clock;
    private SweepPage? _page;
    private byte[]? _from;
    private int _tries;
    private long _tag;

    public SweeperActor(ReplicaContext replicas, RequestContext requests)
    {
        (_replicas, _requests, _ring) = (replicas, requests, replicas.Ring);
        Receive<Pass>(_ => OnPass());
        Receive<Step>(_ => OnStep());
        Receive<Tagged>(tagged =>
        {
            if (tagged.Tag == _tag) OnAnswer(tagged.Answer);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static long Wall => NodeClock.Get(Context.System).Now;

    private TimeSpan Interval => _replicas.Settings.AntiEntropy.ReapInterval;

    private bool CanContinue => _replicas.Ring.Epoch == _ring.Epoch && !_replicas.Disk.IsBehind
        && _ring.Members.All(member => member.Id == _replicas.Self || _requests.Reachability.IsReachable(member.Id));

    public static Props Props(ReplicaContext replicas, RequestContext requests) =>
        LocalProps.Of(() => new SweeperActor(replicas, requests)).WithDispatcher(StorageSettings.ScanDispatcher);

    /// <summary>
    /// Staggers the first pass of nodes that start together. The first primary to sweep a partition leaves no work for the
    /// others.
    /// </summary>
    protected override void PreStart()
    {
        var index = _ring.Members.TakeWhile(member => member.Id != _replicas.Self).Count();
        Timers.StartSingleTimer(TimerKey, Pass.Instance, Interval * (index + 1) / _ring.Members.Length);
    }

    protected override void PostStop() => AbandonPartition();

    private void OnPass()
    {
        _ring = _replicas.Ring;
        _remaining.Clear();
        if (VersionGate.IsOpen(_ring) && _ring.Level < ClusterVersion.V4 && !_ring.IsChanging && _ring.Buckets.HasStrong)
            foreach (var partition in _ring.PartitionsOf(_replicas.Self, _ring.Replicas)) _remaining.Enqueue(partition);
        OnStep();
    }

    /// <summary>Starts the next page, or retries the unfinished one.</summary>
    private void OnStep()
    {
        _sweeps.Clear();
        _tag = _replicas.Disk.NextLife();
        // A key that cannot be swept must not block the keys after it.
        if (_tries == MaxTries && _mayHoldCopies.Count == 0) EndPage();
        else if (_tries == MaxTries) AbandonPartition();
        if (!CanContinue || (_partition ?? TakePartition()) is not { } partition)
        {
            AbandonPartition();
            Timers.StartSingleTimer(TimerKey, Pass.Instance, Interval);
            return;
        }
        _tries++;
        // A retry discards the replies to the previous attempt, so it has to allow slow acceptors more time.
        ScheduleStep(_tries == 1 ? Timeout : Timeout + _requests.Timeouts.Request * (_tries - 1));
        if (!TryRead(partition)) AbandonPartition();
        else if (_page!.Due.Count == 0) EndPage();
        else if (_mayHoldCopies.Count == 0) BeginSweeps();
        else Ask(_mayHoldCopies, new ReplicaProtocol.DropRegisters(_ring.Epoch, partition));
    }

    private PartitionId? TakePartition()
    {
        while (_remaining.TryDequeue(out var partition))
        {
            if (!_replicas.Sweeps.TryTake(partition, Wall)) continue;
            _mayHoldCopies.Clear();
            _mayHoldCopies.UnionWith(
                _ring.Members.Select(member => member.Id).Except(_ring.PreferenceList(partition, _ring.Replicas).Primaries));
            _clock = new PartitionClock(NodeClock.Get(Context.System), _replicas.Current, _replicas.Peers, partition);
            return _partition = partition;
        }
        return null;
    }

    private bool TryRead(PartitionId partition)
    {
        var time = _clock!.Now;
        if (time.Majority.IsUnknown) return false;
        try
        {
            _page = SweepPage.Read(_replicas.Disk.Store, _ring, _replicas.Self, partition, _from, time.ExpiryTime);
            _replicas.Sweeps.Note(partition, _page.Earliest);
            return true;
        }
        catch (StorageException e)
        {
            _log.Warning(
                "The strong keys of partition {0} cannot be read, so the deleted ones are not removed: {1}", partition,
                e.Message);
            return false;
        }
    }

    private void BeginSweeps()
    {
        foreach (var (key, list, promised) in _page!.Due)
        {
            var sweep = _sweeps[key] = new RegisterSweep(list, _requests.Ballots);
            Send(key, list, sweep.Begin(promised));
        }
    }

    private void OnAnswer(object answer)
    {
        switch (answer)
        {
            case ReplicaProtocol.ReplicaRefused { Refusal: Refusal.NotReady }:
                ScheduleStep(NotReadyDelay);
                break;
            case ReplicaProtocol.AcceptorsDone done:
                if (_mayHoldCopies.Remove(done.Node) && _mayHoldCopies.Count == 0) BeginSweeps();
                break;
            case ReplicaProtocol.RegisterAnswered m when _sweeps.TryGetValue(m.Key, out var sweep):
                if (sweep.OnReply(m.Node, m.Reply, _clock!.Now.ExpiryTime) is { } step) Send(m.Key, sweep.List, step);
                if (sweep.IsEnded && _sweeps.Remove(m.Key) && _sweeps.Count == 0) EndPage();
                break;
        }
    }

    private void Send(BucketKey key, PreferenceList list, SweepStep step) => Ask(list.Primaries, step switch
    {
        SweepStep.Prepare prepare => new ReplicaProtocol.PrepareRegister(list.Epoch, list.Partition, key, prepare.Ballot),
        SweepStep.Accept accept =>
            new ReplicaProtocol.AcceptRegister(list.Epoch, list.Partition, key, accept.Ballot, accept.Value),
        SweepStep.Forget forget => new ReplicaProtocol.ForgetRegister(list.Epoch, list.Partition, key, forget.Ballot),
        _ => throw new UnreachableException(),
    });

    private void Ask(IEnumerable<NodeId> nodes, IWireMessage question)
    {
        var answers = new TaggedRef(Self, _tag);
        foreach (var node in nodes) _requests.ReplicasOf(node).Tell(question, answers);
    }

    private void EndPage()
    {
        // The pause only slows the search. With a backlog it would cap the rate of removal below that of writes.
        var pause = _page!.IsFull ? TimeSpan.Zero : PageDelay;
        (_from, _page, _tries) = (_page.Next, null, 0);
        if (_from is null) _partition = null;
        ScheduleStep(pause);
    }

    private void AbandonPartition()
    {
        if (_partition is { } partition) _replicas.Sweeps.Note(partition, 0);
        (_partition, _from, _page, _tries) = (null, null, null, 0);
    }

    private void ScheduleStep(TimeSpan time) => Timers.StartSingleTimer(TimerKey, Step.Instance, time);

    private sealed class Pass : ILocalMessage
    {
        public static readonly Pass Instance = new();
    }

    private sealed class Step : ILocalMessage
    {
        public static readonly Step Instance = new();
    }
}
