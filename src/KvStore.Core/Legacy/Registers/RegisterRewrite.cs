using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.StrongCalls;

namespace KvStore.Core.Registers;

/// <summary>
/// Writes the value of one strong key back unchanged while its partition moves, so that a majority of the new acceptors holds it
/// before they serve alone. It runs an ordinary Paxos round, and after a lost round retries with a higher ballot until its
/// deadline.
/// <para>Owned by one actor; not thread-safe. It ignores events after <see cref="RegisterRewriteEffect.Reply"/>.</para>
/// <para>Invariants: (1) there is exactly one reply; (2) it proposes only the value that phase 1 found, so it is always safe to
/// run again; (3) Done means that a majority of both the old and the new acceptors holds that value.</para>
/// </summary>
internal sealed class RegisterRewrite(PreferenceList list, TimeSpan deadline, BallotSource ballots, RegisterOptions options)
{
    private const int DeadlineTimer = 0;

    private readonly RoundBackoff _backoff = new(options);
    private PreferenceList _list = list;
    private Electorate? _electorate;
    private PaxosRound<RegisterValue>? _round;
    private RegisterValue _proposed = RegisterValue.Absent;
    private Ballot _highestBallot;
    private TimeSpan _transferAllowance;
    private int _attempt;
    private ulong _random;
    private bool _isRingStale;
    private bool _replied;

    /// <summary>The driver's current view of reachability. No new round begins while a majority is unreachable.</summary>
    public Func<NodeId, bool> IsUnsuspected { get; init; } = static _ => true;

    private Electorate Voting => _electorate ??= Electorate.Of(_list);

    /// <summary>Begins; <paramref name="now"/> is on the same clock as the deadline.</summary>
    public void Start(TimeSpan now, List<RegisterRewriteEffect> effects)
    {
        if (now >= deadline)
        {
            Reply(RequestResult.NotDone, effects);
            return;
        }

        effects.Add(new RegisterRewriteEffect.StartTimer(DeadlineTimer, deadline - now));
        BeginRound(effects);
    }

    public void OnReply(NodeId from, AcceptorReply<RegisterValue> reply, ulong random, List<RegisterRewriteEffect> effects)
    {
        if (reply is AcceptorReply<RegisterValue>.Promised { Value: { } value }
            && options.TransferTime(value.Data) > _transferAllowance)
            _transferAllowance = options.TransferTime(value.Data);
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
                Reply(RequestResult.Done, effects);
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
    public void OnBusy(NodeId from, ulong random, List<RegisterRewriteEffect> effects)
    {
        if (_replied || _round is null || _round.Stage is RoundStage.Lost)
            return;
        _round.OnRefused(from);
        if (_round.Stage is RoundStage.Lost)
            OnLost(_round, random, effects);
    }

    /// <summary>Requests the newer ring that an acceptor uses. The rewrite cannot finish without it.</summary>
    public void OnStaleRing(NodeId from, RingEpoch atLeast, List<RegisterRewriteEffect> effects)
    {
        if (_replied || _isRingStale || atLeast <= _list.Epoch)
            return;
        _isRingStale = true;
        effects.Add(new RegisterRewriteEffect.RefreshRing(from, atLeast));
    }

    /// <summary>Starts a new round with the voters of a newer ring.</summary>
    public void OnPreferenceList(PreferenceList newer, List<RegisterRewriteEffect> effects)
    {
        if (_replied || newer.Epoch <= _list.Epoch)
            return;
        (_list, _electorate, _isRingStale) = (newer, null, false);
        BeginRound(effects);
    }

    /// <summary>Handles the expiry of a requested timer.</summary>
    public void OnTimer(int number, List<RegisterRewriteEffect> effects)
    {
        if (_replied)
            return;
        if (number == DeadlineTimer)
            Reply(RequestResult.NotDone, effects);
        else if (number != _attempt)
            return;
        else if (_round is { } round && IsMajorityReachable())
            Resend(round, effects);
        else
            BeginRound(effects);
    }

    /// <summary>Sends the last message again. Replies to the first copy still count: the acceptors may only be slow.</summary>
    private void Resend(PaxosRound<RegisterValue> round, List<RegisterRewriteEffect> effects)
    {
        round.OnOverdue();
        if (round.Stage is RoundStage.Lost)
        {
            OnLost(round, _random, effects);
            return;
        }

        foreach (var acceptor in round.Missing)
        {
            effects.Add(round.Stage is RoundStage.Preparing
                ? new RegisterRewriteEffect.SendPrepare(acceptor, round.Ballot)
                : new RegisterRewriteEffect.SendAccept(acceptor, round.Ballot, _proposed));
        }

        effects.Add(new RegisterRewriteEffect.StartTimer(_attempt, options.RoundTimeout + _transferAllowance));
    }

    private bool IsMajorityReachable() => !Voting.IsBlockedBy(Voting.Voters.Where(voter => !IsUnsuspected(voter)).ToHashSet());

    private void BeginRound(List<RegisterRewriteEffect> effects)
    {
        // Do not fail early if the ring is stale: its voters may be gone permanently.
        if (!_isRingStale && !IsMajorityReachable())
        {
            Reply(RequestResult.NotDone, effects);
            return;
        }

        _attempt++;
        _highestBallot = _round?.Highest ?? _highestBallot;
        _round = new PaxosRound<RegisterValue>(ballots.Next(_list.Epoch, _highestBallot), Voting);
        foreach (var acceptor in Voting.Voters)
            effects.Add(new RegisterRewriteEffect.SendPrepare(acceptor, _round.Ballot));
        effects.Add(new RegisterRewriteEffect.StartTimer(_attempt, options.RoundTimeout + _transferAllowance));
    }

    private void OnPromised(PaxosRound<RegisterValue> round, List<RegisterRewriteEffect> effects)
    {
        if (round.IsUnanimous)
        {
            Reply(RequestResult.Done, effects);
            return;
        }

        _proposed = round.Value ?? RegisterValue.Absent;
        round.BeginAccept();
        foreach (var acceptor in Voting.Voters)
            effects.Add(new RegisterRewriteEffect.SendAccept(acceptor, round.Ballot, _proposed));
    }

    private void OnLost(PaxosRound<RegisterValue> round, ulong random, List<RegisterRewriteEffect> effects)
    {
        _highestBallot = round.Highest;
        _round = null;
        effects.Add(new RegisterRewriteEffect.StartTimer(_attempt, _backoff.After(round, random)));
    }

    private void Reply(RequestResult result, List<RegisterRewriteEffect> effects)
    {
        if (_replied)
            return;
        _replied = true;
        effects.Add(new RegisterRewriteEffect.Reply(result));
    }
}
