using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// Assigns partitions to owners. Partitions move only from nodes above their target to nodes below it. The choice avoids
/// repeating a node, and with lower priority a rack, within any N adjacent partitions. A walk from any partition then skips no
/// nodes, so replicas are as balanced as owners.
/// <para>Deterministic: the same input gives the same owners on every node.</para>
/// </summary>
internal sealed class RingClaim
{
    private readonly NodeId[] _owners;
    private readonly int _window;
    private readonly int _rackWindow;
    private readonly Dictionary<NodeId, string> _racks;
    private readonly Dictionary<NodeId, int> _surplus;

    private RingClaim(NodeId[] owners, IReadOnlyList<RingMember> members, int replicas, Dictionary<NodeId, int> targets)
    {
        _owners = owners;
        _racks = members.ToDictionary(member => member.Id, member => member.Rack);
        _window = Math.Min(replicas, targets.Count) - 1;
        _rackWindow = Math.Min(replicas, targets.Keys.Select(node => _racks[node]).Distinct().Count()) - 1;
        _surplus = targets.ToDictionary(target => target.Key, target => -target.Value);
        foreach (var owner in owners.Where(owner => !owner.IsNone))
            _surplus[owner] = _surplus.GetValueOrDefault(owner) + 1;
    }

    /// <summary>
    /// Returns owners that meet the targets. In the input, <see cref="NodeId.None"/> marks an unowned partition.
    /// </summary>
    public static ImmutableArray<NodeId> Claim(
        ImmutableArray<NodeId> owners, IReadOnlyList<RingMember> members, int replicas, Dictionary<NodeId, int> targets)
    {
        var claim = new RingClaim([.. owners], members, replicas, targets);
        claim.Fill();
        claim.EvenOut();
        return [.. claim._owners];
    }

    /// <summary>
    /// Assigns the unowned partitions in ring order, each to the best-fitting node that is furthest behind its target.
    /// </summary>
    private void Fill()
    {
        var receivers = Receivers();
        if (receivers.Count == 0)
            return;
        var targets = receivers.ToDictionary(node => node, node => -_surplus[node]);
        for (var index = 0; index < _owners.Length; index++)
        {
            if (!_owners[index].IsNone)
                continue;
            var done = index + 1;
            var best = receivers
                .Where(node => _surplus[node] < 0)
                .OrderBy(node => Clashes(index, node))
                .ThenByDescending(node => (long)targets[node] * done - (long)(targets[node] + _surplus[node]) * _owners.Length)
                .ThenBy(node => node)
                .First();
            Assign(index, best);
        }
    }

    /// <summary>
    /// Moves partitions from nodes above their target to nodes below it. The node with the largest deficit chooses first.
    /// </summary>
    private void EvenOut()
    {
        for (var receivers = Receivers(); receivers.Count > 0; receivers.RemoveAll(node => _surplus[node] == 0))
        {
            foreach (var receiver in receivers)
                Assign(BestIndex(receiver), receiver);
        }
    }

    private int BestIndex(NodeId receiver)
    {
        var best = -1;
        var bestScore = (Clashes: int.MaxValue, Surplus: int.MinValue);
        for (var index = 0; index < _owners.Length; index++)
        {
            var surplus = _surplus[_owners[index]];
            if (surplus <= 0)
                continue;
            var score = (Clashes: Clashes(index, receiver), Surplus: surplus);
            if (score.Clashes > bestScore.Clashes || (score.Clashes == bestScore.Clashes && score.Surplus <= bestScore.Surplus))
                continue;
            best = index;
            bestScore = score;
        }

        Invariant.Check(best >= 0, "surpluses and deficits add up to zero");
        return best;
    }

    /// <summary>
    /// Returns the penalty for placing a node here. Its own partitions in the window weigh more than those of its rack.
    /// </summary>
    private int Clashes(int index, NodeId node)
    {
        var clashes = 0;
        for (var distance = 1; distance <= _window; distance++)
        {
            clashes += ClashesAt(index + distance, distance, node);
            clashes += ClashesAt(index - distance, distance, node);
        }

        return clashes;
    }

    private int ClashesAt(int index, int distance, NodeId node)
    {
        var other = _owners[(index + _owners.Length) % _owners.Length];
        if (other.IsNone)
            return 0;
        if (other == node)
            return 16;
        return distance <= _rackWindow && _racks[other] == _racks[node] ? 1 : 0;
    }

    private void Assign(int index, NodeId receiver)
    {
        if (!_owners[index].IsNone)
            _surplus[_owners[index]]--;
        _owners[index] = receiver;
        _surplus[receiver]++;
    }

    private List<NodeId> Receivers() =>
        [.. _surplus.Where(entry => entry.Value < 0).OrderBy(entry => entry.Value).ThenBy(entry => entry.Key)
            .Select(entry => entry.Key)];
}
