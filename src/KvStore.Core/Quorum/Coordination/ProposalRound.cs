using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;

namespace KvStore.Core.Coordination;

/// <summary>
/// The first phase of a write in a term: the other primaries have been sent the write, and none has acknowledged it yet. Owned
/// by one <see cref="PutOperation"/>.
/// </summary>
internal sealed class ProposalRound
{
    private readonly List<NodeId> _awaited = new(capacity: 2);
    private bool _mayHaveSpread;

    public IReadOnlyList<NodeId> Awaited => _awaited;

    /// <summary>Whether a primary has a newer term or ring, or a reservation that the leader has missed.</summary>
    private bool IsOutdated { get; set; }

    /// <summary>The last refusal.</summary>
    public Refusal Refusal { get; private set; } = Refusal.Unreachable;

    /// <summary>Whether the local replica was told to discard the write.</summary>
    public bool IsWithdrawn { get; private set; }

    /// <summary>A newer ring's preference list, which applies once the write is accepted.</summary>
    public PreferenceList? NextPreferenceList { get; set; }

    public void OnSent(NodeId primary) => _awaited.Add(primary);

    public void OnRefused(NodeId primary, Refusal refusal)
    {
        _awaited.Remove(primary);
        Refusal = refusal;
        IsOutdated |= refusal is Refusal.StaleTerm or Refusal.StaleEpoch or Refusal.Reserved;
        _mayHaveSpread |= refusal is Refusal.Unreachable or Refusal.OutcomeUnknown;
    }

    /// <summary>
    /// Whether to stop waiting. Once a primary has refused the condition, a slow one would delay the partition's later writes.
    /// </summary>
    public bool IsHopeless(Func<NodeId, bool> isReachable, Func<NodeId, bool> isSlow) =>
        IsOutdated || !_awaited.Any(isReachable) || (Refusal == Refusal.ConditionFailed && _awaited.All(isSlow));

    public void Withdraw(List<PutEffect> effects)
    {
        if (IsWithdrawn)
            return;
        IsWithdrawn = true;
        effects.Add(
            new PutEffect.SendVerdict(
                _mayHaveSpread || _awaited.Count > 0 ? ProposalVerdict.Unanswered : ProposalVerdict.Rejected));
    }
}
