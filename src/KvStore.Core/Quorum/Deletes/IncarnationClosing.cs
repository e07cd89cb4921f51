using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Deletes;

/// <summary>
/// Closes the ended incarnations whose dots keep a primary from reaping: it proves that the primary has seen each of their writes
/// that still exists, and then lets its watermarks cover all their dots (docs/internals/deletes.md). The reason why no replica
/// vouches for those dots does not matter. Its owner repeats the current step. Owned by one replica; not thread-safe.
/// <para>Invariants: (1) an incarnation is closed only if it can mint no further dot; (2) and only if each of its writes that
/// can still reach a replica is stored or superseded on this one. A replica would otherwise drop that write as reaped, together
/// with the versions that it supersedes. The second invariant spans all nodes, so only its local part is asserted.
/// <c>ClosingSimulationSpec</c> checks the rest.</para>
/// </summary>
/// <param name="self">This node.</param>
/// <param name="partition">The partition.</param>
/// <param name="longestRead">How long a read may keep a state in memory, and repair a primary with it in a later epoch.</param>
internal sealed class IncarnationClosing(NodeId self, PartitionId partition, TimeSpan longestRead)
{
    private readonly SortedSet<Incarnation> _closing = [];
    private readonly SortedSet<NodeId> _awaited = [];

    /// <summary>For each member, the incarnation in its first reply that had one.</summary>
    private readonly Dictionary<NodeId, Incarnation> _current = [];

    private Step _step;
    private ImmutableArray<NodeId> _members = [];
    private ImmutableArray<NodeId> _primaries = [];
    private RingEpoch _epoch;
    private RingEpoch _epochToEnd;
    private TimeSpan _readsEndAt;

    /// <summary>The steps, in their order.</summary>
    private enum Step
    {
        Idle,

        /// <summary>Usually ends the round: the dots are a primary's recent writes, which its next exchange covers.</summary>
        AskPrimaries,

        /// <summary>The other members deliver or drop their copies, so that no further read can pick one up.</summary>
        AskOthers,

        /// <summary>A read may hold a copy that has since been dropped.</summary>
        AwaitReads,

        /// <summary>A new epoch makes every replica refuse the messages that are still in a queue or in the network.</summary>
        AwaitEpoch,

        /// <summary>One of those messages may have reached a fallback just before its fence.</summary>
        AskAll,

        /// <summary>Each remaining write is now on a primary.</summary>
        Compare,

        /// <summary>A primary may have passed a write on and lost it, so that both exchanges have missed it.</summary>
        AskPrimariesAgain,
    }

    /// <summary>Changes with each step. A reply or an exchange counts only in the turn in which it was begun.</summary>
    public int Turn { get; private set; }

    /// <summary>Whether a round has begun, and needs further calls of <see cref="OnPass"/>.</summary>
    public bool IsInProgress => _step != Step.Idle;

    /// <summary>Begins or continues a round after a reap pass. It may be called again with the result of the same pass.</summary>
    /// <param name="ring">The current ring.</param>
    /// <param name="uncovered">The incarnations that have dots beyond the watermarks in the clocks of the due keys.</param>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="effects">Receives the effects.</param>
    public void OnPass(Ring ring, IReadOnlySet<Incarnation> uncovered, TimeSpan now, List<CloseEffect> effects)
    {
        var members = ring.Members.Select(member => member.Id).ToImmutableArray();
        var primaries = ring.PreferenceList(partition, ring.Replicas).Primaries;
        var mayClose = MayClose(ring, primaries);

        // A node joins and becomes a primary between two passes. A round with the earlier nodes would neither ask it nor compare
        // with it, and would take its incarnation for that of a removed node.
        var hasSameNodes = members.SequenceEqual(_members) && primaries.SequenceEqual(_primaries);

        // The set only shrinks during a round. The members that have replied did not search for any other incarnation.
        _closing.IntersectWith(uncovered);
        if (!mayClose || !hasSameNodes || _closing.Count == 0)
            Enter(Step.Idle, []);
        if (!mayClose || uncovered.Count == 0)
            return;

        var isNewEpoch = ring.Epoch != _epoch;
        _epoch = ring.Epoch;
        switch (_step)
        {
            case Step.Idle:
                _members = members;
                _primaries = primaries;
                _current.Clear();
                _closing.UnionWith(uncovered);
                Enter(Step.AskPrimaries, _primaries);
                break;
            // A read gets a write from a fallback, which then drops its copy and confirms. The read can still repair a primary
            // with that write, and does so under the newest epoch, so the epoch must end after the read.
            case Step.AwaitReads when now >= _readsEndAt:
                _epochToEnd = ring.Epoch;
                Enter(Step.AwaitEpoch, []);
                break;
            // A removed node's write is still in a link's queue. Replicas accept it until the partition's own epoch has risen, so
            // an epoch that affects only other partitions would let it arrive after the exchanges.
            case Step.AwaitEpoch when ring.EpochOf(partition) > _epochToEnd:
                Enter(Step.AskAll, _members);
                break;
            // The partition moves away and back between two passes. The nodes are the same again, but a member that has confirmed
            // was a primary meanwhile, and has copies that no exchange reads.
            case >= Step.AskAll when isNewEpoch:
                Enter(Step.AskAll, _members);
                break;
        }

        Request(effects);
    }

    /// <summary>Handles a member's confirmation. <paramref name="current"/> is its incarnation, if it has one.</summary>
    public void OnConfirmed(int turn, NodeId member, Incarnation? current, TimeSpan now, List<CloseEffect> effects)
    {
        // A fallback confirms in the old epoch, and then stores a write that was in flight. If its delayed reply counted for the
        // question of the new epoch, that copy would go unnoticed.
        if (turn != Turn)
            return;
        if (_step == Step.Compare)
            return;
        var wasAwaited = _awaited.Remove(member);
        if (!wasAwaited)
            return;

        // Only the first incarnation is kept, so that a later reply reveals a change.
        if (current is { } incarnation)
            _current.TryAdd(member, incarnation);

        // A fallback delivers a write to this primary and drops its copy, or the primary passes it to a peer whose exchange is
        // over. The primary then loses the write before its own exchange, so this replica would not have seen it. Each loss of
        // data ends the primary's incarnation.
        var mayHaveLostData = _primaries.Contains(member) && (current is null || current != _current[member]);
        if (mayHaveLostData)
        {
            Enter(Step.Idle, []);
            return;
        }

        // The member may still mint dots in these. Once the watermarks covered all their counters, this replica would acknowledge
        // each new write, and drop it as reaped.
        _closing.RemoveWhere(one => one.Node == member && !HasEnded(one));
        if (_closing.Count == 0)
            Enter(Step.Idle, []);
        else
            Advance(now, effects);
    }

    /// <summary>Handles a completed exchange that this replica began in the given turn.</summary>
    public void OnExchanged(int turn, NodeId peer, TimeSpan now, List<CloseEffect> effects)
    {
        // An exchange begins, and a fallback then delivers a write to the peer, drops its copy and confirms. That exchange can
        // end without the write.
        if (turn != Turn)
            return;

        // In any other step, the peer is awaited for its confirmation, which an exchange does not give.
        if (_step != Step.Compare)
            return;
        var wasAwaited = _awaited.Remove(peer);
        if (wasAwaited)
            Advance(now, effects);
    }

    private bool MayClose(Ring ring, ImmutableArray<NodeId> primaries)
    {
        // A fill moves a write from a member that has not replied to one that has. Both would confirm, and neither reply
        // would account for the write.
        if (ring.IsChanging)
            return false;
        return primaries.Contains(self);
    }

    /// <summary>A node never returns to the ring under its id, and numbers its incarnations in ascending order.</summary>
    private bool HasEnded(Incarnation incarnation) =>
        !_members.Contains(incarnation.Node)
        || (_current.TryGetValue(incarnation.Node, out var current) && incarnation < current);

    /// <summary>Takes the next step if this one is complete, and skips those in which there is no node to wait for.</summary>
    private void Advance(TimeSpan now, List<CloseEffect> effects)
    {
        // An unreachable member has the only copy of a write, and delivers it after the closing. The write would be dropped as
        // reaped, so no majority can stand in for that member.
        if (_awaited.Count > 0)
            return;
        switch (_step)
        {
            case Step.AskPrimaries when _members.Length > _primaries.Length:
                Enter(Step.AskOthers, _members.Except(_primaries));
                break;
            case Step.AskPrimaries or Step.AskOthers:
                _readsEndAt = now + longestRead;
                Enter(Step.AwaitReads, []);
                break;
            case Step.AskAll when _primaries.Length > 1:
                Enter(Step.Compare, _primaries.Remove(self));
                break;
            case Step.AskAll or Step.Compare:
                Enter(Step.AskPrimariesAgain, _primaries);
                break;
            case Step.AskPrimariesAgain:
                Close(effects);
                break;
        }

        Request(effects);
    }

    private void Close(List<CloseEffect> effects)
    {
        Invariant.Check(_closing.All(HasEnded), "an incarnation that may still mint dots is never closed");
        Invariant.Check(_epoch > _epochToEnd, "the messages that were in flight are fenced before an incarnation is closed");
        var origins = VersionVector.FromSorted([.. _closing.Select(static incarnation => new Dot(incarnation, ulong.MaxValue))]);

        // The replica checks the epoch and its own incarnation again, because it may have lost data since it has confirmed.
        effects.Add(new CloseEffect.Adopt(_epoch, _current[self], origins));
        Enter(Step.Idle, []);
    }

    private void Enter(Step step, IEnumerable<NodeId> awaited)
    {
        _step = step;
        Turn++;
        _awaited.Clear();
        _awaited.UnionWith(awaited);
        if (step == Step.Idle)
            _closing.Clear();
    }

    /// <summary>Requests what the current step still waits for.</summary>
    private void Request(List<CloseEffect> effects)
    {
        if (_step == Step.AwaitEpoch)
            effects.Add(new CloseEffect.EndEpoch(_epoch));
        foreach (var node in _awaited)
        {
            if (_step == Step.Compare)
                effects.Add(new CloseEffect.Compare(node));
            else
                effects.Add(new CloseEffect.Ask(node, Turn, new CloseQuestion(_epoch, [.. _closing])));
        }
    }
}

/// <summary>An action that an <see cref="IncarnationClosing"/> requests from its driver. A closed set.</summary>
internal abstract record CloseEffect
{
    private CloseEffect()
    {
    }

    /// <summary>Asks a member, which may be this node, and passes its reply back together with the turn.</summary>
    public sealed record Ask(NodeId Node, int Turn, CloseQuestion Question) : CloseEffect;

    /// <summary>Proposes an unchanged ring as the successor of this epoch.</summary>
    public sealed record EndEpoch(RingEpoch Epoch) : CloseEffect;

    /// <summary>Starts an exchange with a primary soon.</summary>
    public sealed record Compare(NodeId Peer) : CloseEffect;

    /// <summary>Adopts origins, if the replica is still at this epoch and incarnation (Replica.TryAdopt).</summary>
    public sealed record Adopt(RingEpoch Epoch, Incarnation PrimaryIncarnation, VersionVector Origins) : CloseEffect;
}
