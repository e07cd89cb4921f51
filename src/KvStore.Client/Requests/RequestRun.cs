using KvStore.Client.Routing;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Client.Requests;

/// <summary>
/// The retry state machine of one request. It decides which node to try, when to try the next, and when to give up. Pure; has a
/// single owner.
/// <para>Invariants:
/// 1. It finishes exactly once, no later than its deadline.
/// 2. All attempts carry the same request id, so that a write is applied once however often it is sent.
/// 3. An attempt after the first is made only if the retry budget allows it.
/// 4. A write that was sent and got no reply is never reported as not done.
/// 5. An attempt that has timed out may still finish the request, because its node may only be slow.</para>
/// </summary>
internal sealed class RequestRun(
    IReadOnlyList<NodeId> order, RunLimits limits, RetryBudget budget, NodeHealth health, double jitter)
{
    /// <summary>The part of the remaining time that a node gets. The rest lets its error arrive before the deadline.</summary>
    private const double NodeShare = 0.9;

    private readonly RetrySchedule _schedule = new(limits.MaxAttempts, ImmediateRetries: 0, MaxDoublings: 6);
    private readonly List<NodeId> _overdue = [];
    private readonly List<(NodeId Node, TimeSpan Until)> _open = [];
    private ReplyVerdict? _last;
    private TimeSpan? _nextAt;
    private TimeSpan? _hedgeAt;
    private bool _finished;

    /// <summary>The number of attempts made.</summary>
    public int Attempts { get; private set; }

    /// <summary>Whether an attempt may have applied the write without confirming it.</summary>
    public bool MayBeApplied { get; private set; }

    /// <summary>
    /// Withdraws the attempt that timed out, and returns true if it was never sent. Null if that cannot be known.
    /// </summary>
    public Func<bool>? Withdraw { get; set; }

    public bool IsFinished => _finished;

    /// <summary>The next time at which <see cref="OnDue"/> must be called.</summary>
    public TimeSpan DueAt
    {
        get
        {
            var due = limits.Deadline;
            foreach (var (_, until) in _open) due = Earlier(due, until);
            return Earlier(Earlier(due, _nextAt ?? due), _hedgeAt ?? due);
        }
    }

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

    /// <param name="verdict">The classified reply.</param>
    /// <param name="from">The node that replied, if known.</param>
    /// <param name="now">The monotonic time.</param>
    /// <param name="effects">Receives the effects to perform.</param>
    public void OnReply(ReplyVerdict verdict, NodeId? from, TimeSpan now, List<RunEffect> effects)
    {
        if (_finished) return;
        var index = from is { } node ? _open.FindIndex(attempt => attempt.Node == node) : -1;
        var late = from is { } slow ? _overdue.IndexOf(slow) : -1;
        // A reply from a node that was not contacted is attributed to the oldest attempt.
        if (index < 0 && late < 0) (index, late) = (_open.Count > 0 ? 0 : -1, _overdue.Count > 0 ? 0 : -1);
        if (index >= 0)
        {
            health.OnAnswer(_open[index].Node);
            _open.RemoveAt(index);
        }
        else if (late >= 0)
        {
            health.OnAnswer(_overdue[late]);
            _overdue.RemoveAt(late);
        }
        _last = verdict;
        MayBeApplied |= verdict.MayBeApplied;
        if (verdict.IsFinal) Finish(effects);
        // The jitter keeps clients from retrying in step.
        else TryNext(now, effects, _schedule.PauseAfter(Attempts, 0.5 + jitter));
    }

    public void OnDue(TimeSpan now, List<RunEffect> effects)
    {
        if (_finished) return;
        var silent = _open.RemoveAll(attempt =>
        {
            if (now < attempt.Until) return false;
            health.OnSilence(attempt.Node, now);
            _overdue.Add(attempt.Node);
            return true;
        });
        var isWithdrawn = silent > 0 && Withdraw?.Invoke() == true;
        if (isWithdrawn) _overdue.RemoveAt(_overdue.Count - 1);
        MayBeApplied |= silent > 0 && !isWithdrawn;
        if (now >= limits.Deadline)
        {
            MayBeApplied |= _open.Count > 0;
            Finish(effects);
        }
        else if (_nextAt <= now) Ask(now, effects);
        else if (silent > 0) TryNext(now, effects, TimeSpan.Zero);
        else if (_hedgeAt <= now) Hedge(now, effects);
    }

    private void TryNext(TimeSpan now, List<RunEffect> effects, TimeSpan pause)
    {
        if (_open.Count > 0 || _nextAt is not null) return;
        if (!_schedule.Allows(Attempts, limits.Deadline - now - pause) || !budget.TrySpend(now))
        {
            if (_overdue.Count == 0) Finish(effects);
        }
        else if (pause > TimeSpan.Zero) _nextAt = now + pause;
        else Ask(now, effects);
    }

    private void Hedge(TimeSpan now, List<RunEffect> effects)
    {
        _hedgeAt = null;
        if (_open.Count == 1 && order.Count > 1 && Attempts < limits.MaxAttempts && budget.TrySpend(now)) Ask(now, effects);
    }

    private void Ask(TimeSpan now, List<RunEffect> effects)
    {
        _nextAt = null;
        var node = order[Attempts++ % order.Count];
        var until = Earlier(now + limits.AttemptTimeout, limits.Deadline);
        _open.Add((node, until));
        var share = (limits.Deadline - now) * NodeShare;
        effects.Add(new RunEffect.Send(node, share > until - now ? share : until - now));
    }

    private void Finish(List<RunEffect> effects)
    {
        _finished = true;
        effects.Add(new RunEffect.Finish(_last));
    }

    private static TimeSpan Earlier(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
