using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Coordination;

/// <summary>
/// One page of a walk over the keys of a bucket: asks the owners of the partition that can be reached, takes from their pages what all of them
/// cover, and says of each key whether they agree on it. Owned by one driver; not thread-safe.
/// <para>Invariants: (1) exactly one Reply; (2) Done only with R pages of distinct owners, as far as there are so many
/// (<see cref="Quorum.Among"/>); (3) no key that any of them has between where the walk stood and where it goes on is left out.</para>
/// </summary>
/// <param name="plan">Who owns the partition.</param>
/// <param name="bucket">Whose keys.</param>
/// <param name="partitionCount">Q.</param>
/// <param name="quorum">How many owners have to answer: its R.</param>
/// <param name="isReachable">This node's opinion of who can be reached now.</param>
public sealed class ListOperation(
    PreferenceList plan, BucketDefinition bucket, int partitionCount, Quorum quorum, Func<NodeId, bool> isReachable)
{
    private readonly HashSet<NodeId> _asked = [];
    private readonly Dictionary<NodeId, KeyPage> _pages = [];
    private PreferenceList _plan = plan;
    private RingEpoch _awaitedRing;
    private bool _isSlow;
    private bool _replied;

    /// <summary>Begins: asks the owners, or answers at once when too few can be reached.</summary>
    public void Start(List<ListEffect> effects)
    {
        foreach (var node in _plan.Primaries.Where(isReachable))
        {
            _asked.Add(node);
            effects.Add(new ListEffect.Ask(node, _plan.Epoch));
        }

        Decide(effects);
    }

    /// <summary>An owner has answered.</summary>
    public void OnPage(NodeId from, KeyPage page, List<ListEffect> effects)
    {
        if (!_asked.Remove(from))
            return;
        _pages.Add(from, page);
        Decide(effects);
    }

    /// <summary>An owner cannot answer, or could not be reached.</summary>
    public void OnRefused(NodeId from, List<ListEffect> effects)
    {
        _asked.Remove(from);
        Decide(effects);
    }

    /// <summary>An owner has called the epoch stale, and named its own. It is still waited for: it is asked again by the newer ring.</summary>
    public void OnStale(NodeId from, RingEpoch epoch, List<ListEffect> effects)
    {
        if (!_replied && epoch > _plan.Epoch && epoch > _awaitedRing)
            effects.Add(new ListEffect.RefreshRing(from, _awaitedRing = epoch));
    }

    /// <summary>The ring has moved on: begins anew with those who own the partition now.</summary>
    public void OnPlan(PreferenceList newer, List<ListEffect> effects)
    {
        if (_replied || newer.Epoch <= _plan.Epoch)
            return;
        _plan = newer;
        _asked.Clear();
        _pages.Clear();
        Start(effects);
    }

    /// <summary>Some are slow: enough of the others will do.</summary>
    public void OnSlow(List<ListEffect> effects)
    {
        _isSlow = true;
        Decide(effects);
    }

    /// <summary>The deadline has passed.</summary>
    public void OnTimeout(List<ListEffect> effects) => Reply(new ListOutcome(GetResult.Timeout, [], null), effects);

    private void Decide(List<ListEffect> effects)
    {
        var needed = quorum.Among(_plan.Primaries.Length).R;
        if (_pages.Count >= needed && (_isSlow || _asked.Count == 0))
            Reply(Merged(), effects);
        else if (_pages.Count + _asked.Count < needed)
            Reply(new ListOutcome(GetResult.QuorumImpossible, [], null), effects);
    }

    private ListOutcome Merged()
    {
        ScanPosition? next = null;
        foreach (var page in _pages.Values)
        {
            if (page.Next is { } stops && (next is null || stops < next))
                next = stops;
        }

        var counts = new Dictionary<Key, int>();
        foreach (var key in _pages.Values.SelectMany(page => page.Keys))
        {
            if (next is null || ScanPosition.Of(bucket.TokenOf(key)) < next)
                counts[key] = counts.GetValueOrDefault(key) + 1;
        }

        var keys = counts.OrderBy(entry => bucket.TokenOf(entry.Key))
            .Select(entry => new ListedKey(entry.Key, entry.Value == _pages.Count))
            .ToImmutableArray();
        return new ListOutcome(GetResult.Done, keys, next ?? NextPartition());
    }

    private ScanPosition? NextPartition() => _plan.Partition.Value + 1 == partitionCount
        ? null
        : ScanPosition.Of(new PartitionId(_plan.Partition.Value + 1), partitionCount);

    private void Reply(ListOutcome outcome, List<ListEffect> effects)
    {
        if (_replied)
            return;
        _replied = true;
        effects.Add(new ListEffect.Reply(outcome));
    }
}
