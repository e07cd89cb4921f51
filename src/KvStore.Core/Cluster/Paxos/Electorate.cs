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

    /// <summary>The list in two of whose sites the votes of each set must be; null if they may be in one.</summary>
    private PreferenceList? _oldSites, _newSites;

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

    /// <summary>Returns these voters, of which a majority must be in two sites in each set whose survivors are.</summary>
    public Electorate InTwoSites(PreferenceList list, Func<NodeId, bool> survives) => new(_old, _new, _isUnanimous)
    {
        _oldSites = list.Spans(_old, survives) ? list : null,
        _newSites = list.Spans(_new, survives) ? list : null,
    };

    /// <summary>Whether these are a majority of each set.</summary>
    public bool IsMajority(IReadOnlySet<NodeId> nodes) => HasMajority(_old, nodes) && HasMajority(_new, nodes)
        && _oldSites?.Spans(_old, nodes.Contains) != false && _newSites?.Spans(_new, nodes.Contains) != false;

    /// <summary>Whether the nodes whose bits are set are a majority of each set.</summary>
    public bool IsMajority(ImmutableArray<NodeId> nodes, ulong bits) =>
        HasMajority(_old, nodes, bits) && HasMajority(_new, nodes, bits)
        && _oldSites?.Spans(_old, nodes, bits) != false && _newSites?.Spans(_new, nodes, bits) != false;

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
