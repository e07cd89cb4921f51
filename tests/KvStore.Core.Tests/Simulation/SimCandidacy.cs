using KvStore.Core.Elections;
using KvStore.Core.Identity;

namespace KvStore.Core.Tests.Simulation;

/// <summary>Drives a node's <see cref="Election"/>, as <c>Candidacies</c> does in production.</summary>
internal sealed class SimCandidacy(SimNode node)
{
    private readonly Election _election = new(node.Id);
    private readonly Queue<Action<ElectionResult>> _lookups = new();

    /// <summary>Returns the mandate for a term, or null if this node cannot lead in it.</summary>
    public Mandate? Find(Term term) =>
        _election.Mandate is { } mandate && mandate.Term == term && mandate.IsValidFor(node.List) && node.View.ReachesMajority
            ? mandate
            : null;

    public void OnLookup(NodeId candidate, RingEpoch epoch, Term minTerm, Action<ElectionResult> reply)
    {
        if (candidate != node.Id)
        {
            node.Ask(candidate, (to, answer) => to.Candidacy.OnLookup(candidate, epoch, minTerm, answer), reply);
            return;
        }
        node.CatchUp(epoch);
        _lookups.Enqueue(reply);
        Run(effects => _election.OnLookup(minTerm, node.View, effects));
    }

    private void Run(Action<List<ElectionEffect>> step)
    {
        var effects = new List<ElectionEffect>();
        step(effects);
        effects.ForEach(Perform);
    }

    private void Perform(ElectionEffect effect)
    {
        switch (effect)
        {
            case ElectionEffect.Poll poll:
                node.Ask<PreVote>(
                    poll.Node,
                    (to, answer) =>
                        answer(PreVote.Of(to.Replica!.Promised, to.View) with { IsDiskStalled = to.Stall > TimeSpan.Zero }),
                    vote => Run(effects => _election.OnPreVote(poll.Node, poll.Round, vote, node.View, effects)));
                break;
            case ElectionEffect.RequestPromise request:
                node.Ask<Term>(
                    request.Node, (to, answer) => to.Promise(request.Term, answer),
                    promised => Run(effects => _election.OnPromised(request.Node, promised, node.View, effects)));
                break;
            case ElectionEffect.Won:
                node.World.Trace(node.Id, () => $"wins term {_election.Mandate!.Term.Number}");
                node.World.Terms.OnWon(_election.Mandate!.Term);
                break;
            case ElectionEffect.Reply reply:
                while (_lookups.TryDequeue(out var answer))
                    answer(reply.Result);
                break;
        }
    }
}
