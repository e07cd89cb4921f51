namespace KvStore.Core.Routing;

/// <summary>
/// Decides when a node sends a request to its own coordinator again, always under the same id. Its owner calls
/// <see cref="Begin"/> and <see cref="OnReply"/> in turn until one returns null, and only sends and waits. It is a mutable
/// struct, so that a request allocates nothing for it: do not copy it. Not thread-safe.
/// <para>Invariants: (1) at most one attempt is in flight, and none follows the end; (2) once <see cref="MayHaveRun"/> is true,
/// it stays true; (3) no attempt begins at or after the deadline.</para>
/// </summary>
/// <param name="kind">The kind of the request.</param>
/// <param name="deadline">The time by which all attempts must finish.</param>
internal struct RequestAttempts(RequestKind kind, TimeSpan deadline)
{
    /// <summary>The wait beyond an attempt's budget, so that the coordinator's own reply to a timeout arrives first.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(500);

    /// <summary>Three attempts: one for each primary when N is 3.</summary>
    private static readonly RetrySchedule Plain = new(MaxAttempts: 3, ImmediateRetries: 2, MaxDoublings: 0);

    private static readonly RetrySchedule Commands = new(MaxAttempts: int.MaxValue, ImmediateRetries: 1, MaxDoublings: 4);

    // In this order, the fields fit into 16 bytes.
    private readonly TimeSpan _deadline = deadline;
    private int _count;
    private readonly RequestKind _kind = kind;

    /// <summary>
    /// Whether an attempt may have taken effect. Later attempts are then repeats, and a failure is an unknown outcome.
    /// </summary>
    public bool MayHaveRun { get; private set; }

    public bool IsInFlight { get; private set; }

    public bool HasEnded { get; private set; }

    /// <summary>Begins an attempt and returns its budget. Returns null and ends the request if no time remains.</summary>
    public TimeSpan? Begin(TimeSpan now)
    {
        Invariant.Check(!IsInFlight && !HasEnded);
        HasEnded = now >= _deadline;
        if (HasEnded) return null;
        IsInFlight = true;
        _count++;
        return _deadline - now;
    }

    /// <summary>Ends the attempt in flight. Returns the pause before the next one, or null if the request has ended.</summary>
    public TimeSpan? OnReply(RequestOutcome reply, TimeSpan now, bool isCancelled = false)
    {
        Invariant.Check(IsInFlight);
        IsInFlight = false;
        MayHaveRun |= _kind != RequestKind.IdempotentTableCall
            && reply is RequestOutcome.Interrupted or RequestOutcome.Unconfirmed or RequestOutcome.Lost;
        var schedule = _kind == RequestKind.Plain ? Plain : Commands;
        var pause = schedule.PauseAfter(_count);
        HasEnded = isCancelled || !IsRetried(reply) || !schedule.Allows(_count, _deadline - now - pause);
        return HasEnded ? null : pause;
    }

    private readonly bool IsRetried(RequestOutcome reply) => reply switch
    {
        _ when _kind == RequestKind.SingleAttempt => false,
        RequestOutcome.Unreachable or RequestOutcome.StaleRing or RequestOutcome.Interrupted => true,
        // An overloaded node sheds new requests, but finishes the work that has begun.
        RequestOutcome.Busy => MayHaveRun || _kind == RequestKind.Step,
        // Tables are called only once this node has their bucket, so the other node's ring is behind.
        RequestOutcome.NoBucket => _kind is RequestKind.RecordedTableCall or RequestKind.IdempotentTableCall,
        // DynamoDB's API cannot report an unknown outcome as such, so the remaining time is spent on learning it.
        RequestOutcome.Contention or RequestOutcome.NoQuorum or RequestOutcome.Unconfirmed =>
            MayHaveRun && _kind == RequestKind.RecordedTableCall,
        _ => false,
    };
}
