using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Calls;
using KvStore.Node.RingOwner;
using KvStore.Wire;

namespace KvStore.Node.Routing;

/// <summary>
/// Performs the effects of each partition's <see cref="Election"/>, and holds the terms that this node has won. Owned by the
/// coordinator actor, and used only on its thread.
/// </summary>
internal sealed class Candidacies(RequestContext context, IActorRef coordinator, PartitionViews views)
{
    /// <summary>The number of lookups of one partition that await a result. Older ones have been repeated since.</summary>
    private const int MaxLookups = 256;

    private readonly Dictionary<PartitionId, (Election Election, Queue<Lookup> Lookups)> _partitions = [];
    private readonly List<ElectionEffect> _effects = [];
    private readonly List<Lookup> _early = [];
    private RingEpoch _epoch;

    /// <summary>Returns the mandate for a term, or null if this node cannot lead in it.</summary>
    public Mandate? Find(PartitionId partition, Term term) =>
        _partitions.TryGetValue(partition, out var known) && known.Election.Mandate is { } mandate && mandate.Term == term
        && views.Of(partition) is var view && mandate.IsValidFor(view.PreferenceList) && view.ReachesMajority
            ? mandate
            : null;

    public void OnLookup(LeaderProtocol.FindLeader lookup, RequestOrigin origin, IActorRef sender)
    {
        if (lookup.Partition.Value >= context.Ring.PartitionCount) return;
        if (lookup.Candidate != context.Self)
        {
            if (lookup.Via == context.Self) context.Peers.Link(lookup.Candidate).Tell(lookup, sender);
            return;
        }
        if (lookup.Epoch > context.Ring.Epoch)
        {
            // The primaries may differ in that ring. Beyond the limit, the sender asks again.
            if (!origin.IsPeer) return;
            if (_early.Count < MaxLookups) _early.Add(new Lookup(lookup, origin, sender));
            context.RingOwner.Tell(new RingCommands.AwaitEpoch(origin.Peer, lookup.Epoch), coordinator);
            return;
        }
        if (TryRedirect(lookup, sender)) return;
        if (!_partitions.TryGetValue(lookup.Partition, out var known))
            _partitions.Add(lookup.Partition, known = (new Election(context.Self), new()));
        if (known.Lookups.Count == MaxLookups) known.Lookups.Dequeue();
        known.Lookups.Enqueue(new Lookup(lookup, origin, sender));
        known.Election.OnLookup(lookup.MinTerm, views.Of(lookup.Partition), _effects);
        Perform(lookup.Partition);
    }

    /// <summary>Handles the lookups that have arrived before their ring, and those whose election it may have ended.</summary>
    public void OnRing()
    {
        var ring = context.Ring;
        var due = _early.FindAll(early => early.Message.Epoch <= ring.Epoch);
        _early.RemoveAll(early => early.Message.Epoch <= ring.Epoch);
        foreach (var (partition, (_, lookups)) in _partitions)
        {
            if (ring.PhaseOf(partition) == MovePhase.None || ring.EpochOf(partition) <= _epoch) continue;
            due.AddRange(lookups);
            lookups.Clear();
        }

        _epoch = ring.Epoch;
        foreach (var (lookup, origin, sender) in due) OnLookup(lookup, origin, sender);
    }

    public void OnPreVote(LeaderProtocol.PreVoteCast cast)
    {
        if (!_partitions.TryGetValue(cast.Partition, out var known)) return;
        known.Election.OnPreVote(cast.Node, cast.Round, cast.Vote, views.Of(cast.Partition), _effects);
        Perform(cast.Partition);
    }

    public void OnPromised(LeaderProtocol.TermPromised promised)
    {
        if (!_partitions.TryGetValue(promised.Partition, out var known)) return;
        known.Election.OnPromised(promised.Node, promised.Term, views.Of(promised.Partition), _effects, promised.Latest);
        Perform(promised.Partition);
    }

    /// <summary>
    /// Passes a lookup from before a step of a move to the node that should lead now. Its sender would otherwise have a node
    /// elected that must yield at once. Each hop needs a newer ring, so there is no cycle.
    /// </summary>
    private bool TryRedirect(LeaderProtocol.FindLeader lookup, IActorRef sender)
    {
        var ring = context.Ring;
        var epoch = ring.EpochOf(lookup.Partition);
        if (lookup.Epoch >= epoch || ring.PhaseOf(lookup.Partition) != MovePhase.Done) return false;
        var next = views.Of(lookup.Partition).PreferenceList.Candidates.FirstOrDefault(views.IsHealthy);
        if (next.IsNone || next == context.Self) return false;
        context.Peers.Link(next).Tell(lookup with { Epoch = epoch, Candidate = next, Via = next }, sender);
        return true;
    }

    private void Perform(PartitionId partition)
    {
        foreach (var effect in _effects) Perform(effect, partition);
        _effects.Clear();
    }

    private void Perform(ElectionEffect effect, PartitionId partition)
    {
        switch (effect)
        {
            case ElectionEffect.Poll poll:
                context.ReplicasOf(poll.Node).Tell(new LeaderProtocol.RequestPreVote(partition, poll.Round), coordinator);
                break;
            case ElectionEffect.RequestPromise request:
                context.ReplicasOf(request.Node).Tell(new LeaderProtocol.PromiseTerm(partition, request.Term), coordinator);
                break;
            case ElectionEffect.Won:
                context.Requests.OnElected();
                break;
            case ElectionEffect.Reply reply:
                while (_partitions[partition].Lookups.TryDequeue(out var lookup))
                    lookup.Sender.Tell(new LeaderProtocol.LeaderFound(partition, context.Self, lookup.Message.Via, reply.Result));
                break;
            default:
                throw new UnreachableException();
        }
    }

    private readonly record struct Lookup(LeaderProtocol.FindLeader Message, RequestOrigin Origin, IActorRef Sender);
}
