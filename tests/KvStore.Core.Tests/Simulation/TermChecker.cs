using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Tests.Simulation;

/// <summary>
/// Checks the guarantees of docs/internals/leaders.md: T1 a term is won at most once, T2 a replica acknowledges no write below
/// its promise, T3 a request is not applied twice by the attempts of its origin, T4 in a strict quorum a leader stores a write
/// only after another primary has.
/// <para>T3 has the documented exception: the first attempt was stored with fallbacks, and no other primary accepted it.</para>
/// </summary>
internal sealed class TermChecker(SimWorld world)
{
    private readonly HashSet<Term> _won = [];
    private readonly Dictionary<NodeId, Term> _promised = [];
    private readonly Dictionary<Dot, SimAttempt?> _mintedBy = [];
    private readonly HashSet<Dot> _stored = [];
    private readonly List<(Term Term, SiblingSet Set)> _acknowledged = [];
    private readonly HashSet<SimAttempt> _repeats = [];

    public int Elections => _won.Count;

    public int Repeats => _repeats.Count;

    public void OnWon(Term term)
    {
        if (!_won.Add(term))
            world.History.Violations.Add($"T1: term {term} was won twice");
    }

    public void OnPromised(NodeId node, Term term) => _promised[node] = Term.Max(term, _promised.GetValueOrDefault(node));

    public void OnAcknowledged(SimNode node, Term term, SiblingSet set)
    {
        _acknowledged.Add((term, set));
        if (term < _promised.GetValueOrDefault(node.Id))
            world.History.Violations.Add($"T2: {node.Id} acknowledged a write of term {term} after a higher promise");
    }

    public void OnMinted(Dot dot, SimAttempt? attempt) => _mintedBy.TryAdd(dot, attempt);

    public void OnStoredByLeader(SimNode leader, Dot dot)
    {
        if (_mintedBy[dot] is { Call.Quorum.Sloppy: false } && dot.Incarnation == leader.Replica!.CurrentIncarnation
            && dot.Incarnation.Start == leader.Disk.Starts && !_acknowledged.Exists(ack => ack.Set.Context.Covers(dot)))
            world.History.Violations.Add($"T4: only its leader has stored {SimText.Of(dot)}");
    }

    public void OnStored(SiblingSet set)
    {
        foreach (var sibling in set.Siblings)
            _stored.Add(sibling.Dot);
    }

    /// <summary>Records that a leader has searched for the earlier attempts of a request.</summary>
    public void OnRepeat(SimAttempt attempt) => _repeats.Add(attempt);

    public IEnumerable<string> FindAppliedTwice() =>
        from mint in _mintedBy
        where mint.Value is not null && _stored.Contains(mint.Key)
        group (Dot: mint.Key, Attempt: mint.Value!) by mint.Value!.Call into versions
        from first in versions
        from second in versions
        where first.Dot != second.Dot && first.Attempt.Mandate.Term <= second.Attempt.Mandate.Term
            && CouldHaveFound(second.Attempt, first.Dot, first.Attempt.Mandate.Term)
        select $"T3: {SimText.Of(versions.Key.Write.Request)} has the dots {SimText.Of(first.Dot)} and {SimText.Of(second.Dot)}";

    private bool CouldHaveFound(SimAttempt attempt, Dot dot, Term term) =>
        !_repeats.Contains(attempt) || attempt.Mandate.Term == term
        || _acknowledged.Exists(ack => ack.Term == term && ack.Set.Contains(dot));
}
