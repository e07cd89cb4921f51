using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// Runs a transaction across partitions with two-phase commit: it prepares the parts, proposes the commit to a partition log, and
/// sends the decision to the parts. It serves one <see cref="TransactionCall"/> at a time. Not thread-safe.
/// <para>It tries all parts at once. If some are taken, it releases those below the highest of them, and waits for that.</para>
/// <para>Invariants: (1) it waits for a partition only while it holds neither that nor a lower one, so transactions cannot
/// deadlock; (2) a commit names exactly one acknowledged reservation of each part; (3) once it has proposed the commit, only the
/// log's decision ends a reservation, and only a chosen abort is reported as not done.</para>
/// </summary>
/// <param name="name">The transaction's name.</param>
/// <param name="bucketEpoch">The creation epoch of its first bucket.</param>
/// <param name="partitionOf">Returns the partition of a key.</param>
/// <param name="timeout">The time allowed for the decision, and again for sending it to the parts.</param>
internal sealed class TransactionCoordinator(
    TransactionName name, RingEpoch bucketEpoch, Func<BucketKey, PartitionId> partitionOf, TimeSpan timeout) : IStepSequence
{
    /// <summary>Under contention, preparing so few parts one by one is cheaper than trying and releasing them.</summary>
    private const int MaxSequential = 3;

    /// <summary>How often a part is prepared again after an unknown outcome.</summary>
    private const int MaxRepeats = 3;

    private static readonly TransactionOutcome Conflict = new TransactionOutcome.NotDone(CommandFailure.Contention);
    private static readonly TransactionOutcome Unavailable = new TransactionOutcome.NotDone(CommandFailure.TooFewPrimaries);

    private readonly Dictionary<int, Part> _parts = [];
    private TransactionCall _call = null!;
    private Part[] _ofCall = [];
    private ReadOnlyMemory<byte>[] _replies = [];
    private Phase _phase;
    private TimeSpan _deadline, _delay;
    private int _round, _inFlight;
    private bool _isContended, _mayTryAgain;

    /// <summary>The lowest rank of the earlier calls. Their replies are in use, so their parts cannot be released.</summary>
    private int _lowestKept = int.MaxValue;

    /// <summary>The outcome that follows the steps in flight, if it is already certain.</summary>
    private TransactionOutcome? _pending;

    private enum Phase
    {
        Trying,
        Releasing,
        Waiting,
        Reading,
        Deciding,
        Finishing,
    }

    /// <summary>The outcome of the present call; null until it is known. Steps follow it only after the last call.</summary>
    public TransactionOutcome? Outcome { get; private set; }

    /// <summary>
    /// A second bucket, whose name is above that of the first. Its part of a partition ranks just above the first bucket's, so
    /// that all transactions wait in the same order.
    /// </summary>
    public (BucketName Name, RingEpoch Epoch)? SecondBucket { get; init; }

    /// <summary>Whether another call may follow.</summary>
    public bool IsOpen => _phase < Phase.Deciding;

    /// <summary>Sets the call that <see cref="Start"/> begins, and the time by which its parts must have run.</summary>
    public void Accept(TransactionCall call, TimeSpan deadline)
    {
        Invariant.Check(IsOpen && _inFlight == 0);
        (_call, _deadline, _delay, _isContended, _pending, Outcome) = (call, deadline, call.Delay, call.IsContended, null, null);
        (_ofCall, _replies) = (new Part[call.Parts.Length], new ReadOnlyMemory<byte>[call.Parts.Length + call.Reads.Length]);
        for (var i = 0; i < _ofCall.Length; i++)
        {
            var key = call.Parts[i].Key;
            var rank = 2 * partitionOf(key).Value + (IsInSecondBucket(key) ? 1 : 0);
            if (!_parts.TryGetValue(rank, out var part)) part = _parts[rank] = new(rank, key);
            (_ofCall[i], part.Index, part.Stamp) = (part, i, null);
        }
    }

    public void Start(TimeSpan now, List<StepRequest> requests)
    {
        // Two parts of one partition would replace each other.
        if (_call.Ending == CallEnding.Abort || _ofCall.Where(static (part, i) => part.Index != i).Any())
            Finish(TransactionDecision.Abort, Conflict, now, requests);
        else Advance(waitsFirst: _isContended, now, requests);
        _delay = TimeSpan.Zero;
    }

    public void OnResult(StepRequest request, StepResult result, TimeSpan now, List<StepRequest> requests)
    {
        Record(request.Index, result);
        if (--_inFlight > 0) return;
        if (_phase == Phase.Finishing) Outcome = _pending;
        else if (_phase == Phase.Deciding) OnDecided(result.Decision, now, requests);
        else if (_pending is TransactionOutcome.Rejected && _call.SurvivesRejection) Outcome = _pending;
        else if (_pending is not null) Finish(TransactionDecision.Abort, _pending, now, requests);
        else if (_phase == Phase.Reading) EndCall(now, requests);
        else if (_phase == Phase.Trying && HighestMissing() is { } taken) OnTaken(taken, now, requests);
        else Advance(waitsFirst: _phase == Phase.Releasing, now, requests);
    }

    private static TransactionOutcome RefusalOf(StepResult result) => result.Outcome switch
    {
        StepOutcome.Rejected => new TransactionOutcome.Rejected(result.Reply),
        StepOutcome.OverBudget => new TransactionOutcome.NotDone(CommandFailure.OverBudget),
        StepOutcome.Aborted => Conflict,
        _ when result.Failure is CommandFailure.None or CommandFailure.Forgotten => Unavailable,
        _ => new TransactionOutcome.NotDone(result.Failure),
    };

    private void Record(int index, StepResult result)
    {
        switch (_phase, result.Outcome)
        {
            case (Phase.Deciding or Phase.Finishing, _):
            case (Phase.Trying, StepOutcome.NotDone) when result.Failure == CommandFailure.Contention:
                break;
            case (Phase.Trying or Phase.Waiting, StepOutcome.Prepared):
                (_ofCall[index].MayBeHeld, _ofCall[index].Stamp, _replies[index]) = (true, result.Stamp, result.Reply);
                break;
            case (Phase.Trying or Phase.Waiting, StepOutcome.Unknown or StepOutcome.ReplyLost):
                _ofCall[index].MayBeHeld = true;
                if (++_ofCall[index].Repeats > MaxRepeats) _pending ??= Unavailable;
                break;
            case (Phase.Releasing, _) when result.HasRun:
                _ofCall[index].MayBeHeld = false;
                break;
            case (Phase.Reading, StepOutcome.Read):
                _replies[index] = result.Reply;
                break;
            default:
                _pending ??= RefusalOf(result);
                break;
        }
    }

    private Part? HighestMissing() => _ofCall.Where(static part => part.Stamp is null).MaxBy(static part => part.Rank);

    private bool MayWaitFor(Part part) => !_parts.Values.Any(other => other.MayBeHeld && other.Rank <= part.Rank);

    private void Advance(bool waitsFirst, TimeSpan now, List<StepRequest> requests)
    {
        _mayTryAgain = true;
        var missing = _ofCall.Count(static part => part.Stamp is null);
        if (missing == 0) Read(now, requests);
        else if ((waitsFirst || missing <= (_isContended ? MaxSequential : 1)) && HighestMissing() is { } top && MayWaitFor(top))
            Prepare(Phase.Waiting, [top], requests);
        else Prepare(Phase.Trying, _ofCall, requests);
    }

    private void OnTaken(Part taken, TimeSpan now, List<StepRequest> requests)
    {
        _isContended = true;
        if (MayWaitFor(taken))
        {
            Prepare(Phase.Waiting, [taken], requests);
        }
        else if (_mayTryAgain)
        {
            // The holder is often the predecessor on the same keys, whose decision reaches its parts at different times.
            _mayTryAgain = false;
            Prepare(Phase.Trying, _ofCall, requests);
        }
        else if (taken.Rank >= _lowestKept)
        {
            Finish(TransactionDecision.Abort, Conflict, now, requests);
        }
        else
        {
            (_phase, _round) = (Phase.Releasing, _round + 1);
            foreach (var part in _ofCall.Where(part => part.MayBeHeld && part.Rank <= taken.Rank))
            {
                part.Stamp = null;
                Send(part.Key, Step(StepKind.Finish, part.Key), part.Index, requests);
            }
        }
    }

    private void Prepare(Phase phase, ReadOnlySpan<Part> parts, List<StepRequest> requests)
    {
        (_phase, _round) = (phase, _round + 1);
        var kind = phase == Phase.Waiting ? StepKind.Prepare : StepKind.TryPrepare;
        foreach (var part in parts)
        {
            if (part.Stamp is null) Send(part.Key, Step(kind, part.Key, _call.Parts[part.Index].Commands), part.Index, requests);
        }
    }

    private void Read(TimeSpan now, List<StepRequest> requests)
    {
        _phase = Phase.Reading;
        var index = _ofCall.Length;
        foreach (var (key, commands) in _call.Reads) Send(key, Step(StepKind.Read, key, commands), index++, requests);
        if (_inFlight == 0) EndCall(now, requests);
    }

    private void EndCall(TimeSpan now, List<StepRequest> requests)
    {
        if (_call.Ending == CallEnding.StayOpen)
        {
            foreach (var part in _ofCall) _lowestKept = Math.Min(_lowestKept, part.Rank);
            Outcome = new TransactionOutcome.Done([.. _replies]);
        }
        else if (_parts.Count == 0)
        {
            (_phase, Outcome) = (Phase.Finishing, new TransactionOutcome.Done([.. _replies]));
        }
        else
        {
            // Even parts that change nothing need the decision, which proves that recovery has released none of them.
            (_phase, _deadline) = (Phase.Deciding, now + timeout);
            var commit = TransactionDecision.Commit([.. _parts.Values.Select(static part => part.Stamp!.Value)]);
            Send(default, new TransactionStep(StepKind.Propose, name) { Decision = commit }, index: 0, requests);
        }
    }

    private void OnDecided(TransactionDecision? decision, TimeSpan now, List<StepRequest> requests)
    {
        var outcome = decision?.Kind switch
        {
            DecisionKind.Committed => new TransactionOutcome.Done([.. _replies]),
            DecisionKind.Aborted => Conflict,
            _ => new TransactionOutcome.Unknown(),
        };
        if (decision is null) Outcome = outcome;
        else Finish(decision, outcome, now, requests);
    }

    /// <summary>
    /// The outcome waits for the parts, so that a listing sees the changes and another attempt finds the keys free. It does not
    /// depend on them: a part that misses the decision stays reserved until recovery brings it.
    /// </summary>
    private void Finish(TransactionDecision decision, TransactionOutcome outcome, TimeSpan now, List<StepRequest> requests)
    {
        (_phase, _pending, _deadline) = (Phase.Finishing, outcome, now + timeout);
        foreach (var part in _parts.Values)
        {
            if (!part.MayBeHeld) continue;
            var own = decision.Kind == DecisionKind.Committed ? TransactionDecision.Commit([part.Stamp!.Value]) : decision;
            var step = new TransactionStep(StepKind.Finish, NameAt(part.Key))
            {
                Round = TransactionStep.LastRound,
                Decision = own,
            };
            Send(part.Key, step, index: 0, requests);
        }

        if (_inFlight == 0 || outcome is TransactionOutcome.NotDone { Reason: not CommandFailure.Contention }) Outcome = outcome;
    }

    private bool IsInSecondBucket(BucketKey key) => key.Bucket == SecondBucket?.Name;

    private TransactionName NameAt(BucketKey key) => IsInSecondBucket(key) ? name.InSecondBucket() : name;

    private TransactionStep Step(StepKind kind, BucketKey key, ReadOnlyMemory<byte> commands = default) => new(kind, NameAt(key))
    {
        Round = _round,
        BucketEpoch = IsInSecondBucket(key) ? SecondBucket!.Value.Epoch : bucketEpoch,
        Commands = commands,
    };

    private void Send(BucketKey key, TransactionStep step, int index, List<StepRequest> requests)
    {
        requests.Add(new StepRequest(key, step, _deadline) { Index = index, Delay = _delay });
        _inFlight++;
    }

    private sealed class Part(int rank, BucketKey key)
    {
        /// <summary>Its position in the order of partitions and buckets.</summary>
        public int Rank => rank;

        /// <summary>The key by which all its reservations are routed.</summary>
        public BucketKey Key => key;

        /// <summary>Its position in the last call that has named it.</summary>
        public int Index { get; set; }

        /// <summary>The stamp of its reservation, if the last step that was sent has prepared it.</summary>
        public ulong? Stamp { get; set; }

        public bool MayBeHeld { get; set; }

        public int Repeats { get; set; }
    }
}
