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

    /// <summary>2^64 divided by the golden ratio. Its multiples are evenly spread.</summary>
    private const ulong Spread = 0x9E37_79B9_7F4A_7C15;

    private readonly Queue<RegisterRequest> _waiting = new();
    private readonly List<RegisterRequest> _batch = [];
    private readonly RoundBackoff _backoff = new(options);
    private PreferenceList _list = null!;
    private Electorate _voting = null!;
    private PaxosRound<RegisterValue>? _round;
    private RegisterRead? _reading;
    private ImmutableArray<NodeId> _unasked = [];
    private RegisterValue _proposed = RegisterValue.Absent;
    private Ballot _knownAt;
    private RegisterValue? _known;
    private Ballot _next;
    private Ballot _highest;
    private ulong _floor;
    private TimeSpan _due = TimeSpan.MaxValue;
    private TimeSpan _transferAllowance;
    private bool _hasRival;
    private bool _isPausing;
    private bool _isStale;
    private bool _hasOpenProposal;

    /// <summary>The driver's current view of reachability. No new round begins while a majority is unreachable.</summary>
    public Func<NodeId, bool> IsReachable { get; init; } = static _ => true;

    /// <summary>The key's preference list, which names the acceptors. Set by the first request.</summary>
    public PreferenceList List => _list;

    /// <summary>Whether no request is pending.</summary>
    public bool IsIdle => _waiting.Count == 0 && _batch.Count == 0;

    /// <summary>The size of the value cached for the next round, in bytes.</summary>
    public int KnownBytes => _known?.Data?.Length ?? 0;

    private bool IsInFlight => _round is not null || _reading is not null || _isPausing;

    /// <summary>Queues a request. <paramref name="list"/> is the key's preference list in the current ring.</summary>
    public void Add(RegisterRequest request, PreferenceList list, in LeaderTime at, List<RegisterLeaderEffect> effects)
    {
        if (_list is null || list.Epoch > _list.Epoch && !IsInFlight)
            Follow(list);
        _waiting.Enqueue(request);
        if (IsInFlight)
            return;
        (_transferAllowance, _hasRival) = (TimeSpan.Zero, false);
        _backoff.Reset();
        Begin(at, effects);
    }

    /// <summary>
    /// Handles an acceptor's reply to the latest message. Replies to earlier ones are dropped by the driver, or are harmless.
    /// </summary>
    public void OnReply(NodeId from, AcceptorReply<RegisterValue> reply, in LeaderTime at, List<RegisterLeaderEffect> effects)
    {
        if (((reply as AcceptorReply<RegisterValue>.Holds)?.Value
            ?? (reply as AcceptorReply<RegisterValue>.Promised)?.Value) is { } carried)
            AllowFor(carried);
        if (reply is AcceptorReply<RegisterValue>.Holds holds)
        {
            if (_reading is not { } reading)
                return;
            if (reading.OnReply(from, holds))
                OnRead(reading, at, effects);
            else
                GoOnReading(reading, at, effects);
            return;
        }

        if (_round is not { } round || reply.Ballot != round.Ballot)
            return;
        if (reply is AcceptorReply<RegisterValue>.Promised { Value: { } promised })
            _floor = Math.Max(_floor, promised.Floor);
        var before = round.Stage;
        round.OnReply(from, reply);
        // A ballot from a newer ring outranks all ballots of this ring. An acceptor that promised one sends an ordinary
        // rejection, not StaleEpoch, so check the ballot's epoch here.
        OnStaleRing(from, round.Highest.Epoch, effects);
        if (round.Stage == before)
            return;
        switch (round.Stage)
        {
            case RoundStage.Promised:
                OnPromised(round, at, effects);
                break;
            case RoundStage.Chosen:
                OnChosen(round, at, effects);
                break;
            case RoundStage.Lost:
                OnLost(round, at, effects);
                break;
        }
    }

    /// <summary>
    /// Handles an acceptor that will not reply to the latest message: it is busy or unreachable, or its record is unreadable.
    /// </summary>
    public void OnRefused(NodeId from, in LeaderTime at, List<RegisterLeaderEffect> effects)
    {
        if (_reading is { } reading)
        {
            reading.OnRefused(from);
            GoOnReading(reading, at, effects);
        }
        else if (_round is { Stage: not RoundStage.Lost } round)
        {
            round.OnRefused(from);
            if (round.Stage is RoundStage.Lost)
                OnLost(round, at, effects);
        }
    }

    /// <summary>Requests the newer ring that an acceptor uses. No round can finish without it.</summary>
    public void OnStaleRing(NodeId from, RingEpoch atLeast, List<RegisterLeaderEffect> effects)
    {
        if (_isStale || IsIdle || atLeast <= _list.Epoch)
            return;
        _isStale = true;
        effects.Add(new RegisterLeaderEffect.RefreshRing(from, atLeast));
    }

    /// <summary>Switches to the voters of a newer ring, and restarts the pending batch in its epoch.</summary>
    /// <param name="newer">The voters in that ring.</param>
    /// <param name="isEmptied">Whether the bucket was recreated or emptied since, which makes the outcome of earlier proposals
    /// unknown.</param>
    /// <param name="at">The current time.</param>
    /// <param name="effects">Receives the effects.</param>
    public void OnPlan(PreferenceList newer, bool isEmptied, in LeaderTime at, List<RegisterLeaderEffect> effects)
    {
        if (_list is null || newer.Epoch <= _list.Epoch)
            return;
        Follow(newer);
        if (isEmptied)
        {
            (_knownAt, _known) = (Ballot.None, null);
            Answer(
                request => request.MayHaveRun ? RegisterResult.Unknown(RegisterFailure.TooManyChangesSince) : null, effects);
        }

        if (!IsIdle)
            Begin(at, effects);
    }

    /// <summary>Called periodically while requests are pending. Fails expired requests and resends unanswered messages.</summary>
    public void OnTick(in LeaderTime at, List<RegisterLeaderEffect> effects)
    {
        var now = at.Now;
        var reason = _isStale ? RegisterFailure.StaleRing : _hasRival ? RegisterFailure.Contention : RegisterFailure.NoMajority;
        Answer(request => request.Deadline <= now ? Unfinished(request, reason) : null, effects);
        if (IsIdle)
            Stop();
        else if (now < _due)
            return;
        else if (!_unasked.IsEmpty)
            AskRest(at, effects);
        else if (_reading is { HasMajority: true } reading)
            EndReading(reading, at, effects);
        else if (_isPausing || !IsMajorityReachable())
            Begin(at, effects);
        else
            Repeat(at, effects);
    }

    /// <summary>Sends the last message again. Replies to the first copy still count: the acceptors may only be slow.</summary>
    private void Repeat(in LeaderTime at, List<RegisterLeaderEffect> effects)
    {
        // A large value on a slow connection may need more time still.
        if (_transferAllowance < TimeSpan.FromMinutes(1))
            _transferAllowance *= 2;
        (_due, _hasRival) = (at.Now + options.RoundTimeout + _transferAllowance, false);
        if (_round is not { } round)
        {
            effects.Add(new RegisterLeaderEffect.Read(_reading!.Missing, _knownAt, IsMore: true));
            return;
        }

        round.OnOverdue();
        if (round.Stage is RoundStage.Lost)
            OnLost(round, at, effects);
        else if (round.Stage is RoundStage.Preparing)
            effects.Add(new RegisterLeaderEffect.Prepare(round.Missing, round.Ballot) { IsRepeat = true });
        else
            effects.Add(new RegisterLeaderEffect.Accept(round.Missing, round.Ballot, _proposed, round.Next) { IsRepeat = true });
    }

    private bool IsMajorityReachable() => !_voting.IsLostTo(_voting.Voters.Where(voter => !IsReachable(voter)).ToHashSet());

    private static RegisterResult Unfinished(RegisterRequest request, RegisterFailure reason) =>
        request.MayHaveRun ? RegisterResult.Unknown(reason) : RegisterResult.NotDone(reason);

    private void Follow(PreferenceList list)
    {
        _list = list;
        _voting = Electorate.Of(list);
        _isStale = false;
        // The voters may differ between epochs, so a promise from one epoch is not valid in the next.
        _next = Ballot.None;
        Stop();
    }

    private void Stop()
    {
        if (_round is not null && _round.Highest > _highest)
            _highest = _round.Highest;
        (_round, _reading, _unasked, _isPausing, _due) = (null, null, [], false, TimeSpan.MaxValue);
    }

    /// <summary>Begins or restarts a batch, with the fewest phases possible.</summary>
    private void Begin(in LeaderTime at, List<RegisterLeaderEffect> effects)
    {
        Stop();
        TakeWaiting();
        // Do not fail early if the ring is stale (its voters may be gone) or a proposal may still be chosen.
        if (!_isStale && !_hasOpenProposal && !IsMajorityReachable())
        {
            while (!IsIdle)
            {
                Answer(request => Unfinished(request, RegisterFailure.NoMajority), effects);
                TakeWaiting();
            }

            return;
        }

        _due = at.Now + options.RoundTimeout + _transferAllowance;
        if (_next.IsNone)
        {
            if (!_hasOpenProposal && _batch.TrueForAll(request => request.Function.IsRead))
                Read(at, effects);
            else
                Prepare(effects);
            return;
        }

        if (WaitsForClocks(_known!, at))
            return;
        var batch = Run(_known!, at, out var isOpen);
        if (batch.IsChanged || isOpen)
        {
            _round = new PaxosRound<RegisterValue>(_next, _voting, _known!, _knownAt);
            Propose(_round, batch, effects);
        }
        else
        {
            Read(at, effects);
        }
    }

    /// <summary>Extends the round timeout of this batch to fit its largest value.</summary>
    private void AllowFor(RegisterValue value)
    {
        var more = options.TimeToCarry(value) - _transferAllowance;
        if (more <= TimeSpan.Zero)
            return;
        _transferAllowance += more;
        if (_round is not null)
            _due += more;
    }

    private void TakeWaiting()
    {
        while (_batch.Count < MaxBatchCommands && _waiting.TryDequeue(out var request))
            _batch.Add(request);
    }

    private void Prepare(List<RegisterLeaderEffect> effects)
    {
        _round = new PaxosRound<RegisterValue>(ballots.Next(_list.Epoch, _highest), _voting);
        _next = Ballot.None;
        effects.Add(new RegisterLeaderEffect.Prepare(_voting.Voters, _round.Ballot));
    }

    private void Read(in LeaderTime at, List<RegisterLeaderEffect> effects)
    {
        _reading = new RegisterRead(_voting, _knownAt, _known);
        var first = PickReadMajority(at.Random);
        _unasked = [.. _voting.Voters.Except(first)];
        if (!_unasked.IsEmpty)
            _due = at.Now + options.ReadTimeout;
        effects.Add(new RegisterLeaderEffect.Read(first, _knownAt, IsMore: false));
    }

    private void AskRest(in LeaderTime at, List<RegisterLeaderEffect> effects)
    {
        effects.Add(new RegisterLeaderEffect.Read(_unasked, _knownAt, IsMore: true));
        (_unasked, _due) = ([], at.Now + options.RoundTimeout + _transferAllowance);
    }

    /// <summary>
    /// Returns this node and enough others for a majority; all voters if the partition moves or too few are reachable.
    /// </summary>
    private ImmutableArray<NodeId> PickReadMajority(ulong random)
    {
        var voters = _voting.Voters;
        var nearest = ImmutableArray.CreateBuilder<NodeId>();
        if (voters.Contains(ballots.Node))
            nearest.Add(ballots.Node);
        for (var i = 0; i < voters.Length && nearest.Count < voters.Length / 2 + 1; i++)
        {
            var voter = voters[(int)((random + (ulong)i) % (ulong)voters.Length)];
            if (voter != ballots.Node && IsReachable(voter))
                nearest.Add(voter);
        }

        return _list.IsMoving || nearest.Count < voters.Length / 2 + 1 ? voters : nearest.ToImmutable();
    }

    private void GoOnReading(RegisterRead reading, in LeaderTime at, List<RegisterLeaderEffect> effects)
    {
        if (reading.Heard == _voting.Voters.Length)
        {
            EndReading(reading, at, effects);
            return;
        }

        if (!_unasked.IsEmpty)
        {
            if (reading.Heard == _voting.Voters.Length - _unasked.Length)
                AskRest(at, effects);
            return;
        }

        // The replies disagree. The remaining acceptors may still form a majority if they reply soon.
        var timeout = at.Now + options.ReadTimeout;
        if (timeout < _due && reading.HasMajority)
            _due = timeout;
    }

    /// <summary>Ends a read on which no majority agreed. A full round then decides the value.</summary>
    private void EndReading(RegisterRead reading, in LeaderTime at, List<RegisterLeaderEffect> effects)
    {
        Stop();
        _due = at.Now + options.RoundTimeout + _transferAllowance;
        _highest = reading.ValueAt > _highest ? reading.ValueAt : _highest;
        if (reading.HasMajority)
            Prepare(effects);
        else
            Pause(at);
    }

    private void OnRead(RegisterRead reading, in LeaderTime at, List<RegisterLeaderEffect> effects)
    {
        Stop();
        // Another proposer has written since, so the next ballot would be rejected.
        if (reading.ValueAt != _knownAt)
            _next = Ballot.None;
        (_knownAt, _known) = (reading.ValueAt, reading.Value);
        if (WaitsForClocks(reading.Value, at))
            return;
        var batch = Run(reading.Value, at, out _);
        if (batch.IsChanged)
        {
            _due = at.Now + options.RoundTimeout + _transferAllowance;
            if (_next.IsNone)
            {
                Prepare(effects);
                return;
            }

            _round = new PaxosRound<RegisterValue>(_next, _voting, _known, _knownAt);
            Propose(_round, batch, effects);
            return;
        }

        End(at, effects);
    }

    private void OnPromised(PaxosRound<RegisterValue> round, in LeaderTime at, List<RegisterLeaderEffect> effects)
    {
        var found = round.Value ?? RegisterValue.Blank(_floor);
        if (WaitsForClocks(found, at))
            return;
        var batch = Run(found, at, out var isOpen);
        if (!batch.IsChanged && !isOpen && !_hasOpenProposal && round.IsUnanimous)
        {
            (_knownAt, _known) = (round.ValueAt, round.Value);
            Stop();
            End(at, effects);
            return;
        }

        if (_waiting.Count > 0)
        {
            TakeWaiting();
            batch = Run(found, at, out _);
        }

        Propose(round, batch, effects);
    }

    /// <summary>
    /// Pauses and returns true if the value has expired by this node's clock, but the other primaries' clocks have not been read
    /// yet. The batch restarts after the pause.
    /// </summary>
    private bool WaitsForClocks(RegisterValue found, in LeaderTime at)
    {
        if (!at.Majority.IsExpiryUncertain(found.ExpiresAt, at.Wall))
            return false;
        Stop();
        Pause(at);
        return true;
    }

    /// <summary>
    /// Runs all requests of the batch. <paramref name="isOpen"/> is true if one may have been proposed before, so that a round is
    /// needed even if nothing changes now.
    /// </summary>
    private RegisterBatch Run(RegisterValue found, in LeaderTime at, out bool isOpen)
    {
        var batch = new RegisterBatch(found, at.Wall, at.Majority);
        isOpen = false;
        for (var i = 0; i < _batch.Count; i++)
        {
            var request = _batch[i];
            request.MadeVersion = batch.Run(request, unchecked(at.Random + (ulong)i * Spread));
            isOpen |= request.MayHaveRun;
        }

        return batch;
    }

    private void Propose(PaxosRound<RegisterValue> round, RegisterBatch batch, List<RegisterLeaderEffect> effects)
    {
        foreach (var request in _batch)
        {
            if (request.MadeVersion != 0)
                request.OnProposed(request.MadeVersion);
        }

        _proposed = batch.End();
        AllowFor(_proposed);
        var next = ballots.Next(_list.Epoch, round.Ballot);
        round.BeginAccept(next);
        (_next, _hasOpenProposal) = (Ballot.None, true);
        effects.Add(new RegisterLeaderEffect.Accept(_voting.Voters, round.Ballot, _proposed, next));
    }

    private void OnChosen(PaxosRound<RegisterValue> round, in LeaderTime at, List<RegisterLeaderEffect> effects)
    {
        (_knownAt, _known) = (round.Ballot, _proposed);
        _next = round.IsNextPromised ? round.Next : Ballot.None;
        (_round, _hasOpenProposal) = (null, false);
        Stop();
        End(at, effects);
    }

    /// <summary>Replies to all requests of the batch, and begins the next batch.</summary>
    private void End(in LeaderTime at, List<RegisterLeaderEffect> effects)
    {
        (_hasRival, _transferAllowance) = (false, TimeSpan.Zero);
        _backoff.Reset();
        foreach (var request in _batch)
            effects.Add(new RegisterLeaderEffect.Reply(request, request.Result));
        _batch.Clear();
        if (_waiting.Count > 0)
            Begin(at, effects);
    }

    private void OnLost(PaxosRound<RegisterValue> round, in LeaderTime at, List<RegisterLeaderEffect> effects)
    {
        Stop();
        (_next, _hasRival) = (Ballot.None, round.HasRival);
        var pause = _backoff.After(round, at.Random);
        // The higher ballot is probably a former leader's, so the first retry needs no backoff.
        if (_backoff.Losses == 1 && round.Highest > round.Ballot && !_isStale)
            Begin(at, effects);
        else
            (_isPausing, _due) = (true, at.Now + pause);
    }

    private void Pause(in LeaderTime at) => (_isPausing, _due) = (true, at.Now + options.Backoff(_backoff.Losses, at.Random));

    /// <summary>Replies to and removes each request for which the function returns a result.</summary>
    private void Answer(Func<RegisterRequest, RegisterResult?> answer, List<RegisterLeaderEffect> effects)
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
/// <param name="Majority">The time that the other primaries' clocks have reached. A value expires only when this time has passed
/// its expiry too.</param>
internal readonly record struct LeaderTime(TimeSpan Now, long Wall, ulong Random, MajorityTime Majority = default);
