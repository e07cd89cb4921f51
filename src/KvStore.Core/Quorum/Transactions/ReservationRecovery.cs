using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// Ends a reservation in place of its coordinator. It confirms that the reservation exists, gets the decision, and applies it.
/// Any number of nodes may do this concurrently, also while the coordinator is alive. After a failure, the replica that reported
/// the reservation reports it again.
/// </summary>
/// <param name="reservation">The reservation.</param>
/// <param name="timeout">The time allowed for each step.</param>
internal sealed class ReservationRecovery(Reservation reservation, TimeSpan timeout) : IStepSequence
{
    /// <summary>
    /// How long the deciding partition may be unreachable. The part is then aborted, so that its keys become available, although
    /// the other parts may have run.
    /// </summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);

    private TimeSpan _givesUpAt;

    /// <summary>Whether the part was aborted without a decision.</summary>
    public bool HasGivenUp { get; private set; }

    public void Start(TimeSpan now, List<StepRequest> requests) => requests.Add(Request(StepKind.Inspect, now));

    public void OnResult(StepRequest request, StepResult result, TimeSpan now, List<StepRequest> requests)
    {
        switch (request.Step.Kind, result.Outcome)
        {
            case (StepKind.Inspect, StepOutcome.Reserved) when _givesUpAt == default || now < _givesUpAt:
                if (_givesUpAt == default) _givesUpAt = now + MaxWait;
                requests.Add(Request(StepKind.Resolve, now));
                break;
            case (StepKind.Inspect, StepOutcome.Reserved):
                HasGivenUp = true;
                requests.Add(Request(StepKind.Abort, now));
                break;
            case (StepKind.Resolve, StepOutcome.Committed):
                requests.Add(Request(StepKind.Commit, now));
                break;
            case (StepKind.Resolve, StepOutcome.Aborted):
                requests.Add(Request(StepKind.Abort, now));
                break;
            case (StepKind.Resolve, _):
                // If this node cannot reach the reservation either, the fault is its own, and the wait starts anew.
                requests.Add(Request(StepKind.Inspect, now + RetryAfter) with { Delay = RetryAfter });
                break;
        }
    }

    private StepRequest Request(StepKind kind, TimeSpan now) => new(
        new BucketKey(reservation.Bucket, kind == StepKind.Resolve ? reservation.Decider : reservation.Keys[0]),
        new TransactionStep(kind, reservation.Transaction) { ChangedKeys = reservation.ChangedKeys }, now + timeout);
}
