using System.Collections.Immutable;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Registers;

/// <summary>
/// The CASPaxos proposer (Rystsov, 2018) for all requests on one strong key, at the node that leads it. Waiting requests run in
/// order as one batch, in one round. When the acceptors accept a value they also promise the leader's next ballot, so the next
/// round skips phase 1. A read-only batch is answered from the value that a majority has accepted.
/// <para>Safety does not depend on a unique leader: any node may lead any key at any time, and two leaders only delay each other.
/// Owned by an actor; not thread-safe.</para>
/// <para>Invariants: (1) each request has exactly one reply; (2) a ballot carries one value; (3) a round skips phase 1 only if
/// a majority promised its ballot in the previous chosen round of the same epoch; (4) after an unfinished proposal, even a batch
/// that changes nothing needs phase 2, or that proposal could be chosen later and contradict the reply; (5) a read answers only
/// requests that arrived before it was sent.</para>
/// </summary>
internal sealed class RegisterLeader(BallotSource ballots, RegisterOptions options)
{
    /// <summary>The maximum number of requests in one round.</summary>
    public const int MaxBatchCommands = 128;

    /// <summary>2^64 divided by the golden ratio. It derives a different random number for each request of a batch.</summary>
    private const ulong GoldenGamma = 0x9E37_79B9_7F4A_7C15;

    private readonly Queue<RegisterRequest> _waiting = new();
    private readonly List<RegisterRequest> _batch = [];
    private readonly RoundBackoff _backoff = new(options);
    private PreferenceList _list = null!;
    private Electorate _electorate = null!;
    private PaxosRound<RegisterValue>? _round;
    private RegisterRead? _reading;
    private ImmutableArray<NodeId> _unasked = [];
    private RegisterValue _proposed = RegisterValue.Absent;
    private Ballot _cachedBallot;
    private RegisterValue? _cachedValue;
    private Ballot _promisedBallot;
    private Ballot _highestBallot;
    private ulong _versionFloor;
    private TimeSpan _timeoutAt = TimeSpan.MaxValue;
    private TimeSpan _transferAllowance;
    private bool _hasRival;
    private bool _isBackingOff;
    private bool _isRingStale;
    private bool _hasUndecidedProposal;

    /// <summary>The driver's current view of reachability. No new round begins while a majority is unreachable.</summary>
    public Func<NodeId, bool> IsReachable { get; init; } = static _ => true;

    /// <summary>The driver's view of slow nodes. Reads query them last, and rejected rounds do not wait for them.</summary>
    public Func<NodeId, bool> IsSlow { get; init; } = static _ => false;

    /// <summary>The key's preference list, which names the acceptors. Set by the first request.</summary>
    public PreferenceList List => _list;

    /// <summary>Whether no request is pending.</summary>
    public bool IsIdle => _waiting.Count == 0 && _batch.Count == 0;

    /// <summary>The pending requests, in order.</summary>
    public IEnumerable<RegisterRequest> Pending => _batch.Concat(_waiting);

    /// <summary>The size of the value cached for the next round, in bytes.</summary>
    public int CachedValueBytes => _cachedValue?.Data?.Length ?? 0;

    private bool IsInFlight => _round is not null || _reading is not null || _isBackingOff;

    /// <summary>Queues a request. <paramref name="list"/> is the key's preference list in the current ring.</summary>
    public void Add(RegisterRequest request, PreferenceList list, in LeaderTime time, List<RegisterLeaderEffect> effects)
    {
        if (_list is null || list.Epoch > _list.Epoch && !IsInFlight)
            UseRing(list);
        _waiting.Enqueue(request);
        if (IsInFlight)
            return;
        (_transferAllowance, _hasRival) = (TimeSpan.Zero, false);
        _backoff.Reset();
        BeginBatch(time, effects);
    }

    /// <summary>
    /// Handles an acceptor's reply to the latest message. Replies to earlier ones are dropped by the driver, or are harmless.
    /// </summary>
    public void OnReply(NodeId from, AcceptorReply<RegisterValue> reply, in LeaderTime time, List<RegisterLeaderEffect> effects)
    {
        if (((reply as AcceptorReply<RegisterValue>.ReadReply)?.Value
            ?? (reply as AcceptorReply<RegisterValue>.Promised)?.Value) is { } value)
            ExtendTimeoutFor(value);
        if (reply is AcceptorReply<RegisterValue>.ReadReply read)
        {
            if (_reading is not { } reading)
                return;
            if (reading.OnReply(from, read))
                OnReadAgreed(reading, time, effects);
            else
                ContinueRead(reading, time, effects);
            return;
        }

        if (_round is not { } round || reply.Ballot != round.Ballot)
            return;
        if (reply is AcceptorReply<RegisterValue>.Promised { Value: { } promised })
            _versionFloor = Math.Max(_versionFloor, promised.Floor);
        var before = round.Stage;
        round.OnReply(from, reply);
        round.AbandonIfDelayed(IsSlow);
        // A ballot from a newer ring outranks all ballots of this ring. An acceptor that promised one sends an ordinary
        // rejection, not StaleEpoch, so check the ballot's epoch here.
        OnStaleRing(from, round.Highest.Epoch, effects);
        if (round.Stage == before)
            return;
        switch (round.Stage)
        {
            case RoundStage.Promised:
                OnPromised(round, time, effects);
                break;
            case RoundStage.Chosen:
                OnChosen(round, time, effects);
                break;
            case RoundStage.Lost:
                OnLost(round, time, effects);
                break;
        }
    }

    /// <summary>
    /// Handles an acceptor that will not reply to the latest message: it is busy or unreachable, or its record is unreadable.
    /// </summary>
    public void OnRefused(NodeId from, in LeaderTime time, List<RegisterLeaderEffect> effects)
    {
        if (_reading is { } reading)
        {
            reading.OnRefused(from);
            ContinueRead(reading, time, effects);
        }
        else if (_round is { Stage: not RoundStage.Lost } round)
        {
            round.OnRefused(from);
            if (round.Stage is RoundStage.Lost)
                OnLost(round, time, effects);
        }
    }

    /// <summary>Requests the newer ring that an acceptor uses. No round can finish without it.</summary>
    public void OnStaleRing(NodeId from, RingEpoch atLeast, List<RegisterLeaderEffect> effects)
    {
        if (_isRingStale || IsIdle || atLeast <= _list.Epoch)
            return;
        _isRingStale = true;
        effects.Add(new RegisterLeaderEffect.RefreshRing(from, atLeast));
    }

    /// <summary>Switches to the voters of a newer ring, and restarts the pending batch in its epoch.</summary>
    /// <param name="newer">The voters in that ring.</param>
    /// <param name="isEmptied">Whether the bucket was recreated or emptied since, which makes the outcome of earlier proposals
    /// unknown.</param>
    /// <param name="time">The current time.</param>
    /// <param name="effects">Receives the effects.</param>
    public void OnPreferenceList(PreferenceList newer, bool isEmptied, in LeaderTime time, List<RegisterLeaderEffect> effects)
    {
        if (_list is null || newer.Epoch <= _list.Epoch)
            return;
        UseRing(newer);
        if (isEmptied)
        {
            (_cachedBallot, _cachedValue) = (Ballot.None, null);
            ReplyWhere(
                request => request.MayHaveRun ? RegisterResult.Unknown(RegisterFailure.TooManyChangesSince) : null, effects);
        }

        if (!IsIdle)
            BeginBatch(time, effects);
    }

    /// <summary>Called periodically while requests are pending. Fails expired requests and resends unanswered messages.</summary>
    public void OnTick(in LeaderTime time, List<RegisterLeaderEffect> effects)
    {
        var now = time.Now;
        var reason = _isRingStale ? RegisterFailure.StaleRing
            : _hasRival ? RegisterFailure.Contention
            : RegisterFailure.NoMajority;
        ReplyWhere(request => request.Deadline <= now ? FailureOf(request, reason) : null, effects);
        _round?.AbandonIfDelayed(IsSlow);
        if (IsIdle)
            ResetRound();
        else if (_round is { Stage: RoundStage.Lost } lost)
            OnLost(lost, time, effects);
        else if (now < _timeoutAt)
            return;
        else if (!_unasked.IsEmpty)
            ReadFromRemaining(time, effects);
        else if (_reading is { HasMajority: true } reading)
            AbandonRead(reading, time, effects);
        else if (_isBackingOff || !IsMajorityReachable())
            BeginBatch(time, effects);
        else
            Resend(time, effects);
    }

    /// <summary>Sends the last message again. Replies to the first copy still count: the acceptors may only be slow.</summary>
    private void Resend(in LeaderTime time, List<RegisterLeaderEffect> effects)
    {
        // A large value on a slow connection may need longer than its estimated transfer time.
        if (_transferAllowance < TimeSpan.FromMinutes(1))
            _transferAllowance *= 2;
        (_timeoutAt, _hasRival) = (time.Now + options.RoundTimeout + _transferAllowance, false);
        if (_round is not { } round)
        {
            effects.Add(new RegisterLeaderEffect.Read(_reading!.Missing, _cachedBallot, IsContinuation: true));
            return;
        }

        round.OnOverdue();
        if (round.Stage is RoundStage.Lost)
            OnLost(round, time, effects);
        else if (round.Stage is RoundStage.Preparing)
            effects.Add(new RegisterLeaderEffect.Prepare(round.Missing, round.Ballot) { IsRepeat = true });
        else
            effects.Add(new RegisterLeaderEffect.Accept(round.Missing, round.Ballot, _proposed, round.Next) { IsRepeat = true });
    }

    private bool IsMajorityReachable() =>
        !_electorate.IsBlockedBy(_electorate.Voters.Where(voter => !IsReachable(voter)).ToHashSet());

    private static RegisterResult FailureOf(RegisterRequest request, RegisterFailure reason) =>
        request.MayHaveRun ? RegisterResult.Unknown(reason) : RegisterResult.NotDone(reason);

    private void UseRing(PreferenceList list)
    {
        _list = list;
        _electorate = Electorate.Of(list);
        _isRingStale = false;
        // The voters may differ between epochs, so a promise from one epoch is not valid in the next.
        _promisedBallot = Ballot.None;
        ResetRound();
    }

    private void ResetRound()
    {
        if (_round is not null && _round.Highest > _highestBallot)
            _highestBallot = _round.Highest;
        (_round, _reading, _unasked, _isBackingOff, _timeoutAt) = (null, null, [], false, TimeSpan.MaxValue);
    }

    /// <summary>Begins or restarts a batch, with the fewest phases possible.</summary>
    private void BeginBatch(in LeaderTime time, List<RegisterLeaderEffect> effects)
    {
        ResetRound();
        TakeWaiting();
        // Do not fail early if the ring is stale (its voters may be gone) or a proposal may still be chosen.
        if (!_isRingStale && !_hasUndecidedProposal && !IsMajorityReachable())
        {
            while (!IsIdle)
            {
                ReplyWhere(request => FailureOf(request, RegisterFailure.NoMajority), effects);
                TakeWaiting();
            }

            return;
        }

        _timeoutAt = time.Now + options.RoundTimeout + _transferAllowance;
        if (_promisedBallot.IsNone)
        {
            if (!_hasUndecidedProposal && _batch.TrueForAll(request => request.Function.IsRead))
                Read(time, effects);
            else
                Prepare(effects);
            return;
        }

        if (WaitsForClocks(_cachedValue!, time))
            return;
        var batch = Run(_cachedValue!, time, out var mayHaveRun);
        if (batch.IsChanged || mayHaveRun)
        {
            _round = new PaxosRound<RegisterValue>(_promisedBallot, _electorate, _cachedValue!, _cachedBallot);
            Propose(_round, batch, effects);
        }
        else
        {
            Read(time, effects);
        }
    }

    /// <summary>Extends the round timeout of this batch to fit its largest value.</summary>
    private void ExtendTimeoutFor(RegisterValue value)
    {
        var more = options.TransferTime(value.Data) - _transferAllowance;
        if (more <= TimeSpan.Zero)
            return;
        _transferAllowance += more;
        if (_round is not null)
            _timeoutAt += more;
    }

    private void TakeWaiting()
    {
        while (_batch.Count < MaxBatchCommands && _waiting.TryDequeue(out var request))
            _batch.Add(request);
    }

    private void Prepare(List<RegisterLeaderEffect> effects)
    {
        _round = new PaxosRound<RegisterValue>(ballots.Next(_list.Epoch, _highestBallot), _electorate);
        _promisedBallot = Ballot.None;
        effects.Add(new RegisterLeaderEffect.Prepare(_electorate.Voters, _round.Ballot));
    }

    private void Read(in LeaderTime time, List<RegisterLeaderEffect> effects)
    {
        _reading = new RegisterRead(_electorate, _cachedBallot, _cachedValue);
        var first = PickReadMajority(time.Random);
        _unasked = [.. _electorate.Voters.Except(first)];
        if (!_unasked.IsEmpty)
            _timeoutAt = time.Now + options.ReadTimeout;
        effects.Add(new RegisterLeaderEffect.Read(first, _cachedBallot, IsContinuation: false));
    }

    private void ReadFromRemaining(in LeaderTime time, List<RegisterLeaderEffect> effects)
    {
        effects.Add(new RegisterLeaderEffect.Read(_unasked, _cachedBallot, IsContinuation: true));
        (_unasked, _timeoutAt) = ([], time.Now + options.RoundTimeout + _transferAllowance);
    }

    /// <summary>
    /// Returns this node and enough others for a majority; all voters if the partition moves or too few are reachable.
    /// </summary>
    private ImmutableArray<NodeId> PickReadMajority(ulong random)
    {
        var voters = _electorate.Voters;
        var chosen = ImmutableArray.CreateBuilder<NodeId>();
        if (voters.Contains(ballots.Node))
            chosen.Add(ballots.Node);
        for (var i = 0; i < voters.Length && chosen.Count < voters.Length / 2 + 1; i++)
        {
            var voter = voters[(int)((random + (ulong)i) % (ulong)voters.Length)];
            if (voter != ballots.Node && IsReachable(voter) && !IsSlow(voter))
                chosen.Add(voter);
        }

        return _list.IsMoving || chosen.Count < voters.Length / 2 + 1 ? voters : chosen.ToImmutable();
    }

    private void ContinueRead(RegisterRead reading, in LeaderTime time, List<RegisterLeaderEffect> effects)
    {
        if (reading.Responses == _electorate.Voters.Length)
        {
            AbandonRead(reading, time, effects);
            return;
        }

        if (!_unasked.IsEmpty)
        {
            if (reading.Responses == _electorate.Voters.Length - _unasked.Length)
                ReadFromRemaining(time, effects);
            return;
        }

        // The replies disagree. The remaining acceptors may still form a majority if they reply soon.
        var timeout = time.Now + options.ReadTimeout;
        if (timeout < _timeoutAt && reading.HasMajority)
            _timeoutAt = timeout;
    }

    /// <summary>Ends a read on which no majority agreed. A full round then decides the value.</summary>
    private void AbandonRead(RegisterRead reading, in LeaderTime time, List<RegisterLeaderEffect> effects)
    {
        ResetRound();
        _timeoutAt = time.Now + options.RoundTimeout + _transferAllowance;
        _highestBallot = reading.ValueAt > _highestBallot ? reading.ValueAt : _highestBallot;
        if (reading.HasMajority)
            Prepare(effects);
        else
            BackOff(time);
    }

    private void OnReadAgreed(RegisterRead reading, in LeaderTime time, List<RegisterLeaderEffect> effects)
    {
        ResetRound();
        // Another proposer has written since, so the next ballot would be rejected.
        if (reading.ValueAt != _cachedBallot)
            _promisedBallot = Ballot.None;
        (_cachedBallot, _cachedValue) = (reading.ValueAt, reading.Value);
        if (WaitsForClocks(reading.Value, time))
            return;
        var batch = Run(reading.Value, time, out _);
        if (batch.IsChanged)
        {
            _timeoutAt = time.Now + options.RoundTimeout + _transferAllowance;
            if (_promisedBallot.IsNone)
            {
                Prepare(effects);
                return;
            }

            _round = new PaxosRound<RegisterValue>(_promisedBallot, _electorate, _cachedValue, _cachedBallot);
            Propose(_round, batch, effects);
            return;
        }

        CompleteBatch(time, effects);
    }

    private void OnPromised(PaxosRound<RegisterValue> round, in LeaderTime time, List<RegisterLeaderEffect> effects)
    {
        var found = round.Value ?? RegisterValue.Blank(_versionFloor);
        if (WaitsForClocks(found, time))
            return;
        var batch = Run(found, time, out var mayHaveRun);
        if (!batch.IsChanged && !mayHaveRun && !_hasUndecidedProposal && round.IsUnanimous)
        {
            (_cachedBallot, _cachedValue) = (round.ValueAt, round.Value);
            ResetRound();
            CompleteBatch(time, effects);
            return;
        }

        if (_waiting.Count > 0)
        {
            TakeWaiting();
            batch = Run(found, time, out _);
        }

        Propose(round, batch, effects);
    }

    /// <summary>
    /// Pauses and returns true if the value has expired by this node's clock, but the other primaries' clocks have not been read
    /// yet. The batch restarts after the pause.
    /// </summary>
    private bool WaitsForClocks(RegisterValue found, in LeaderTime time)
    {
        if (!time.Majority.IsExpiryUncertain(found.ExpiresAt, time.Wall))
            return false;
        ResetRound();
        BackOff(time);
        return true;
    }

    /// <summary>
    /// Runs all requests of the batch. <paramref name="mayHaveRun"/> is true if one may have been proposed before, so that a
    /// round is needed even if nothing changes now.
    /// </summary>
    private RegisterBatch Run(RegisterValue found, in LeaderTime time, out bool mayHaveRun)
    {
        var batch = new RegisterBatch(found, time.Wall, time.Majority);
        mayHaveRun = false;
        for (var i = 0; i < _batch.Count; i++)
        {
            var request = _batch[i];
            request.ResultVersion = batch.Run(request, unchecked(time.Random + (ulong)i * GoldenGamma));
            mayHaveRun |= request.MayHaveRun;
        }

        return batch;
    }

    private void Propose(PaxosRound<RegisterValue> round, RegisterBatch batch, List<RegisterLeaderEffect> effects)
    {
        foreach (var request in _batch)
        {
            if (request.ResultVersion != 0)
                request.OnProposed(request.ResultVersion);
        }

        _proposed = batch.End();
        ExtendTimeoutFor(_proposed);
        var next = ballots.Next(_list.Epoch, round.Ballot);
        round.BeginAccept(next);
        (_promisedBallot, _hasUndecidedProposal) = (Ballot.None, true);
        effects.Add(new RegisterLeaderEffect.Accept(_electorate.Voters, round.Ballot, _proposed, next));
    }

    private void OnChosen(PaxosRound<RegisterValue> round, in LeaderTime time, List<RegisterLeaderEffect> effects)
    {
        (_cachedBallot, _cachedValue) = (round.Ballot, _proposed);
        _promisedBallot = round.IsNextPromised ? round.Next : Ballot.None;
        (_round, _hasUndecidedProposal) = (null, false);
        ResetRound();
        CompleteBatch(time, effects);
    }

    /// <summary>Replies to all requests of the batch, and begins the next batch.</summary>
    private void CompleteBatch(in LeaderTime time, List<RegisterLeaderEffect> effects)
    {
        (_hasRival, _transferAllowance) = (false, TimeSpan.Zero);
        _backoff.Reset();
        foreach (var request in _batch)
            effects.Add(new RegisterLeaderEffect.Reply(request, request.Result));
        _batch.Clear();
        if (_waiting.Count > 0)
            BeginBatch(time, effects);
    }

    private void OnLost(PaxosRound<RegisterValue> round, in LeaderTime time, List<RegisterLeaderEffect> effects)
    {
        ResetRound();
        (_promisedBallot, _hasRival) = (Ballot.None, round.HasRival);
        var pause = _backoff.After(round, time.Random);
        // A first loss to a higher ballot usually means that a former leader left that ballot behind, not that another proposer
        // is active, so retry without backoff.
        if (_backoff.Losses == 1 && round.Highest > round.Ballot && !_isRingStale)
            BeginBatch(time, effects);
        else
            (_isBackingOff, _timeoutAt) = (true, time.Now + pause);
    }

    private void BackOff(in LeaderTime time) =>
        (_isBackingOff, _timeoutAt) = (true, time.Now + options.Backoff(_backoff.Losses, time.Random));

    /// <summary>Replies to and removes each request for which the function returns a result.</summary>
    private void ReplyWhere(Func<RegisterRequest, RegisterResult?> answer, List<RegisterLeaderEffect> effects)
    {
        _batch.RemoveAll(IsAnswered);
        for (var count = _waiting.Count; count > 0; count--)
        {
            var request = _waiting.Dequeue();
            if (!IsAnswered(request))
                _waiting.Enqueue(request);
        }

        bool IsAnswered(RegisterRequest request)
        {
            if (answer(request) is not { } result)
                return false;
            effects.Add(new RegisterLeaderEffect.Reply(request, result));
            return true;
        }
    }
}

/// <summary>The time and randomness of an event at a <see cref="RegisterLeader"/>.</summary>
/// <param name="Now">The monotonic time, on which deadlines are measured.</param>
/// <param name="Wall">The time, in milliseconds since 1970 (UTC).</param>
/// <param name="Random">A new random number for each event.</param>
/// <param name="Majority">The time reached by the clocks of enough other primaries to form a majority with this node. A value
/// expires only when this time has also passed its expiry, so that one fast clock cannot expire it early.</param>
internal readonly record struct LeaderTime(TimeSpan Now, long Wall, ulong Random, MajorityTime Majority = default);
