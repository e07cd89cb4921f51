using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// A protocol that consists of transaction steps. Its driver sends each step, retries it until its deadline, and reports exactly
/// one result. The sequence has ended when no step is in flight. Not thread-safe.
/// </summary>
internal interface IStepSequence
{
    void Start(TimeSpan now, List<StepRequest> requests);

    void OnResult(StepRequest request, StepResult result, TimeSpan now, List<StepRequest> requests);
}

/// <summary>A step to send.</summary>
/// <param name="Key">The key by which it is routed.</param>
/// <param name="Step">The step.</param>
/// <param name="Deadline">The end of its attempts, on the node's monotonic clock.</param>
internal sealed record StepRequest(BucketKey Key, TransactionStep Step, TimeSpan Deadline)
{
    /// <summary>The time to wait before the first attempt.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>A number by which its sequence recognizes it.</summary>
    public int Index { get; init; }
}
