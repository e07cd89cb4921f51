using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// Ends a prepared part in place of its coordinator: it proposes an abort, and sends the chosen decision to the part's leader.
/// Any number of nodes may do this concurrently, also while the coordinator is alive. Without a decision it does nothing, and the
/// part's holder reports it again.
/// </summary>
/// <param name="name">The part's transaction.</param>
/// <param name="key">The key by which the part was routed.</param>
/// <param name="timeout">The time allowed for each step.</param>
internal sealed class PartRecovery(TransactionName name, BucketKey key, TimeSpan timeout) : IStepSequence
{
    /// <summary>The checks after which any part is overdue if its coordinator's node is down or has restarted.</summary>
    public const int MinChecks = 3;

    /// <summary>The most checks after which a part is overdue.</summary>
    public const int MaxChecks = 15;

    private const int KeysPerCheck = 32;

    /// <summary>The chosen decision; null until it is known.</summary>
    public TransactionDecision? Decision { get; private set; }

    /// <summary>
    /// Returns the number of checks, a second apart, after which a part is overdue although its coordinator's node runs. One with
    /// many keys may belong to a script with as many in every partition, whose other parts take seconds to prepare.
    /// </summary>
    public static int ChecksBefore(int keys) => Math.Min(MinChecks + (keys / KeysPerCheck), MaxChecks);

    public void Start(TimeSpan now, List<StepRequest> requests) =>
        requests.Add(new StepRequest(key, new TransactionStep(StepKind.Propose, name), now + timeout));

    public void OnResult(StepRequest request, StepResult result, TimeSpan now, List<StepRequest> requests)
    {
        if (result.Decision is not { } chosen) return;
        Decision = chosen;
        var finish = new TransactionStep(StepKind.Finish, name)
        {
            Round = TransactionStep.LastRound,
            Decision = chosen,
            IsRecovery = true,
        };
        requests.Add(new StepRequest(key, finish, now + timeout));
    }
}
