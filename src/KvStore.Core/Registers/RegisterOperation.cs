using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Registers;

/// <summary>
/// A CASPaxos proposer (Rystsov, 2018) for one operation on one strong key. It prepares a ballot, derives the new value from the
/// one that it finds, and has it accepted. After a lost round it retries with a higher ballot until its deadline.
/// <para>Owned by the request's actor; not thread-safe. It expects no events after <see cref="RegisterEffect.Reply"/>.</para>
/// <para>Invariants: (1) there is exactly one reply; (2) a change takes effect at most once, however many rounds it takes,
/// because the value records the requests that produced it; (3) NotDone means that no acceptor was asked to accept a new value;
/// (4) a read or mismatch reports a value that was chosen, not merely seen; (5) once a change was proposed, the operation reports
/// "no change" only after a later ballot was chosen without it, because an acceptor may still hold the change and another round
/// could choose it.</para>
/// </summary>
internal sealed class RegisterOperation(
    PreferenceList list,
    RegisterCommand command,
    RequestId request,
    TimeSpan deadline,
    BallotSource ballots,
    RegisterOptions options)
{
    private const int DeadlineTimer = 0;

    private readonly RoundBackoff _backoff = new(options);
    private PreferenceList _list = list;
    private Electorate? _electorate;
    private PaxosRound<RegisterValue>? _round;
    private RegisterValue _proposed = RegisterValue.Absent;
    private Ballot _highest;
    private ulong? _firstProposedVersion;
    private TimeSpan _transferAllowance;
    private int _attempt;
    private ulong _random;
    private bool _hasRivals;
    private bool _isStale;
    private bool _replied;

    /// <summary>The driver's current view of reachability. No new round begins while a majority is unreachable.</summary>
    public Func<NodeId, bool> IsReachable { get; init; } = static _ => true;

    /// <summary>
    /// Whether another operation may already have proposed this request's change. If the register's history is too short to tell,
    /// the change is not applied again.
    /// </summary>
    public bool IsRepeat { get; init; }

    /// <summary>The request id.</summary>
    public RequestId Request => request;

    private Electorate Voting => _electorate ??= Electorate.Of(_list);

    /// <summary>The lowest version at which this request's change may be chosen; null if none was proposed.</summary>
    private ulong? ProposedSince => IsRepeat ? command.EarliestVersion : _firstProposedVersion;

    /// <summary>Begins; <paramref name="now"/> is on the same clock as the deadline.</summary>
    public void Start(TimeSpan now, List<RegisterEffect> effects)
    {
        if (now >= deadline)
        {
            Reply(Unfinished(RegisterFailure.NoMajority), effects);
            return;
        }

        effects.Add(new RegisterEffect.StartTimer(DeadlineTimer, deadline - now));
        BeginRound(effects);
    }

    /// <summary>An acceptor's answer.</summary>
    public void OnReply(NodeId from, AcceptorReply<RegisterValue> reply, ulong random, List<RegisterEffect> effects)
    {
        if (reply is AcceptorReply<RegisterValue>.Promised { Value: { } carried }
            && options.TimeToCarry(carried) > _transferAllowance)
            _transferAllowance = options.TimeToCarry(carried);
        if (_replied || _round is null || reply.Ballot != _round.Ballot)
            return;
        _random = random;
        var before = _round.Stage;
        _round.OnReply(from, reply);
        // An acceptor that promised a ballot of a newer ring rejects all ballots of this one, without reporting them as stale.
        OnStaleRing(from, _round.Highest.Epoch, effects);
        if (_round.Stage == before)
            return;
        switch (_round.Stage)
        {
            case RoundStage.Promised:
                OnPromised(_round, effects);
                break;
            case RoundStage.Chosen:
                Reply(OutcomeOf(_proposed), effects);
                break;
            case RoundStage.Lost:
                OnLost(_round, random, effects);
                break;
        }
    }

    /// <summary>
    /// Handles an acceptor that refused because it is busy. The refusal may belong to an earlier round, in which case this round
    /// restarts needlessly but harmlessly.
    /// </summary>
    public void OnBusy(NodeId from, ulong random, List<RegisterEffect> effects)
    {
        if (_replied || _round is null || _round.Stage is RoundStage.Lost)
            return;
        _round.OnRefused(from);
        if (_round.Stage is RoundStage.Lost)
            OnLost(_round, random, effects);
    }

    /// <summary>Requests the newer ring that an acceptor uses. The operation cannot finish without it.</summary>
    public void OnStaleRing(NodeId from, RingEpoch atLeast, List<RegisterEffect> effects)
    {
        if (_replied || _isStale || atLeast <= _list.Epoch)
            return;
        _isStale = true;
        effects.Add(new RegisterEffect.RefreshRing(from, atLeast));
    }

    /// <summary>Continues in a round of a newer ring's epoch.</summary>
    /// <param name="newer">The voters in that ring.</param>
    /// <param name="effects">Receives the effects.</param>
    /// <param name="isEmptied">Whether the bucket was created or flushed since the previous ring. The register's history is then
    /// gone, so the outcome of an earlier proposal is unknown.</param>
    public void OnPlan(PreferenceList newer, List<RegisterEffect> effects, bool isEmptied = false)
    {
        if (_replied || newer.Epoch <= _list.Epoch)
            return;
        if (isEmptied && ProposedSince is not null)
        {
            Reply(new RegisterOutcome.Unknown(RegisterFailure.TooManyChangesSince), effects);
            return;
        }

        (_list, _electorate, _isStale) = (newer, null, false);
        BeginRound(effects);
    }

    /// <summary>Handles the expiry of a requested timer.</summary>
    public void OnTimer(int number, List<RegisterEffect> effects)
    {
        if (_replied)
            return;
        if (number == DeadlineTimer)
            Reply(
                Unfinished(
                    _isStale ? RegisterFailure.StaleRing : _hasRivals ? RegisterFailure.Contention : RegisterFailure.NoMajority),
                effects);
        else if (number != _attempt)
            return;
        else if (_round is { } round && IsMajorityReachable())
            Repeat(round, effects);
        else
            BeginRound(effects);
    }

    /// <summary>Sends the last message again. Replies to the first copy still count: the acceptors may only be slow.</summary>
    private void Repeat(PaxosRound<RegisterValue> round, List<RegisterEffect> effects)
    {
        round.OnOverdue();
        if (round.Stage is RoundStage.Lost)
        {
            OnLost(round, _random, effects);
            return;
        }

        _hasRivals = false;
        foreach (var acceptor in round.Missing)
        {
            effects.Add(round.Stage is RoundStage.Preparing
                ? new RegisterEffect.SendPrepare(acceptor, round.Ballot)
                : new RegisterEffect.SendAccept(acceptor, round.Ballot, _proposed));
        }

        effects.Add(new RegisterEffect.StartTimer(_attempt, options.RoundTimeout + _transferAllowance));
    }

    private bool IsMajorityReachable() => !Voting.IsLostTo(Voting.Voters.Where(voter => !IsReachable(voter)).ToHashSet());

    private void BeginRound(List<RegisterEffect> effects)
    {
        // A proposed value may still be chosen, so waiting is better than reporting an unknown outcome. The voters of a stale
        // ring may be gone permanently.
        if (_firstProposedVersion is null && !_isStale && !IsMajorityReachable())
        {
            Reply(Unfinished(RegisterFailure.NoMajority), effects);
            return;
        }

        _attempt++;
        _highest = _round?.Highest ?? _highest;
        _round = new PaxosRound<RegisterValue>(ballots.Next(_list.Epoch, _highest), Voting);
        foreach (var acceptor in Voting.Voters)
            effects.Add(new RegisterEffect.SendPrepare(acceptor, _round.Ballot));
        effects.Add(new RegisterEffect.StartTimer(_attempt, options.RoundTimeout + _transferAllowance));
    }

    private void OnPromised(PaxosRound<RegisterValue> round, List<RegisterEffect> effects)
    {
        var current = round.Value ?? RegisterValue.Absent;
        // A leader's values carry history that this class cannot maintain, so it may only write them back.
        if (!current.IsPlain && command is not RegisterCommand.Reaffirm)
        {
            Reply(Unfinished(RegisterFailure.StaleRing), effects);
            return;
        }

        if (IsPastTelling(current))
        {
            Reply(new RegisterOutcome.Unknown(RegisterFailure.TooManyChangesSince), effects);
            return;
        }

        _proposed = command.Apply(current, request);
        var isUnchanged = ReferenceEquals(_proposed, current);
        var isApplied = current.HasApplied(request, out _);
        if (isUnchanged && round.IsUnanimous && (isApplied || ProposedSince is null))
        {
            Reply(OutcomeOf(current), effects);
            return;
        }

        // This includes a change made by an earlier attempt, which only one acceptor may hold so far.
        if (!isUnchanged || isApplied)
            _firstProposedVersion = Math.Min(_firstProposedVersion ?? ulong.MaxValue, _proposed.Version);
        round.BeginAccept();
        foreach (var acceptor in Voting.Voters)
            effects.Add(new RegisterEffect.SendAccept(acceptor, round.Ballot, _proposed));
    }

    /// <summary>
    /// Whether an earlier round of this request may have been chosen and then dropped from the history by later changes. Applying
    /// the command again could then run it twice.
    /// </summary>
    private bool IsPastTelling(RegisterValue current) =>
        ProposedSince is { } first
        && current.Version >= first
        && current.Version - first >= RegisterValue.MaxRecent
        && !current.HasApplied(request, out _);

    private void OnLost(PaxosRound<RegisterValue> round, ulong random, List<RegisterEffect> effects)
    {
        (_highest, _hasRivals) = (round.Highest, round.HasRival);
        _round = null;
        effects.Add(new RegisterEffect.StartTimer(_attempt, _backoff.After(round, random)));
    }

    /// <summary>
    /// Returns the outcome. If others have changed the value since, it reports the value right after this change.
    /// </summary>
    private RegisterOutcome OutcomeOf(RegisterValue value)
    {
        if (value.HasApplied(request, out var version))
            return new RegisterOutcome.Done(value.AsOf(version, command.Leaves), version);
        return command is RegisterCommand.CompareAndSet
            ? new RegisterOutcome.Mismatch(value)
            : new RegisterOutcome.Done(value, value.Version);
    }

    private RegisterOutcome Unfinished(RegisterFailure reason) =>
        ProposedSince is null ? new RegisterOutcome.NotDone(reason) : new RegisterOutcome.Unknown(reason);

    private void Reply(RegisterOutcome outcome, List<RegisterEffect> effects)
    {
        if (_replied)
            return;
        _replied = true;
        effects.Add(new RegisterEffect.Reply(outcome));
    }
}
