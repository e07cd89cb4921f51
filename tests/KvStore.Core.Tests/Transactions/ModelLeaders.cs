using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;

namespace KvStore.Core.Tests.Transactions;

/// <summary>
/// A deciding log, and leaders with one key each, on which four transactions compete. With faults, any step may fail, lose its
/// reply or run late, and recoveries start at any time.
/// </summary>
internal sealed class ModelLeaders(Random random, bool hasFaults)
{
    private const int Partitions = 7;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly List<(IStepSequence? Sender, StepRequest Request)> _inFlight = [];
    private readonly Dictionary<BucketKey, (TransactionStep Step, ulong Stamp)> _held = [];
    private readonly Dictionary<TransactionName, TransactionDecision> _decisions = [];
    private readonly List<(TransactionName Name, BucketKey Key)> _applied = [];
    private ulong _lastStamp;

    public static TransactionPart PartIn(int partition) => new(new(BucketName.Default, Key.Of($"{partition}")), default);

    public static TransactionCoordinator NewCoordinator(TransactionName name) =>
        new(name, RingEpoch.First, key => new PartitionId(key.Key.Span[0] - '0'), Timeout);

    /// <summary>Returns the outcome of each transaction, and how often each of its parts has taken effect.</summary>
    public List<(TransactionOutcome Outcome, int[] Applied)> Run()
    {
        var all = Enumerable.Range(1, 4).Select(Begin).ToList();
        while (_inFlight.Count > 0 || _held.Count > 0)
        {
            var ready = _inFlight.FindAll(sent => sent.Request.Step.Kind != StepKind.Prepare || !IsTaken(sent.Request));
            Assert.True(hasFaults || ready.Count > 0, "The transactions are deadlocked, or have left a reservation.");
            if (hasFaults && _held.Count > 0 && (ready.Count == 0 || random.Next(60) == 0))
            {
                var (key, held) = _held.ElementAt(random.Next(_held.Count));
                var recovery = new PartRecovery(held.Step.Name, key, Timeout);
                Send(recovery, requests => recovery.Start(TimeSpan.Zero, requests));
            }

            if (ready.Count > 0) Deliver(ready[random.Next(ready.Count)]);
        }

        return all.ConvertAll(one => (
            one.Coordinator.Outcome!, Array.ConvertAll(one.Parts, part => _applied.Count(done => done == (one.Name, part.Key)))));
    }

    private (TransactionName Name, TransactionCoordinator Coordinator, TransactionPart[] Parts) Begin(int number)
    {
        var name = new TransactionName(new RequestId(1, (ulong)number), StartedAt: 0, default);
        var coordinator = NewCoordinator(name);
        var parts = Enumerable.Range(0, Partitions).Select(PartIn).ToArray();
        random.Shuffle(parts);
        parts = parts[..random.Next(2, Partitions + 1)];
        coordinator.Accept(new([.. parts], [], CallEnding.Commit) { IsContended = random.Next(2) == 0 }, Timeout);
        Send(coordinator, requests => coordinator.Start(TimeSpan.Zero, requests));
        return (name, coordinator, parts);
    }

    private void Send(IStepSequence sender, Action<List<StepRequest>> produce)
    {
        var requests = new List<StepRequest>();
        produce(requests);
        foreach (var request in requests) _inFlight.Add((sender, request));
    }

    private bool IsTaken(StepRequest request) =>
        _held.TryGetValue(request.Key, out var held) && held.Step.Name != request.Step.Name;

    private void Deliver((IStepSequence? Sender, StepRequest Request) sent)
    {
        _inFlight.Remove(sent);
        var (sender, request) = sent;
        var fault = sender is null || !hasFaults ? -1 : random.Next(40);
        var result = fault is 0 or 1 ? default : Execute(request);
        if (fault is 1 or 3) _inFlight.Add((null, request));
        if (fault is >= 0 and <= 2) result = new StepResult(fault == 0 ? StepOutcome.NotDone : StepOutcome.Unknown);
        if (sender is not null) Send(sender, requests => sender.OnResult(request, result, TimeSpan.Zero, requests));
    }

    private StepResult Execute(StepRequest request)
    {
        var step = request.Step;
        if (step.Kind == StepKind.Propose)
            return StepResult.Of(_decisions[step.Name] = _decisions.GetValueOrDefault(step.Name, step.Decision));
        var isOwn = _held.TryGetValue(request.Key, out var held) && held.Step.Name == step.Name;
        if (step.Kind == StepKind.Finish)
        {
            if (isOwn && held.Step.Round <= step.Round && _held.Remove(request.Key) && step.Decision.Commits(held.Stamp))
                _applied.Add((step.Name, request.Key));
            return new StepResult(StepOutcome.Released);
        }

        if (IsTaken(request)) return new StepResult(StepOutcome.NotDone, Failure: CommandFailure.Contention);
        if (isOwn && held.Step.Round >= step.Round) return new StepResult(StepOutcome.ReplyLost);
        if (hasFaults && random.Next(60) == 0) return new StepResult(StepOutcome.Rejected);
        _held[request.Key] = (step, ++_lastStamp);
        return new StepResult(StepOutcome.Prepared) { Stamp = _lastStamp };
    }
}
