using System.Collections.Immutable;
using System.Numerics;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Paxos;

/// <summary>
/// The voters of a round. A decision needs a majority of the acceptors; while a partition moves, of both the old and the new set.
/// </summary>
internal sealed class Electorate
{
    private readonly ImmutableArray<NodeId> _old;
    private readonly ImmutableArray<NodeId> _new;
    private readonly bool _isUnanimous;

    private Electorate(ImmutableArray<NodeId> old, ImmutableArray<NodeId> next, bool isUnanimous = false)
    {
        _old = old;
        _new = next;
        _isUnanimous = isUnanimous;
        Voters = old == next ? old : [.. old.Union(next)];
    }

    /// <summary>All distinct voters.</summary>
    public ImmutableArray<NodeId> Voters { get; }

    public static Electorate Of(ImmutableArray<NodeId> voters) => new(voters, voters);

    /// <summary>The primaries of a partition; fallbacks never vote.</summary>
    public static Electorate Of(PreferenceList list) => new(list.OldPrimaries, list.NewPrimaries);

    /// <summary>Voters of which only all count as a majority. If there are none, nothing does.</summary>
    public static Electorate OfAll(ImmutableArray<NodeId> voters) => new(voters, voters, isUnanimous: true);

    /// <summary>Whether these are a majority of each set.</summary>
    public bool IsMajority(IReadOnlySet<NodeId> nodes) => HasMajority(_old, nodes) && HasMajority(_new, nodes);

    /// <summary>Whether the nodes whose bits are set are a majority of each set.</summary>
    public bool IsMajority(ImmutableArray<NodeId> nodes, ulong bits) =>
        HasMajority(_old, nodes, bits) && HasMajority(_new, nodes, bits);

    /// <summary>Whether a majority is impossible once these nodes have refused.</summary>
    public bool IsBlockedBy(IReadOnlySet<NodeId> refusing) => IsBlocked(_old, refusing) || IsBlocked(_new, refusing);

    private int Needed(ImmutableArray<NodeId> set) => _isUnanimous ? Math.Max(set.Length, 1) : (set.Length / 2) + 1;

    private bool HasMajority(ImmutableArray<NodeId> set, IReadOnlySet<NodeId> nodes)
    {
        var votes = 0;
        foreach (var node in set) votes += nodes.Contains(node) ? 1 : 0;
        return votes >= Needed(set);
    }

    private bool HasMajority(ImmutableArray<NodeId> set, ImmutableArray<NodeId> nodes, ulong bits)
    {
        for (var i = 0; set != nodes && i < nodes.Length; i++)
        {
            if (!set.Contains(nodes[i])) bits &= ~(1UL << i);
        }
        return BitOperations.PopCount(bits) >= Needed(set);
    }

    private bool IsBlocked(ImmutableArray<NodeId> set, IReadOnlySet<NodeId> refusing) =>
        set.Length - set.Count(refusing.Contains) < Needed(set);
}
