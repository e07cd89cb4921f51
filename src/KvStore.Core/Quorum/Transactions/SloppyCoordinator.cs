using System.Collections.Immutable;
using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// Runs a transaction across partitions that no log can decide (<see cref="CommitRoutes"/>). It reserves all parts but the first.
/// The first partition then runs its part and records the commit in one batch, and the reserved parts run in parallel.
/// <para>A few parts are reserved one by one, from the last. Many are tried in parallel, without waiting. If some are reserved by
/// another transaction, the coordinator releases the parts before the last of those, and waits for that one.</para>
/// <para>A later part can decide instead. It is then reserved too, so that the decision need not wait out of order.</para>
/// <para>Invariants: (1) a transaction waits for a partition only while it has reserved no earlier one, so transactions cannot
/// deadlock; (2) the decision is requested only if every reservation is acknowledged; (3) after that, a reservation is aborted
/// only if the transaction cannot commit; (4) the decision is removed only after every reservation has ended.</para>
/// </summary>
/// <param name="id">The transaction's id, which is never used again.</param>
/// <param name="parts">The parts, in partition order.</param>
/// <param name="timeout">The time allowed for reaching the decision, and again for each later phase.</param>
/// <param name="decider">The index of the deciding part, without which no other is applied.</param>
internal sealed class SloppyCoordinator(
    RequestId id, ImmutableArray<TransactionPart> parts, TimeSpan timeout, int decider = 0) : IStepSequence
{
    /// <summary>
    /// The most parts that are reserved one by one. Under contention, that is cheaper than trying and releasing.
    /// </summary>
    private const int MaxSequential = 3;

    private readonly Dictionary<BucketKey, int> _indexes = parts.Index().ToDictionary(part => part.Item.Key, part => part.Index);
    private readonly ReadOnlyMemory<byte>[] _replies = new ReadOnlyMemory<byte>[parts.Length];

    /// <summary>The parts that are or may be reserved.</summary>
    private readonly SortedSet<int> _reserved = [];

    /// <summary>The results of the steps that were sent together.</summary>
    private readonly List<(int Part, StepResult Result)> _results = [];
    private int _inFlight;
    private TimeSpan _deadline;

    /// <summary>The last part that is not reserved, or -1.</summary>
    private int _next = parts.Length - 1;

    /// <summary>The outcome for the client; null until it is known. Steps may follow it.</summary>
    public TransactionOutcome? Outcome { get; private set; }

    public void Start(TimeSpan now, List<StepRequest> requests)
    {
        _deadline = now + timeout;
        Advance(mayTry: true, requests);
    }

    public void OnResult(StepRequest request, StepResult result, TimeSpan now, List<StepRequest> requests)
    {
        if (Outcome is not null) return;
        _results.Add((_indexes[request.Key], result));
        if (--_inFlight > 0) return;
        (int Part, StepResult Result)[] results = [.. _results];
        _results.Clear();
        switch (request.Step.Kind, result.Outcome)
        {
            case (StepKind.Reserve or StepKind.TryReserve, _):
                OnReserved(results, now, requests);
                break;
            case (StepKind.Abort, _):
                OnReleased(results, now, requests);
                break;
            case (StepKind.Commit, _):
                OnCommitted(results, now, requests);
                break;
            case (_, StepOutcome.Committed):
                _replies[decider] = result.Reply;
                if (_reserved.Count == 0) OnCommitted([], now, requests);
                else Send(StepKind.Commit, _reserved, now + timeout, requests);
                break;
            case (StepKind.Decide or StepKind.DecideReserved, StepOutcome.Unknown or StepOutcome.ReplyLost):
                Send(StepKind.Resolve, [decider], now + timeout, requests);
                break;
            case (StepKind.Decide or StepKind.DecideReserved, _):
                Abort(RefusalOf(result), now, requests);
                break;
            case (_, StepOutcome.Aborted):
                // The deciding part may still be on a primary that the leader did not read.
                Abort(new TransactionOutcome.Unknown(IsCommitted: false), now, requests);
                break;
            default:
                Outcome = new TransactionOutcome.Unknown(IsCommitted: false);
                break;
        }
    }

    private static TransactionOutcome RefusalOf(StepResult result) => result.Outcome switch
    {
        StepOutcome.Rejected => new TransactionOutcome.Rejected(result.Reply),
        StepOutcome.OverBudget => new TransactionOutcome.NotDone(CommandFailure.OverBudget),
        StepOutcome.Aborted => new TransactionOutcome.NotDone(CommandFailure.Contention),
        _ => new TransactionOutcome.NotDone(result.Failure),
    };

    private void Advance(bool mayTry, List<StepRequest> requests)
    {
        if (mayTry && _next > MaxSequential) Send(StepKind.TryReserve, Enumerable.Range(1, _next), _deadline, requests);
        else if (_next < 0) Send(StepKind.DecideReserved, [decider], _deadline, requests);
        else Send(_next == 0 && decider == 0 ? StepKind.Decide : StepKind.Reserve, [_next], _deadline, requests);
    }

    private void OnReserved((int Part, StepResult Result)[] results, TimeSpan now, List<StepRequest> requests)
    {
        var (lastTaken, refusal) = (-1, default(TransactionOutcome));
        foreach (var (part, result) in results)
        {
            if (result.Outcome is StepOutcome.Reserved or StepOutcome.Unknown or StepOutcome.ReplyLost) _reserved.Add(part);
            if (result is { Outcome: StepOutcome.NotDone, Failure: CommandFailure.Contention })
                lastTaken = Math.Max(lastTaken, part);
            else if (result.Outcome != StepOutcome.Reserved) refusal ??= RefusalOf(result);
        }

        _next = Math.Max(lastTaken, _next - results.Length);
        if (refusal is not null) Abort(refusal, now, requests);
        else if (_reserved.Count > 0 && _reserved.Min < _next)
            Send(StepKind.Abort, _reserved.GetViewBetween(0, _next), _deadline, requests);
        else Advance(mayTry: lastTaken < 0, requests);
    }

    private void OnReleased((int Part, StepResult Result)[] results, TimeSpan now, List<StepRequest> requests)
    {
        _reserved.ExceptWith(results.Where(step => step.Result.HasRun).Select(step => step.Part));
        // A release that may still arrive would end a new reservation of the same part.
        if (Array.TrueForAll(results, step => step.Result.HasRun)) Advance(mayTry: false, requests);
        else Abort(new TransactionOutcome.NotDone(CommandFailure.TooFewPrimaries), now, requests);
    }

    private void OnCommitted((int Part, StepResult Result)[] results, TimeSpan now, List<StepRequest> requests)
    {
        foreach (var (part, result) in results.Where(step => step.Part != decider)) _replies[part] = result.Reply;
        Outcome = Array.Exists(_replies, reply => reply.IsEmpty)
            ? new TransactionOutcome.Unknown(IsCommitted: true)
            : new TransactionOutcome.Done([.. _replies]);
        if (Array.TrueForAll(results, step => step.Result.Outcome == StepOutcome.Committed))
            Send(StepKind.Forget, [decider], now + timeout, requests);
    }

    private void Abort(TransactionOutcome outcome, TimeSpan now, List<StepRequest> requests)
    {
        Outcome = outcome;
        Send(StepKind.Abort, _reserved, now + timeout, requests);
    }

    private void Send(StepKind kind, IEnumerable<int> indexes, TimeSpan deadline, List<StepRequest> requests)
    {
        foreach (var part in indexes.Select(index => parts[index]))
        {
            var step = new TransactionStep(kind, id) { Decider = parts[decider].Key.Key };
            requests.Add(new StepRequest(part.Key, step.HasPart ? step with { Commands = part.Commands } : step, deadline));
            _inFlight++;
        }
    }
}
