using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Leaders;

/// <summary>
/// Serializes the commands that run without a term, on one partition, at its first reachable primary. The commands that wait for
/// a key run as one batch. This class decides when a batch may begin and whether it needs a quorum read first; its driver does
/// the rest, and calls it one event at a time. Not thread-safe.
/// <para>Leadership is handed over explicitly. Before its first batch, a leader asks every other reachable primary to yield. A
/// primary yields once its own batches have ended, and must itself ask before it runs another. The request lists the primaries
/// that the leader cannot reach; a recipient that can reach them asks them first, so that one broken connection does not produce
/// two leaders. If two nodes ask each other, the one earlier in the preference list wins.</para>
/// <para>This node must ask the primaries to yield again when the ring or its view of reachability changes, and when no primary
/// has replied recently: if this node was paused, the others may have declared it unreachable and chosen another leader.</para>
/// <para>Invariants: (1) a key is in at most one batch at a time; (2) no batch begins while a reachable primary may be running
/// one; (3) a batch skips the quorum read only if R primaries answered for its keys within <see cref="Freshness"/>;
/// (4) each call is either in exactly one batch or refused.</para>
/// </summary>
internal sealed class TermlessBatchScheduler(NodeId self)
{
    /// <summary>
    /// How long a quorum read or a yield stays valid, and the interval at which a request to yield is repeated. It is below the
    /// minimum time after which a silent node is considered unreachable.
    /// </summary>
    public static readonly TimeSpan Freshness = TimeSpan.FromSeconds(1);

    /// <summary>The maximum number of commands in a batch.</summary>
    public const int MaxBatchCommands = 4096;

    /// <summary>The time after startup during which a node may still be opening its links.</summary>
    private static readonly TimeSpan StartupGracePeriod = TimeSpan.FromSeconds(5);

    private readonly LeaderQueues _queues = new();
    private readonly HashSet<NodeId> _yielded = [];
    private readonly Dictionary<(NodeId Node, NodeId For), (ulong Number, TimeSpan At)> _pendingRequests = [];
    private readonly List<Requester> _requesters = [];
    private readonly HashSet<(NodeId Node, NodeId For)> _relayedYields = [];
    private NodeId? _lastKnownLeader;
    private bool _isLastLeaderUnreachable;
    private RingEpoch _epoch;
    private ulong _reachabilityVersion;
    private ImmutableArray<NodeId> _unreachable = [];
    private TimeSpan _lastReplyAt;
    private long _generation;
    private ulong _lastRequestNumber;
    private int _runningBatches;
    private bool _isAcquiring;
    private bool _isClosing;
    private bool _isClosed;

    /// <summary>The number of tracked keys.</summary>
    public int Keys => _queues.Count;

    /// <summary>
    /// Returns the quorum of a batch. A node that has just started uses no fallbacks: the primaries that it has not connected to
    /// yet are probably up, and one of them may be running batches as the leader.
    /// </summary>
    public static Quorum QuorumOf(BucketDefinition bucket, TimeSpan sinceStart) =>
        sinceStart < StartupGracePeriod ? bucket.Quorum.Strict : bucket.Quorum;

    /// <summary>Whether a plain write of a key must be queued, as a <see cref="PlainWrite"/>.</summary>
    public bool DelaysWriteOf(BucketKey key) => !_isClosing && _queues.IsInUse(key);

    /// <summary>Queues a command on distinct keys of this partition.</summary>
    public void OnCall(
        ReadOnlySpan<BucketKey> keys, BucketDefinition bucket, BatchCall call, in LeaderView view, List<LeaderEffect> effects)
    {
        if (_isClosing) effects.Add(new LeaderEffect.Refuse(call, CommandFailure.Unreachable));
        else if (_queues.Add(keys, bucket, call)) Advance(view, effects);
    }

    /// <summary>Handles another primary's request to yield.</summary>
    /// <param name="by">The requester.</param>
    /// <param name="for">The prospective leader: the requester, or a node that cannot reach this one.</param>
    /// <param name="number">The request's number.</param>
    /// <param name="unreachable">The primaries that the requester cannot reach.</param>
    /// <param name="view">The current view of the cluster.</param>
    /// <param name="effects">Receives the effects.</param>
    public void OnAsked(
        NodeId by, NodeId @for, ulong number, ImmutableArray<NodeId> unreachable, in LeaderView view, List<LeaderEffect> effects)
    {
        _requesters.RemoveAll(known => (known.By, known.For) == (by, @for));
        _requesters.Add(new Requester(by, @for, number, unreachable, view.Now));
        Advance(view, effects);
    }

    /// <summary>Handles a yield: that primary's batches have ended, and it will ask before it begins another.</summary>
    public void OnYielded(NodeId by, NodeId @for, ulong number, in LeaderView view, List<LeaderEffect> effects)
    {
        InvalidateIfStale(view);
        if (_pendingRequests.GetValueOrDefault((by, @for)).Number == number && _pendingRequests.Remove((by, @for)))
        {
            if (@for != self) _relayedYields.Add((by, @for));
            else
            {
                _yielded.Add(by);
                _lastReplyAt = view.Now;
            }
        }
        Advance(view, effects);
    }

    /// <summary>
    /// Handles a failed request to yield. A primary that is confirmed unreachable counts as having yielded. Any other is asked
    /// again later.
    /// </summary>
    public void OnYieldFailed(NodeId by, bool isUnreachable, in LeaderView view, List<LeaderEffect> effects)
    {
        var isOwn = _pendingRequests.Remove((by, self));
        foreach (var request in _pendingRequests.Keys)
        {
            if (request.Node == by) _pendingRequests.Remove(request);
        }
        // A node that is reachable again may have a batch in flight.
        if (!isUnreachable || view.IsRoutable(by))
        {
            effects.Add(LeaderEffect.StartTimer.Instance);
            return;
        }
        if (isOwn) _yielded.Add(by);
        _isLastLeaderUnreachable |= _lastKnownLeader == by;
        Advance(view, effects);
    }

    /// <summary>Resumes the calls that wait for a reservation, which has ended without a batch.</summary>
    public void OnPartEnded(BucketKey record, in LeaderView view, List<LeaderEffect> effects)
    {
        _queues.EndHold(record);
        Advance(view, effects);
    }

    /// <summary>Handles the timer that runs while the leader waits for another node or a reservation.</summary>
    public void OnTick(in LeaderView view, List<LeaderEffect> effects) => Advance(view, effects);

    /// <summary>Ends a batch whose calls have been answered.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="isDone">Whether its change, if any, is acknowledged.</param>
    /// <param name="confirmedAt">The send time of the batch's read or write, if R primaries answered it; otherwise null.</param>
    /// <param name="view">The current view of the cluster.</param>
    /// <param name="effects">Receives the effects.</param>
    public void OnBatchEnded(
        CommandBatch batch, bool isDone, TimeSpan? confirmedAt, in LeaderView view, List<LeaderEffect> effects)
    {
        _runningBatches--;
        _queues.End(batch, isDone ? confirmedAt + Freshness : TimeSpan.Zero, view.Now);
        if (_isClosing) _queues.RefuseAll(CommandFailure.Unreachable, effects);
        if (confirmedAt > _lastReplyAt) _lastReplyAt = confirmedAt.Value;
        Advance(view, effects);
    }

    /// <summary>Begins a graceful shutdown: running batches finish, and no new one begins.</summary>
    public void OnClose(in LeaderView view, List<LeaderEffect> effects)
    {
        _isClosing = true;
        _queues.RefuseAll(CommandFailure.Unreachable, effects);
        Advance(view, effects);
    }

    private void Advance(in LeaderView view, List<LeaderEffect> effects)
    {
        InvalidateIfStale(view);
        _queues.EndOverdueHolds(view.Now, effects);
        _isAcquiring &= _queues.HasReady;
        if (_runningBatches == 0) Yield(view, effects);
        if (_isClosing && _runningBatches == 0 && !_isClosed)
        {
            _isClosed = true;
            effects.Add(LeaderEffect.Closed.Instance);
        }
        if (!_queues.HasReady || (!_isAcquiring && HasRequester(view))) return;
        if (!MayBegin(view, effects))
        {
            _isAcquiring = true;
            _queues.RefuseLate(view.Now, effects);
            effects.Add(LeaderEffect.StartTimer.Instance);
            return;
        }
        _isAcquiring = false;
        _lastKnownLeader = self;
        _isLastLeaderUnreachable = false;
        for (; _queues.Next(_generation, view.Now, effects) is { } batch; _runningBatches++)
            effects.Add(new LeaderEffect.Begin(batch));
    }

    /// <summary>Discards the received yields, and requires new quorum reads, if another leader may have acted since.</summary>
    private void InvalidateIfStale(in LeaderView view)
    {
        // A primary can become unreachable before the reachability version changes. Earlier yields are then invalid,
        // because the requests did not list that primary as one to ask on this node's behalf.
        var unreachable = UnreachablePrimaries(view);
        var isChanged = view.PreferenceList.Epoch != _epoch || view.ReachabilityVersion != _reachabilityVersion
            || !unreachable.SequenceEqual(_unreachable);
        // Ignore pending yields too: one may have been delayed by a broken connection, and its sender may be leading again.
        if (isChanged)
        {
            _pendingRequests.Clear();
            _relayedYields.Clear();
            _isLastLeaderUnreachable = false;
        }
        if (isChanged || view.Now - _lastReplyAt >= Freshness) NextGeneration();
        _epoch = view.PreferenceList.Epoch;
        _reachabilityVersion = view.ReachabilityVersion;
        _unreachable = unreachable;
        _queues.EvictIdle(_generation, view.Now);
    }

    private void NextGeneration()
    {
        _yielded.Clear();
        _generation++;
    }

    /// <summary>Whether a reachable node is waiting for this one to yield.</summary>
    private bool HasRequester(in LeaderView view)
    {
        foreach (var requester in _requesters)
        {
            if (view.IsRoutable(requester.By)) return true;
        }
        return false;
    }

    /// <summary>
    /// Yields to requesters. While this node is itself requesting leadership, it defers candidates that come after it in the
    /// preference list.
    /// </summary>
    private void Yield(in LeaderView view, List<LeaderEffect> effects)
    {
        for (var i = 0; i < _requesters.Count;)
        {
            var (by, @for, number, unreachable, at) = _requesters[i];
            if (!view.IsRoutable(by))
            {
                // A reply would wait for a connection and arrive stale. A live requester asks again.
                if (view.Now - at >= Freshness) _requesters.RemoveAt(i);
                else i++;
                effects.Add(LeaderEffect.StartTimer.Instance);
                continue;
            }
            if ((_isAcquiring && Precedes(@for, view.PreferenceList)) || !IsHandoverConfirmed(unreachable, @for, view, effects))
            {
                i++;
                continue;
            }
            _requesters.RemoveAt(i);
            _relayedYields.Clear();
            _yielded.Remove(by);
            _yielded.Remove(@for);
            // Cancel this node's pending requests to those two nodes: their replies would predate this handover.
            foreach (var request in _pendingRequests.Keys)
            {
                if (request.Node == by || request.Node == @for) _pendingRequests.Remove(request);
            }
            _lastKnownLeader = @for;
            _isLastLeaderUnreachable = false;
            _generation++;
            effects.Add(new LeaderEffect.Yield(by, @for, number));
        }
    }

    /// <summary>
    /// Whether all nodes that this one can reach, but the prospective leader cannot, have yielded. Asks those that have not.
    /// </summary>
    private bool IsHandoverConfirmed(
        ImmutableArray<NodeId> unreachable, NodeId @for, in LeaderView view, List<LeaderEffect> effects)
    {
        var isConfirmed = true;
        foreach (var node in unreachable)
        {
            if (node == self || node == @for || _relayedYields.Contains((node, @for)) || !view.IsRoutable(node)) continue;
            isConfirmed = false;
            RequestYield(node, @for, view, effects);
        }
        if (!isConfirmed) effects.Add(LeaderEffect.StartTimer.Instance);
        return isConfirmed;
    }

    private bool Precedes(NodeId other, PreferenceList preferenceList)
    {
        foreach (var node in preferenceList.Candidates)
        {
            if (node == other) return false;
            if (node == self) return true;
        }
        return false;
    }

    /// <summary>Whether every other reachable primary has yielded. Asks those that have not.</summary>
    private bool MayBegin(in LeaderView view, List<LeaderEffect> effects)
    {
        var allYielded = true;
        foreach (var primary in view.PreferenceList.AllPrimaries)
        {
            if (primary == self || _yielded.Contains(primary) || !MayBeLeading(primary, view)) continue;
            allYielded = false;
            RequestYield(primary, self, view, effects);
        }
        return allYielded;
    }

    /// <summary>
    /// Whether a node may be running commands. The last node that this one yielded to is asked even if it appears unreachable,
    /// because it may be back before the view shows it. With sites, all partitions wait at once, so only for the longest
    /// round trip.
    /// </summary>
    private bool MayBeLeading(NodeId node, in LeaderView view) =>
        view.IsRoutable(node)
        || (node == _lastKnownLeader && !_isLastLeaderUnreachable
            && !(_pendingRequests.TryGetValue((node, self), out var request)
                && view.Now - request.At >= (view.PreferenceList.HasSites ? Freshness / 2 : Freshness)));

    /// <summary>Sends a request to yield, and repeats it after a while: a request or its reply can be lost silently.</summary>
    private void RequestYield(NodeId node, NodeId @for, in LeaderView view, List<LeaderEffect> effects)
    {
        var now = view.Now;
        var isPending = _pendingRequests.TryGetValue((node, @for), out var request);
        if (isPending && now - request.At < Freshness) return;
        var number = isPending ? request.Number : ++_lastRequestNumber;
        _pendingRequests[(node, @for)] = (number, now);
        effects.Add(new LeaderEffect.RequestYield(node, @for, number, @for == self ? _unreachable : []));
    }

    private ImmutableArray<NodeId> UnreachablePrimaries(in LeaderView view)
    {
        ImmutableArray<NodeId> unreachable = [];
        foreach (var primary in view.PreferenceList.AllPrimaries)
        {
            if (primary != self && !view.IsRoutable(primary)) unreachable = unreachable.Add(primary);
        }
        return unreachable;
    }

    private readonly record struct Requester(
        NodeId By, NodeId For, ulong Number, ImmutableArray<NodeId> Unreachable, TimeSpan At);
}
