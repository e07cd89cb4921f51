using KvStore.Core.Elections;
using KvStore.Core.Identity;

namespace KvStore.Core.Routing;

/// <summary>
/// Routes the requests that this node receives from clients to the leader of one partition. Each attempt carries the leader's
/// term and may run only in that term. The preferred leader is the first healthy primary. While another node leads, this class
/// asks the preferred one to stand for election (a lookup), and keeps using the current leader. When the route changes, it
/// retries the attempts that are stuck at an unhealthy node. If this node finds the leader slow or unreachable but the other
/// primaries refuse to replace it, one of them relays the requests. Owned by the coordinator; not thread-safe.
/// <para>Invariants: (1) a call has at most one open attempt, and only its last attempt can end it; (2) after an attempt with
/// an unknown outcome, the next one has a higher term, in which the earlier one can no longer take effect; (3) an attempt is
/// abandoned only when there is another route, so a slow cluster is not slowed further by repetitions; (4) an attempt whose
/// repetition would have an unknown outcome, because the primaries have just changed, is abandoned only at an unreachable
/// node; (5) where fallbacks could accept it, no call runs without a term until no election has been possible for
/// <see cref="ReconnectGrace"/>.</para>
/// <para><see cref="RoutedCall.BeginAttempt"/> asserts invariants 1 and 2, and <c>PartitionRouteSpec</c> checks all five.</para>
/// </summary>
internal sealed class PartitionRoute
{
    /// <summary>The interval between ticks while <see cref="NeedsTick"/> holds.</summary>
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(40);

    /// <summary>
    /// The number of refusals after which a busy reply, such as for a full disk, is returned to the client. The retries leave
    /// time for a failover to another primary.
    /// </summary>
    public const int MaxBusyAttempts = 6;

    /// <summary>
    /// A route that had a call within this time replaces an unhealthy leader without waiting for the next call. It waits for
    /// <see cref="IdleLookupDelay"/> first, so that the partitions with stuck calls have their elections before it.
    /// </summary>
    public static readonly TimeSpan ActiveFor = TimeSpan.FromSeconds(10);

    public static readonly TimeSpan IdleLookupDelay = TimeSpan.FromMilliseconds(240);

    /// <summary>
    /// How long calls wait for a majority to return. While one primary is down, a reconnect between the other two would otherwise
    /// let both lead, each with fallbacks.
    /// </summary>
    public static readonly TimeSpan ReconnectGrace = TimeSpan.FromMilliseconds(500);

    /// <summary>A stalled partition's share of the requests that a node and its links can hold.</summary>
    public const int MaxStalledCalls = 1024;

    /// <summary>The number of lookups after which their interval doubles, up to <see cref="MaxLookupInterval"/>.</summary>
    private const int FastLookups = 8;

    private static readonly TimeSpan MaxLookupInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DeclinedFor = TimeSpan.FromSeconds(1);

    /// <summary>Twice the margin of the proof, because the primaries may learn of their change later than this node.</summary>
    private static readonly TimeSpan UnprovableFor = 2 * EarlierAttempts.Margin;

    private static readonly RetrySchedule Retries = new(MaxAttempts: int.MaxValue, ImmediateRetries: 1, MaxDoublings: 3);

    /// <summary>Each of a move's three epochs and two elections can refuse a call, which a pause would not help.</summary>
    private static readonly RetrySchedule RetriesInMove = Retries with { ImmediateRetries = 5 };

    /// <summary>The attempts in the order of sending. Those that have ended are removed when they reach the head.</summary>
    private readonly Queue<(RoutedCall Call, int Attempt)> _sent = new();

    private readonly Queue<RoutedCall> _waiting = new();
    private readonly Dictionary<NodeId, TimeSpan> _declinedUntil = [];
    private Term _term;
    private NodeId _via;

    /// <summary>The lowest term that may still be used.</summary>
    private Term _minTerm = Term.None.Above();

    private int _lookups;
    private TimeSpan _nextLookup;
    private TimeSpan _nextIdleLookup;
    private TimeSpan _activeUntil;
    private TimeSpan _countedAt;

    /// <summary>The end of the <see cref="ReconnectGrace"/> after the last candidate was lost; null once one is back.</summary>
    private TimeSpan? _graceUntil;

    /// <summary>The primaries cannot prove that a call from before this time had no effect.</summary>
    private TimeSpan _provableFrom = TimeSpan.MinValue;

    /// <summary>The number of calls that wait for a route or a retry.</summary>
    public int Waiting => _waiting.Count;

    public bool NeedsTick { get; private set; }

    /// <summary>Whether <see cref="MaxStalledCalls"/> are open, and the oldest arrived before the given time.</summary>
    public bool IsFullSince(TimeSpan time, TimeSpan now)
    {
        if (_sent.Count + _waiting.Count < MaxStalledCalls) return false;
        DropEnded(now);
        if (OldestCall() is not { } oldest || oldest.ArrivedAt >= time) return false;

        // One call that waits for a reserved key keeps all the ended ones behind it in the queue. If they counted, a partition
        // that answers promptly would refuse its calls.
        if (_countedAt != now) DropAllEnded();
        _countedAt = now;
        return _sent.Count + _waiting.Count >= MaxStalledCalls;
    }

    public void OnCall(RoutedCall call, in PartitionView view, List<RouteEffect> effects)
    {
        // An idle route does not notice that the candidates have reconnected to each other. With the expired grace of that
        // outage, the next brief reconnect would at once let a call run without a term.
        if (view.Now >= _activeUntil && Preferred(view) is not null) _graceUntil = null;
        _activeUntil = view.Now + ActiveFor;
        if (IsUsable(view)) Send(call, effects);
        else _waiting.Enqueue(call);
        Advance(view, effects, releaseWaiting: false);
    }

    /// <summary>Handles an attempt that the driver has ended, and whose reply is not final.</summary>
    public void OnAttemptFailed(
        RoutedCall call, AttemptFailure failure, in PartitionView view, List<RouteEffect> effects, bool isInMove = false)
    {
        if (failure == AttemptFailure.Interrupted) call.OnInterrupted();

        // An interrupted attempt may still be on its way. In the same term, it could run after the repetition has found no trace
        // of it, and the request would be applied twice. A deposed leader would only refuse the call again.
        if (failure is AttemptFailure.NotLeader or AttemptFailure.Interrupted)
        {
            AbandonTerm(call.Term);
        }
        else
        {
            var retries = isInMove && failure == AttemptFailure.Unavailable ? RetriesInMove : Retries;
            call.Refusals++;
            call.NotBefore = view.Now + retries.PauseAfter(call.Refusals);
        }

        if (!MayRetry(call, failure, view.Now)) effects.Add(new RouteEffect.Fail(call));
        else if (IsUsable(view) && call.NotBefore <= view.Now) Send(call, effects);
        else _waiting.Enqueue(call);
        Advance(view, effects, releaseWaiting: false);
    }

    /// <summary>Handles the reply to a <see cref="RouteEffect.Lookup"/> with this candidate and first hop.</summary>
    public void OnLookupResult(
        NodeId candidate, NodeId via, ElectionResult result, in PartitionView view, List<RouteEffect> effects)
    {
        if (result.Status == Candidacy.Declined)
        {
            OnDeclined(candidate, view.Now);
        }
        else if (result.Status == Candidacy.Outvoted)
        {
            // Only the preferred candidate's reply leads to further lookups, so that they cannot form a cycle.
            if (candidate == Preferred(view)) OnOutvoted(candidate, result, view, effects);
        }
        else
        {
            OnLeads(result.Term, via, view);
        }
        Advance(view, effects, releaseWaiting: true);
    }

    /// <summary>Handles a change in the health or reachability of any node.</summary>
    public void OnAvailabilityChanged(in PartitionView view, List<RouteEffect> effects)
    {
        LookUpSoon();
        _nextIdleLookup = view.Now + IdleLookupDelay;
        if (Preferred(view) is not null) _graceUntil = null;
        RescueStuck(view);
        Advance(view, effects, releaseWaiting: true);
    }

    public void OnPrimariesChanged(TimeSpan now) => _provableFrom = now + UnprovableFor;

    /// <summary>Starts the election that new primaries need, if the route is in use, so that later calls do not wait.</summary>
    public void LookAhead(in PartitionView view, List<RouteEffect> effects)
    {
        _declinedUntil.Clear();
        LookUpSoon();
        if (view.Now < _activeUntil && Preferred(view) is { } next) effects.Add(new RouteEffect.Lookup(next, next, _minTerm));
    }

    public void OnTick(in PartitionView view, List<RouteEffect> effects)
    {
        // The candidates may have declined only because they were reconnecting to each other.
        if (view.Now < _graceUntil) _declinedUntil.Clear();
        Advance(view, effects, releaseWaiting: true);
    }

    public bool IsUsable(in PartitionView view) => _term >= _minTerm && view.IsRoutable(_via);

    private static bool MayRetry(RoutedCall call, AttemptFailure failure, TimeSpan now)
    {
        // The client has stopped waiting, and may have written a newer value, which this call would overwrite.
        if (call.Deadline <= now) return false;

        // A full disk keeps refusing. The client should learn that reason, and not wait for its timeout.
        if (failure == AttemptFailure.Busy && call.Refusals >= MaxBusyAttempts) return false;

        // A strong key remembers only its last few writes. A delayed attempt that arrived after the repetition, and after enough
        // other writes, would be applied again.
        return !call.MayHaveRun || call.AllowsConcurrentAttempts;
    }

    private void OnDeclined(NodeId candidate, TimeSpan now)
    {
        // The next candidate is asked at once. Further replies to earlier lookups do not reset the interval again.
        var isAlreadySkipped = now < _declinedUntil.GetValueOrDefault(candidate);
        if (!isAlreadySkipped) LookUpSoon();

        // This node finds the candidate healthy, and would otherwise keep asking it, although another one can win.
        _declinedUntil[candidate] = now + DeclinedFor;

        // The leader has lost its majority or its partition, and would refuse every call.
        if (candidate == _term.Leader) AbandonTerm(_term);
    }

    private void OnLeads(Term term, NodeId via, in PartitionView view)
    {
        // A delayed result names a term that was abandoned or replaced. An interrupted call would be repeated in the very term in
        // which its first attempt can still run.
        if (term < _minTerm) return;

        // A late result arrives over the bad link that a relay has replaced. The calls would return to that link.
        var isWorseHop = term == _term && !view.IsHealthy(via) && view.IsRoutable(_via);
        if (isWorseHop) return;
        _term = term;
        _minTerm = term;
        _via = via;
        RescueStuck(view);
    }

    /// <summary>Looks up the incumbent after a failed election, through a relay if this node finds it unhealthy.</summary>
    private void OnOutvoted(NodeId candidate, ElectionResult result, in PartitionView view, List<RouteEffect> effects)
    {
        var leader = result.Term.Leader;
        var hop = leader;
        if (!view.IsHealthy(leader)) hop = view.IsRoutable(result.Relay) ? result.Relay : candidate;

        // The voters know only that the term was promised. Its leader may never have won it, or may have restarted since.
        var isPresentRoute = result.Term == _term && hop == _via && IsUsable(view);
        if (!isPresentRoute) effects.Add(new RouteEffect.Lookup(leader, hop, _minTerm));
        if (view.IsHealthy(leader) || result.Relay != leader) return;

        // No voter finds the leader healthy, so the candidate lost because a voter suspects it too. Another primary may win.
        foreach (var node in view.PreferenceList.AllPrimaries)
        {
            if (node != candidate && view.IsHealthy(node)) effects.Add(new RouteEffect.Lookup(node, node, _minTerm));
        }
    }

    private void Send(RoutedCall call, List<RouteEffect> effects)
    {
        Invariant.Check(_term >= _minTerm, "no attempt is sent in an abandoned term");
        call.BeginAttempt(_term, _via);
        _sent.Enqueue((call, call.Attempts));
        effects.Add(new RouteEffect.Send(call));
    }

    /// <summary>Stops using a term and all lower ones.</summary>
    private void AbandonTerm(Term term)
    {
        // A late failure of an old attempt would lower the bound, and make an abandoned term usable again.
        if (term < _minTerm) return;
        _minTerm = term.Above();
        LookUpSoon();
    }

    private void LookUpSoon()
    {
        _lookups = 0;
        _nextLookup = TimeSpan.Zero;
    }

    /// <summary>
    /// Abandons the attempts that went to an unhealthy node, or through a relay to one, if the route has changed since.
    /// </summary>
    private void RescueStuck(in PartitionView view)
    {
        // Without another route, abandoning an attempt would only give up a reply that may still come.
        if (!IsUsable(view)) return;
        foreach (var (call, attempt) in _sent)
        {
            if (!IsStuck(call, view)) continue;

            // Such a call is not repeated, so its only chance of a known outcome is this attempt.
            if (!call.AllowsConcurrentAttempts || call.Deadline <= view.Now) continue;

            // The reply may have reached the client just now, on another thread. The call would then be answered twice.
            var wasOpen = call.TryEndAttempt(attempt);
            if (!wasOpen) continue;

            // The attempt may still run. Even if only the relay has changed, the repetition needs a higher term.
            call.OnInterrupted();
            call.AwaitsRepetition = true;
            AbandonTerm(call.Term);
            _waiting.Enqueue(call);
        }
    }

    /// <summary>Whether the last attempt depends on a node that the route no longer uses, and that is not worth a wait.</summary>
    private bool IsStuck(RoutedCall call, in PartitionView view)
    {
        if (call.Via != _via && !IsWorthWaiting(call, call.Via, view)) return true;
        return call.Term.Leader != _term.Leader && !IsWorthWaiting(call, call.Term.Leader, view);
    }

    private bool IsWorthWaiting(RoutedCall call, NodeId node, in PartitionView view)
    {
        if (view.IsHealthy(node)) return true;
        if (!view.IsRoutable(node)) return false;

        // A node joins, and is slow when it first leads. The new primaries cannot prove that a call from that time had no effect,
        // so its repetition would return an unknown outcome although no node has failed.
        return call.ArrivedAt < _provableFrom && call.NeedsProof;
    }

    /// <summary>A reconnect takes a round trip each for TCP, TLS, the preamble and the handshake.</summary>
    private static TimeSpan GraceOf(in PartitionView view) => view.PreferenceList.Fallbacks.IsEmpty
        ? TimeSpan.Zero
        : ReconnectGrace + (4 * view.AllowanceForMajority(static _ => true));

    private void DropEnded(TimeSpan now)
    {
        while (_sent.TryPeek(out var head) && (!head.Call.IsOpen(head.Attempt) || head.Call.Deadline <= now)) _sent.Dequeue();
    }

    /// <summary>Also removes the ended attempts that are not at the head.</summary>
    private void DropAllEnded()
    {
        for (var left = _sent.Count; left > 0; left--)
        {
            var next = _sent.Dequeue();
            if (next.Call.IsOpen(next.Attempt)) _sent.Enqueue(next);
        }
    }

    private RoutedCall? OldestCall()
    {
        if (_sent.TryPeek(out var head)) return head.Call;
        return _waiting.Count > 0 ? _waiting.Peek() : null;
    }

    private void Advance(in PartitionView view, List<RouteEffect> effects, bool releaseWaiting)
    {
        DropEnded(view.Now);
        var preferred = Preferred(view);

        // Only a usable route ends the grace here. Each tick makes the candidates that have declined eligible again. If that
        // restarted the grace, it would never end, and a side without a majority would serve no call.
        if (preferred is null) _graceUntil ??= view.Now + GraceOf(view);
        else if (_graceUntil is not null && IsUsable(view)) _graceUntil = null;

        // One primary is down, and the link between the other two reconnects. Without the grace, both would lead with fallbacks,
        // and two increments could return the same number.
        var mayElect = preferred is not null || view.Now < _graceUntil;
        if (releaseWaiting || !mayElect) ReleaseWaiting(mayElect, view, effects);

        var isSettled = IsUsable(view) && _via == preferred && _term.Leader == preferred;
        if (isSettled) LookUpSoon();

        var hasCalls = _sent.Count + _waiting.Count > 0;
        var needsLookup = !isSettled && preferred is not null && (hasCalls || IsActiveAndUnhealthy(view));
        var isLookupDue = view.Now >= _nextLookup && (hasCalls || view.Now >= _nextIdleLookup);
        if (needsLookup && isLookupDue) LookUp(preferred!.Value, view, effects);

        // A lookup or its result may be lost, and an election has no timer. Only the ticks repeat it.
        NeedsTick = needsLookup || _waiting.Count > 0;
    }

    /// <summary>Whether the route had a recent call, and the next one would go to an unhealthy node.</summary>
    private bool IsActiveAndUnhealthy(in PartitionView view) => view.Now < _activeUntil && !view.IsHealthy(_via);

    private void LookUp(NodeId candidate, in PartitionView view, List<RouteEffect> effects)
    {
        _lookups++;
        _nextLookup = view.Now + IntervalAfter(_lookups) + view.Distances.AllowanceFor(candidate);
        _nextIdleLookup = view.Now + MaxLookupInterval;
        effects.Add(new RouteEffect.Lookup(candidate, candidate, _minTerm));
    }

    /// <summary>
    /// Returns the pause before a lookup is repeated. It grows from the first retry on: all partitions of a failed leader hold
    /// elections at once, and rapid retries would overload the other nodes.
    /// </summary>
    private static TimeSpan IntervalAfter(int lookups)
    {
        var interval = TickInterval * (Math.Min(lookups, 3) << Math.Clamp(lookups - FastLookups, 0, 4));
        return interval < MaxLookupInterval ? interval : MaxLookupInterval;
    }

    private void ReleaseWaiting(bool mayElect, in PartitionView view, List<RouteEffect> effects)
    {
        Invariant.Check(mayElect || _graceUntil <= view.Now, "no call runs without a term before the grace has ended");
        var isUsable = IsUsable(view);
        for (var left = _waiting.Count; left > 0; left--)
        {
            var call = _waiting.Dequeue();

            // Its client has the reply, and may have written since.
            if (call.IsAnsweredLate) continue;

            var isDue = isUsable && call.NotBefore <= view.Now;

            // Candidates decline for a moment after a long pause. Only this route knows the leaders of the earlier attempts, so a
            // repetition by the sender could not prove that they had no effect.
            var awaitsLeader = mayElect || (call.MayHaveRun && view.ReachesMajority);
            var keepsWaiting = call.Deadline > view.Now && awaitsLeader && !isDue;
            if (keepsWaiting)
            {
                _waiting.Enqueue(call);
                continue;
            }
            call.AwaitsRepetition = false;

            // After its deadline, a call could overwrite what its client has written since.
            if (call.Deadline <= view.Now) effects.Add(new RouteEffect.Fail(call));
            else if (!awaitsLeader) effects.Add(new RouteEffect.NoLeader(call));
            else Send(call, effects);
        }
    }

    /// <summary>
    /// Returns the node that should lead: the first healthy candidate or, if all are slow, the present leader. Returns null if
    /// no election can succeed.
    /// </summary>
    private NodeId? Preferred(in PartitionView view)
    {
        if (!view.ReachesMajority) return null;
        NodeId? slow = null;
        foreach (var node in view.PreferenceList.Candidates)
        {
            if (!view.IsRoutable(node) || view.Now < _declinedUntil.GetValueOrDefault(node)) continue;
            if (!view.IsSlow(node)) return node;

            // In an overloaded cluster, replacing one slow leader by another would only add elections and repetitions.
            if (slow is null || node == _term.Leader) slow = node;
        }
        return slow;
    }
}
