using KvStore.Core.Identity;
using KvStore.Core.Transactions;

namespace KvStore.Core.SloppyCommit;

/// <summary>
/// Ends the reservation of a sloppy commit in place of its coordinator. It confirms that the reservation exists, gets the
/// decision, and applies it. Any number of nodes may do this concurrently, also while the coordinator is alive. After a failure,
/// the replica that reported the reservation reports it again.
/// <para>Invariant: only the decision ends the reservation, however long that is unavailable.</para>
/// </summary>
/// <param name="reservation">The reservation.</param>
/// <param name="timeout">The time allowed for each step.</param>
internal sealed class ReservationRecovery(Reservation reservation, TimeSpan timeout) : IStepSequence
{
    /// <summary>Whether the reservation has ended.</summary>
    public bool IsDone { get; private set; }

    public void Start(TimeSpan now, List<StepRequest> requests) => requests.Add(Request(StepKind.Inspect, now));

    public void OnResult(StepRequest request, StepResult result, TimeSpan now, List<StepRequest> requests)
    {
        switch (request.Step.Kind, result.Outcome)
        {
            case (StepKind.Inspect, StepOutcome.Reserved):
                requests.Add(Request(StepKind.Resolve, now));
                break;
            case (StepKind.Resolve, StepOutcome.Committed):
                requests.Add(Request(StepKind.Commit, now));
                break;
            case (StepKind.Resolve, StepOutcome.Aborted):
                requests.Add(Request(StepKind.Abort, now));
                break;
            default:
                IsDone = result.Outcome is StepOutcome.Released or StepOutcome.Committed;
                break;
        }
    }

    private StepRequest Request(StepKind kind, TimeSpan now) => new(
        new BucketKey(reservation.Bucket, kind == StepKind.Resolve ? reservation.Decider : reservation.Keys[0]),
        new TransactionStep(kind, reservation.Transaction) { ChangedKeys = reservation.ChangedKeys }, now + timeout);
}
