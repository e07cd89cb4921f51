using KvStore.Client.Routing;
using KvStore.Core.Identity;
using KvStore.Core.Routing;

namespace KvStore.Client.Requests;

/// <summary>
/// The retry state machine of one request. It decides which node to try, when to try the next, and when to give up. Pure; has a
/// single owner.
/// <para>Invariants:
/// 1. It finishes exactly once, no later than its deadline.
/// 2. All attempts carry the same request id, so that a write is applied once however often it is sent.
/// 3. An attempt after the first is made only if the retry budget allows it, or if it replaces one that was never sent.
/// 4. A write that was sent and got no reply is never reported as not done.
/// 5. An attempt that has timed out may still finish the request, because its node may only be slow.
/// 6. A write is neither sent again nor finished while an earlier attempt can still start. That attempt could otherwise overwrite
///    the application's next write.
/// 7. A write that may have been applied counts as not applied again only when every attempt has been answered, and each one
///    that could run was refused.</para>
/// </summary>
internal sealed class RequestRun(
    IReadOnlyList<NodeId> order, RunLimits limits, RetryBudget budget, Func<NodeId, bool> isSlow, double jitter)
{
    /// <summary>The part of the remaining time that a node gets. The rest lets its error arrive before the deadline.</summary>
    private const double NodeShare = 0.9;

    private readonly RetrySchedule _schedule = new(limits.MaxAttempts, ImmediateRetries: 0, MaxDoublings: 6);
    private readonly List<NodeId> _overdue = [];
    private readonly List<Attempt> _open = new(capacity: 1);
    private ReplyVerdict? _last;
    private TimeSpan? _nextAt;
    private TimeSpan? _hedgeAt;
    private int _position;

    /// <summary>The attempts that were withdrawn from a slow node before they were sent.</summary>
    private int _diverted;

    /// <summary>The node of the latest attempt that was not marked as a repeat.</summary>
    private NodeId _firstTarget;

    /// <summary>Whether a reply has left the outcome open, so that no refusal can settle it.</summary>
    private bool _isInDoubt;

    /// <summary>Whether a repeat has found no reply. Only the node of the first attempt can then tell the outcome.</summary>
    private bool _isLookedUp;

    /// <summary>Selects the nodes that get no attempt while the order has another. They can change during the run.</summary>
    public Func<NodeId, bool> IsOutOfReach { private get; init; } = static _ => false;

    /// <summary>The number of attempts made.</summary>
    public int Attempts { get; private set; }

    /// <summary>Whether an attempt may have applied the write without confirming it.</summary>
    public bool MayBeApplied { get; private set; }

    /// <summary>The start of the earliest attempt that may have applied the write.</summary>
    public TimeSpan FirstSentAt { get; private set; }

    public bool IsFinished { get; private set; }

    /// <summary>The next time at which <see cref="OnDue"/> must be called.</summary>
    public TimeSpan DueAt
    {
        get
        {
            var due = limits.Deadline;
            foreach (var attempt in _open) due = Earlier(due, attempt.Until);
            return Earlier(Earlier(due, _nextAt ?? due), _hedgeAt ?? due);
        }
    }

    /// <summary>Whether invariant 6 applies.</summary>
    private bool IsExclusive => !limits.IsRead;

    /// <summary>
    /// The attempts that count toward the limit. If diverted ones did, a few connections that open slowly would use it up at
    /// once, and the request would wait for the last of them until its deadline.
    /// </summary>
    private int CountedAttempts => Attempts - _diverted;

    /// <summary>Whether a final reply has arrived.</summary>
    private bool IsDecided => _last is { IsFinal: true };

    public void Start(TimeSpan now, List<RunEffect> effects)
    {
        budget.OnRequest(now);
        _hedgeAt = limits.HedgeAfter is { } after ? now + after : null;
        Ask(now, effects);
    }

    /// <summary>Starts the run after a pause.</summary>
    public void StartLater(TimeSpan now, TimeSpan pause)
    {
        budget.OnRequest(now);
        _hedgeAt = limits.HedgeAfter is { } after ? now + pause + after : null;
        _nextAt = now + pause;
    }

    /// <summary>Sets the function that withdraws the newest attempt, and returns true if that was never sent.</summary>
    public void SetWithdraw(Func<bool> withdraw) => _open[^1].Withdraw = withdraw;

    /// <param name="verdict">The classified reply.</param>
    /// <param name="from">The node that replied, if known.</param>
    /// <param name="now">The monotonic time.</param>
    /// <param name="effects">Receives the effects to perform.</param>
    public void OnReply(ReplyVerdict verdict, NodeId? from, TimeSpan now, List<RunEffect> effects)
    {
        if (IsFinished) return;
        var index = from is { } node ? IndexOfOpen(node) : -1;
        var late = from is { } slow ? _overdue.IndexOf(slow) : -1;
        var isContacted = index >= 0 || late >= 0;
        // Only the reply proves that a repeat did not run: the node may know of a newer, strong bucket with this name.
        var isLookup = IsExclusive && limits.RepeatsAreLookups && isContacted && from != _firstTarget && verdict.IsForgotten;
        _isInDoubt |= !isContacted || (verdict.MayBeApplied && !isLookup);
        _isLookedUp |= isLookup;
        // A reply from a node that was not contacted is attributed to the oldest attempt.
        if (!isContacted)
        {
            index = _open.Count > 0 ? 0 : -1;
            late = _overdue.Count > 0 ? 0 : -1;
        }
        // A node with two attempts may have answered the older one.
        if (late >= 0 && (index < 0 || IsExclusive)) _overdue.RemoveAt(late);
        else if (index >= 0 && IsExclusive && verdict.MayStillStart && !isLookup) _open[index].IsAnswered = true;
        else if (index >= 0) _open.RemoveAt(index);
        if (!IsDecided) _last = verdict;
        MayBeApplied |= verdict.MayBeApplied;
        if (IsExclusive && !IsDecided && !_isInDoubt && _open.Count + _overdue.Count == 0) MayBeApplied = _isLookedUp = false;
        if (IsDecided) FinishWhenSafe(effects);
        // The jitter keeps clients from retrying in step.
        else TryNext(now, effects, _schedule.PauseAfter(Attempts, 0.5 + jitter));
    }

    public void OnDue(TimeSpan now, List<RunEffect> effects)
    {
        if (IsFinished) return;
        var ended = _open.RemoveAll(attempt =>
        {
            if (now < attempt.Until) return false;
            if (attempt.IsAnswered || attempt.TryWithdraw()) return true;
            _overdue.Add(attempt.Node);
            MayBeApplied = true;
            return true;
        });
        if (now >= limits.Deadline) Finish(effects);
        else if (IsDecided) FinishWhenSafe(effects);
        else if (_nextAt <= now) Ask(now, effects);
        else if (ended > 0) TryNext(now, effects, TimeSpan.Zero);
        else if (_hedgeAt <= now) Hedge(now, effects);
    }

    /// <summary>Turns to the next node if the request waits only for a slow one, unless it is a write that was sent.</summary>
    public void OnSlow(NodeId node, TimeSpan now, List<RunEffect> effects)
    {
        if (IsFinished || _open is not [var attempt] || attempt.Node != node) return;
        if (order.All(IsAvoided) || !_schedule.Allows(CountedAttempts, limits.Deadline - now)) return;
        if (attempt.TryWithdraw())
        {
            _open.Clear();
            _diverted++;
        }
        else if (!limits.IsRead || !budget.TrySpend(now))
        {
            return;
        }
        Ask(now, effects);
    }

    private int IndexOfOpen(NodeId node)
    {
        for (var i = 0; i < _open.Count; i++)
        {
            if (_open[i].Node == node) return i;
        }
        return -1;
    }

    private void TryNext(TimeSpan now, List<RunEffect> effects, TimeSpan pause)
    {
        if (_open.Count > 0 || _nextAt is not null) return;
        // The remaining attempts are kept for the case that the late node refuses the write.
        if (_isLookedUp && !_isInDoubt && _overdue.Count > 0) return;
        if ((limits.IsUnrepeatable && MayBeApplied)
            || !_schedule.Allows(CountedAttempts, limits.Deadline - now - pause) || !budget.TrySpend(now))
        {
            if (_overdue.Count == 0) Finish(effects);
        }
        else if (pause > TimeSpan.Zero) _nextAt = now + pause;
        else Ask(now, effects);
    }

    private void Hedge(TimeSpan now, List<RunEffect> effects)
    {
        _hedgeAt = null;
        var mayHedge = _open.Count == 1 && order.Count(node => !IsOutOfReach(node)) > 1 && CountedAttempts < limits.MaxAttempts;
        if (mayHedge && budget.TrySpend(now)) Ask(now, effects);
    }

    private void Ask(TimeSpan now, List<RunEffect> effects)
    {
        _nextAt = null;
        var node = NextNode();
        if (!MayBeApplied)
        {
            _firstTarget = node;
            FirstSentAt = now;
        }
        Attempts++;
        // No attempt waits for the last one, so it may start until the deadline.
        var until = IsExclusive && CountedAttempts == limits.MaxAttempts
            ? limits.Deadline
            : Earlier(now + limits.AttemptTimeout, limits.Deadline);
        _open.Add(new Attempt(node, until));
        var share = (limits.Deadline - now) * NodeShare;
        var least = Earlier(limits.AttemptTimeout, limits.Deadline - now);
        effects.Add(new RunEffect.Send(node, share > least ? share : least, limits.IsRead ? limits.Deadline : until));
    }

    /// <summary>Returns the next node of the order. A slow node is tried only once, unless all nodes are slow.</summary>
    private NodeId NextNode()
    {
        var skipsOutOfReach = IsOutOfReach(order[_position % order.Count]) && !order.All(IsOutOfReach);
        while (skipsOutOfReach && IsOutOfReach(order[_position % order.Count])) _position++;
        if (_position >= order.Count && !order.All(IsAvoided))
        {
            while (IsAvoided(order[_position % order.Count])) _position++;
        }
        return order[_position++ % order.Count];
    }

    private bool IsAvoided(NodeId node) => isSlow(node) || IsOutOfReach(node);

    private void FinishWhenSafe(List<RunEffect> effects)
    {
        if (IsExclusive) _open.RemoveAll(static attempt => attempt.TryWithdraw());
        if (!IsExclusive || _open.Count == 0) Finish(effects);
    }

    private void Finish(List<RunEffect> effects)
    {
        IsFinished = true;
        effects.Add(new RunEffect.Finish(_last));
    }

    private static TimeSpan Earlier(TimeSpan a, TimeSpan b) => a < b ? a : b;

    /// <summary>An attempt that the run is waiting for.</summary>
    private sealed class Attempt(NodeId node, TimeSpan until)
    {
        public NodeId Node => node;

        public TimeSpan Until => until;

        /// <summary>Whether the node has replied that it does not know the outcome.</summary>
        public bool IsAnswered { get; set; }

        public Func<bool>? Withdraw { get; set; }

        public bool TryWithdraw() => Withdraw?.Invoke() == true;
    }
}

/// <summary>An action that a <see cref="RequestRun"/> requests.</summary>
internal abstract record RunEffect
{
    /// <summary>Sends the request to a node, with a time budget and the time from which it must not start.</summary>
    public sealed record Send(NodeId Node, TimeSpan Budget, TimeSpan StartBy) : RunEffect;

    /// <summary>Ends the run with the deciding reply, or null if there was none.</summary>
    public sealed record Finish(ReplyVerdict? Last) : RunEffect;
}
