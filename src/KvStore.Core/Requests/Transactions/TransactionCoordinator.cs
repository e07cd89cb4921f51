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
/// <para><c>TransactionCoordinatorSpec</c> checks them with competing transactions and faults.</para>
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

    /// <summary>Recovery proposes an abort after two seconds at the earliest. The other second is for the proposal.</summary>
    private static readonly TimeSpan EarlyProposal = TimeSpan.FromSeconds(PartRecovery.MinChecks - 2);

    private static readonly TransactionOutcome Conflict = new TransactionOutcome.NotDone(CommandFailure.Contention);
    private static readonly TransactionOutcome Unavailable = new TransactionOutcome.NotDone(CommandFailure.TooFewPrimaries);

    private readonly Dictionary<int, Part> _parts = [];
    private TransactionCall _call = null!;
    private Part[] _ofCall = [];
    private ReadOnlyMemory<byte>[] _replies = [];
    private Phase _phase;
    private TimeSpan _deadline, _delay;
    private int _round, _inFlight;
    private bool _isContended, _mayTryAgain, _isProposedEarly;
    private TimeSpan? _startedAt;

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

    /// <summary>
    /// Whether it has proposed its commit well before recovery may abort a part, so that only a failure can prevent it.
    /// </summary>
    public bool ExpectsCommit => _phase == Phase.Deciding && Outcome is null && _isProposedEarly;

    /// <summary>Sets the call that <see cref="Start"/> begins, and the time by which its parts must have run.</summary>
    public void Accept(TransactionCall call, TimeSpan deadline)
    {
        Invariant.Check(IsOpen && _inFlight == 0);
        _call = call;
        _deadline = deadline;
        _delay = call.Delay;
        _isContended = call.IsContended;
        _pending = null;
        Outcome = null;
        _ofCall = new Part[call.Parts.Length];
        _replies = new ReadOnlyMemory<byte>[call.Parts.Length + call.Reads.Length];
        for (var i = 0; i < _ofCall.Length; i++)
        {
            var key = call.Parts[i].Key;
            var rank = 2 * partitionOf(key).Value + (IsInSecondBucket(key) ? 1 : 0);
            if (!_parts.TryGetValue(rank, out var part))
            {
                part = new Part(rank, key);
                _parts[rank] = part;
            }

            _ofCall[i] = part;
            part.Index = i;

            // An earlier call may have prepared other commands here. With their stamp, the commit would apply those instead.
            part.Stamp = null;
        }
    }

    public void Start(TimeSpan now, List<StepRequest> requests)
    {
        _startedAt ??= now;
        if (_call.Ending == CallEnding.Abort || HasTwoPartsInOnePartition()) Abort(Conflict, now, requests);
        else Advance(waitsFirst: _isContended, now, requests);
        _delay = TimeSpan.Zero;
    }

    public void OnResult(StepRequest request, StepResult result, TimeSpan now, List<StepRequest> requests)
    {
        Record(request.Index, result);
        _inFlight--;

        // A prepare that is still in flight may reserve its part. An abort or a release that was sent now would leave it out.
        if (_inFlight > 0) return;

        if (_phase == Phase.Finishing) Outcome = _pending;
        else if (_phase == Phase.Deciding) OnDecided(result.Decision, now, requests);
        else if (_pending is TransactionOutcome.Rejected && _call.SurvivesRejection) Outcome = _pending;
        else if (_pending is not null) Abort(_pending, now, requests);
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
                _ofCall[index].MayBeHeld = true;
                _ofCall[index].Stamp = result.Stamp;
                _replies[index] = result.Reply;
                break;
            case (Phase.Trying or Phase.Waiting, StepOutcome.Unknown or StepOutcome.ReplyLost):
                // The reservation may be on one primary only. It must not be committed, because that primary may fail. But it can
                // block other transactions, so it counts as held.
                _ofCall[index].MayBeHeld = true;
                _ofCall[index].Repeats++;
                if (_ofCall[index].Repeats > MaxRepeats) _pending ??= Unavailable;
                break;
            case (Phase.Releasing, _) when result.HasRun:
                // After any other result the part may still be held, so waiting could deadlock, and the transaction aborts.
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

    /// <summary>
    /// The bucket is emptied with another placement after the caller has divided the commands. The second part of a partition
    /// would replace the first, and the transaction would commit without it.
    /// </summary>
    private bool HasTwoPartsInOnePartition() => _ofCall.Where(static (part, i) => part.Index != i).Any();

    /// <summary>
    /// T holds partition 1 and waits for 2, while U holds 2 and waits for 1: neither proceeds until recovery aborts one. So only
    /// U may wait. Nor may a transaction wait where it holds keys, because a holder of other keys there could wait for those.
    /// </summary>
    private bool MayWaitFor(Part part) => !_parts.Values.Any(other => other.MayBeHeld && other.Rank <= part.Rank);

    private void Advance(bool waitsFirst, TimeSpan now, List<StepRequest> requests)
    {
        _mayTryAgain = true;
        var missing = _ofCall.Count(static part => part.Stamp is null);

        // The reads store nothing, so they run last. Otherwise another transaction could change a key that was read, and read a
        // key that is not reserved yet, and neither of the two would come first.
        if (missing == 0)
        {
            Read(now, requests);
            return;
        }

        var prefersWaiting = waitsFirst || missing <= (_isContended ? MaxSequential : 1);
        if (prefersWaiting && HighestMissing() is { } top && MayWaitFor(top)) Prepare(Phase.Waiting, [top], requests);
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
            // Waiting would release a part whose reply the caller has used. Its keys could change before they are reserved again.
            Abort(Conflict, now, requests);
        }
        else
        {
            BeginRound(Phase.Releasing);
            foreach (var part in _ofCall.Where(part => part.MayBeHeld && part.Rank <= taken.Rank))
            {
                // A commit with the stamp of a released reservation would apply every part but this one.
                part.Stamp = null;
                Send(part.Key, Step(StepKind.Finish, part.Key), part.Index, requests);
            }
        }
    }

    /// <summary>
    /// A prepare or a release may arrive after the next step on its part. Leaders ignore it because its round is lower. Otherwise
    /// it would replace or end the reservation that the commit names, and the transaction would be applied in part.
    /// </summary>
    private void BeginRound(Phase phase)
    {
        _phase = phase;
        _round++;
    }

    private void Prepare(Phase phase, ReadOnlySpan<Part> parts, List<StepRequest> requests)
    {
        BeginRound(phase);
        var kind = phase == Phase.Waiting ? StepKind.Prepare : StepKind.TryPrepare;
        foreach (var part in parts)
        {
            if (part.Stamp is not null) continue;
            Invariant.Check(phase != Phase.Waiting || !part.MayBeHeld, "a transaction waits for no partition that it holds");
            Send(part.Key, Step(kind, part.Key, _call.Parts[part.Index].Commands), part.Index, requests);
        }
    }

    private void Read(TimeSpan now, List<StepRequest> requests)
    {
        _phase = Phase.Reading;
        for (var i = 0; i < _call.Reads.Length; i++)
        {
            var (key, commands) = _call.Reads[i];
            Send(key, Step(StepKind.Read, key, commands), _ofCall.Length + i, requests);
        }

        if (_inFlight == 0) EndCall(now, requests);
    }

    private void EndCall(TimeSpan now, List<StepRequest> requests)
    {
        Invariant.Check(_inFlight == 0 && _pending is null, "a call succeeds only after all its steps have");
        if (_call.Ending == CallEnding.StayOpen)
        {
            foreach (var part in _ofCall) _lowestKept = Math.Min(_lowestKept, part.Rank);
            Outcome = new TransactionOutcome.Done([.. _replies]);
        }
        else if (_parts.Count == 0)
        {
            _phase = Phase.Finishing;
            Outcome = new TransactionOutcome.Done([.. _replies]);
        }
        else
        {
            // Even parts that change nothing need the decision. Recovery may have released one, and another client may have
            // changed its keys before the next part was read. Only a chosen commit proves that this has not happened.
            _phase = Phase.Deciding;
            _isProposedEarly = now - _startedAt < EarlyProposal;
            _deadline = now + timeout;
            var commit = TransactionDecision.Commit([.. _parts.Values.Select(static part => part.Stamp!.Value)]);
            Send(default, new TransactionStep(StepKind.Propose, name) { Decision = commit }, index: 0, requests);
        }
    }

    private void OnDecided(TransactionDecision? decision, TimeSpan now, List<StepRequest> requests)
    {
        // The log chooses the commit, and its reply is lost. If the coordinator released the parts, recovery could commit one
        // that the release has not reached, and the transaction would be applied in part.
        if (decision is null)
        {
            Outcome = new TransactionOutcome.Unknown();
            return;
        }

        var outcome = decision.Kind switch
        {
            DecisionKind.Committed => new TransactionOutcome.Done([.. _replies]),
            DecisionKind.Aborted => Conflict,

            // An earlier attempt of the proposal may have been chosen and forgotten. Starting again could apply it twice.
            _ => new TransactionOutcome.Unknown(),
        };
        Finish(decision, outcome, now, requests);
    }

    /// <summary>Releases all parts without asking the log, which cannot choose a commit that was never proposed.</summary>
    private void Abort(TransactionOutcome outcome, TimeSpan now, List<StepRequest> requests)
    {
        Invariant.Check(IsOpen, "after the proposal, only the decision ends a reservation");
        Finish(TransactionDecision.Abort, outcome, now, requests);
    }

    /// <summary>
    /// A commit is reported at once, because every request on a reserved key waits for its part. A conflict is reported after the
    /// parts, so that another attempt finds the keys free. A part that misses the decision stays reserved until its recovery.
    /// </summary>
    private void Finish(TransactionDecision decision, TransactionOutcome outcome, TimeSpan now, List<StepRequest> requests)
    {
        _phase = Phase.Finishing;
        _pending = outcome;
        _deadline = now + timeout;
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

        // A partition may have failed the transaction by being unavailable. Its release would delay the error by another timeout.
        var isFinalFailure = outcome is TransactionOutcome.NotDone { Reason: not CommandFailure.Contention };
        var isReportedEarly = outcome is TransactionOutcome.Done && !_call.AwaitsFinish;
        if (_inFlight == 0 || isFinalFailure || isReportedEarly) Outcome = outcome;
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
