using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Paxos;

/// <summary>The stage of a Paxos round.</summary>
internal enum RoundStage
{
    /// <summary>Collecting promises.</summary>
    Preparing,

    /// <summary>Promised by a majority: the proposer may now derive a value from <see cref="PaxosRound{T}.Value"/>.</summary>
    Promised,

    /// <summary>Collecting acceptances.</summary>
    Accepting,

    /// <summary>Accepted by a majority: the value is chosen permanently.</summary>
    Chosen,

    /// <summary>A higher ballot exists, or too many acceptors are busy. Only a new round can proceed.</summary>
    Lost,
}

/// <summary>
/// Counts the votes of one ballot for one decision. Ignores late and duplicate replies, and those of other ballots or non-voters.
/// Not thread-safe.
/// <para>Invariants: (1) each node's vote counts once; (2) votes of phase 1 do not count in phase 2; (3) <see cref="Value"/> is
/// the value of the highest ballot that any of the promising majority has accepted; (4) time alone never ends a round, so a vote
/// counts however late it arrives.</para>
/// </summary>
internal sealed class PaxosRound<TValue>(Ballot ballot, Electorate electorate)
    where TValue : class
{
    private readonly HashSet<NodeId> _votes = [];
    private readonly HashSet<NodeId> _rejections = [];
    private bool _isRejected;

    public Ballot Ballot { get; } = ballot;

    public RoundStage Stage { get; private set; } = RoundStage.Preparing;

    /// <summary>The highest ballot at which a promising acceptor had accepted a value, or none.</summary>
    public Ballot ValueAt { get; private set; }

    /// <summary>The value accepted at that ballot; null means that no value was chosen before this round.</summary>
    public TValue? Value { get; private set; }

    /// <summary>The highest ballot seen, for the next attempt.</summary>
    public Ballot Highest { get; private set; } = ballot;

    /// <summary>Whether an acceptor has promised another proposer's higher ballot.</summary>
    public bool HasRival => Highest > Ballot;

    /// <summary>Whether <see cref="OnOverdue"/> was called.</summary>
    public bool IsOverdue { get; private set; }

    /// <summary>The acceptors that have not voted in the current phase.</summary>
    public ImmutableArray<NodeId> Missing => [.. electorate.Voters.Where(voter => !_votes.Contains(voter))];

    public void OnReply(NodeId from, AcceptorReply<TValue> reply)
    {
        if (reply.Ballot != Ballot || !electorate.Voters.Contains(from))
            return;
        switch (reply)
        {
            case AcceptorReply<TValue>.Promised promised when Stage == RoundStage.Preparing:
                Count(from, promised);
                break;
            case AcceptorReply<TValue>.Accepted when Stage == RoundStage.Accepting:
                _votes.Add(from);
                if (electorate.IsMajority(_votes))
                    Stage = RoundStage.Chosen;
                break;
            // A rejection that names this round's ballot answers a duplicate prepare, not the accept, so it is ignored.
            case AcceptorReply<TValue>.Rejected repeated when Stage == RoundStage.Accepting && repeated.Highest == Ballot:
                break;
            // A node that has voted may reject a duplicate of the same message.
            case AcceptorReply<TValue>.Rejected rejected
                when Stage is RoundStage.Preparing or RoundStage.Accepting && !_votes.Contains(from):
                Highest = rejected.Highest > Highest ? rejected.Highest : Highest;
                _rejections.Add(from);
                _isRejected = true;
                if (IsOverdue || electorate.IsBlockedBy(_rejections))
                    Stage = RoundStage.Lost;
                break;
        }
    }

    /// <summary>
    /// No majority has replied within the round timeout. From now on one rejection loses the round: the missing acceptors may
    /// be down, and only a higher ballot gets the vote of the one that rejected. Unless the round is lost, the proposer repeats
    /// its message to <see cref="Missing"/>.
    /// </summary>
    public void OnOverdue()
    {
        if (Stage is not (RoundStage.Preparing or RoundStage.Accepting))
            return;
        IsOverdue = true;
        if (_isRejected)
            Stage = RoundStage.Lost;
        else
            _rejections.Clear();
    }

    /// <summary>Begins phase 2, after the proposer has derived its value from <see cref="Value"/>.</summary>
    public void BeginAccept()
    {
        Invariant.Check(Stage == RoundStage.Promised);
        Stage = RoundStage.Accepting;
        _isRejected = false;
        _votes.Clear();
        _rejections.Clear();
    }

    private void Count(NodeId from, AcceptorReply<TValue>.Promised promised)
    {
        if (!_votes.Add(from))
            return;
        if (promised.AcceptedAt > ValueAt)
        {
            ValueAt = promised.AcceptedAt;
            Value = promised.Value;
        }

        if (electorate.IsMajority(_votes))
            Stage = RoundStage.Promised;
    }
}
