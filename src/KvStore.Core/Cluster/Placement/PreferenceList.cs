using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// The nodes responsible for one partition at one epoch, in order of preference: the N primaries, then the fallbacks. A moving
/// partition has two sets of primaries, and a write needs a quorum in each.
/// <para>Immutable and thread-safe. Created and cached by <see cref="Ring.PreferenceList"/>.</para>
/// <para>Invariants: (1) a set of primaries has min(N, number of owners) distinct nodes; (2) they are on distinct racks as far as
/// the number of racks allows; (3) a fallback is neither an old nor a new primary; (4) the list for a smaller N is a prefix of
/// the list for a larger N; (5) the order of the sites affects only the candidates.</para>
/// </summary>
internal sealed class PreferenceList
{
    private readonly Dictionary<NodeId, string>? _sites;

    internal PreferenceList(
        RingEpoch epoch,
        PartitionId partition,
        int n,
        MovePhase phase,
        ImmutableArray<NodeId> oldOrder,
        ImmutableArray<NodeId> newOrder,
        ImmutableArray<string> sites = default,
        Dictionary<NodeId, string>? racks = null)
    {
        Epoch = epoch;
        Partition = partition;
        N = n;
        IsMoving = phase is MovePhase.WriteBothReadOld or MovePhase.WriteBothReadNew;
        OldPrimaries = First(phase == MovePhase.Done ? newOrder : oldOrder, n);
        NewPrimaries = IsMoving ? First(newOrder, n) : OldPrimaries;
        Primaries = phase == MovePhase.WriteBothReadNew ? NewPrimaries : OldPrimaries;
        var order = phase is MovePhase.WriteBothReadNew or MovePhase.Done ? newOrder : oldOrder;
        Fallbacks = [.. order.Where(node => !OldPrimaries.Contains(node) && !NewPrimaries.Contains(node))];
        AllPrimaries = IsMoving ? [.. OldPrimaries.Union(NewPrimaries)] : OldPrimaries;
        _sites = sites.IsDefaultOrEmpty ? null : racks;
        ServingCandidates = _sites is null ? Primaries : BySite(Primaries, sites, _sites);
        Candidates = _sites is null ? AllPrimaries
            : IsMoving ? [.. BySite(OldPrimaries, sites, _sites).Union(BySite(NewPrimaries, sites, _sites))]
            : ServingCandidates;
    }

    /// <summary>The epoch of the ring that produced this list. Every message that is routed by the list carries it.</summary>
    public RingEpoch Epoch { get; }

    public PartitionId Partition { get; }

    /// <summary>The configured number of copies. There are fewer primaries if the ring has fewer nodes than this.</summary>
    public int N { get; }

    /// <summary>Whether there are two sets of primaries.</summary>
    public bool IsMoving { get; }

    /// <summary>The primaries that serve reads, and that coordinate writes.</summary>
    public ImmutableArray<NodeId> Primaries { get; }

    /// <summary>The first set of primaries in which a write needs a quorum.</summary>
    public ImmutableArray<NodeId> OldPrimaries { get; }

    /// <summary>
    /// The second set in which a write needs a quorum. It equals <see cref="OldPrimaries"/> unless the partition is moving.
    /// </summary>
    public ImmutableArray<NodeId> NewPrimaries { get; }

    /// <summary>
    /// The fallbacks in order of preference. Each replaces the first unreachable primary that has no fallback yet.
    /// </summary>
    public ImmutableArray<NodeId> Fallbacks { get; }

    /// <summary>Whether there are fewer nodes than copies wanted.</summary>
    public bool IsDegraded => Primaries.Length < N;

    /// <summary>Every node that a write goes to when all are reachable: old and new primaries, each once.</summary>
    public IEnumerable<NodeId> WriteTargets => AllPrimaries;

    /// <summary><see cref="WriteTargets"/> as an array, which a request can enumerate without allocating.</summary>
    internal ImmutableArray<NodeId> AllPrimaries { get; }

    /// <summary>
    /// <see cref="AllPrimaries"/> in the order in which they should lead: by site, and the old primaries before the new.
    /// </summary>
    internal ImmutableArray<NodeId> Candidates { get; }

    /// <summary><see cref="Primaries"/> in the order in which they should lead.</summary>
    internal ImmutableArray<NodeId> ServingCandidates { get; }

    /// <inheritdoc cref="Ring.HasSites"/>
    internal bool HasSites => _sites is not null;

    /// <inheritdoc cref="Ring.SiteOf"/>
    internal string SiteOf(NodeId node) => _sites is not null && _sites.TryGetValue(node, out var site) ? site : "";

    /// <summary>Whether the node is a primary of either set.</summary>
    public bool IsPrimary(NodeId node)
    {
        foreach (var primary in AllPrimaries)
        {
            if (primary == node)
                return true;
        }

        return false;
    }

    /// <summary>Whether both lists have the same old and new primaries, in the same order.</summary>
    internal bool HasSamePrimaries(PreferenceList other) =>
        ReferenceEquals(this, other)
        || (OldPrimaries.AsSpan().SequenceEqual(other.OldPrimaries.AsSpan())
            && NewPrimaries.AsSpan().SequenceEqual(other.NewPrimaries.AsSpan()));

    private static ImmutableArray<NodeId> BySite(
        ImmutableArray<NodeId> nodes, ImmutableArray<string> sites, Dictionary<NodeId, string> racks) =>
        [.. nodes.OrderBy(node => sites.IndexOf(racks[node]))];

    private static ImmutableArray<NodeId> First(ImmutableArray<NodeId> order, int n) =>
        order.Length <= n ? order : order[..n];
}
