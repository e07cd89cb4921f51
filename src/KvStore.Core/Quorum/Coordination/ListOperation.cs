using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Coordination;

/// <summary>
/// The coordinator's state machine for one page of a bucket scan. It queries the partition's reachable primaries, merges the
/// range that all their pages cover, and reports for each key whether they agree. Owned by one driver; not thread-safe.
/// <para>Invariants: (1) there is exactly one Reply; (2) Done requires pages from R distinct primaries, capped at their number
/// (<see cref="Quorum.Among"/>); (3) the result has every key that any of them listed between the start and the next
/// position.</para>
/// <para>For a <see cref="StoredRange"/> it queries only R primaries, and replaces those that refuse or are slow.</para>
/// </summary>
/// <param name="preferenceList">The partition's preference list.</param>
/// <param name="bucket">The bucket to scan.</param>
/// <param name="partitionCount">Q.</param>
/// <param name="quorum">The quorum; R primaries must reply.</param>
/// <param name="isReachable">This node's current view of reachability.</param>
internal sealed class ListOperation(
    PreferenceList preferenceList, BucketDefinition bucket, int partitionCount, Quorum quorum, Func<NodeId, bool> isReachable)
{
    private readonly HashSet<NodeId> _pending = [];
    private readonly Dictionary<NodeId, KeyPage> _pages = [];
    private readonly Queue<NodeId> _spare = [];
    private PreferenceList _preferenceList = preferenceList;
    private RingEpoch _awaitedEpoch;
    private bool _isSlow;
    private bool _replied;

    /// <summary>Set for a <see cref="StoredRange"/>: the node that sends the states if it is a primary.</summary>
    public NodeId? StatesFrom { get; init; }

    private int Needed => quorum.Among(_preferenceList.Primaries.Length).R;

    /// <summary>Queries the primaries, or replies immediately if too few are reachable.</summary>
    public void Start(List<ListEffect> effects)
    {
        foreach (var node in _preferenceList.Primaries.Where(isReachable).OrderBy(node => node != StatesFrom))
        {
            if (StatesFrom is null) Ask(node, omitsStates: false, effects);
            else if (_pending.Count < Needed) Ask(node, omitsStates: _pending.Count > 0, effects);
            else _spare.Enqueue(node);
        }

        Decide(effects);
    }

    /// <summary>Handles a primary's page.</summary>
    public void OnPage(NodeId from, KeyPage page, List<ListEffect> effects)
    {
        var lacksStoredPage = StatesFrom is not null && page.Stored is null;
        if (lacksStoredPage)
        {
            OnRefused(from, effects);
            return;
        }

        if (!_pending.Remove(from))
            return;
        _pages.Add(from, page);
        Decide(effects);
    }

    /// <summary>Handles a primary that refused or is unreachable.</summary>
    public void OnRefused(NodeId from, List<ListEffect> effects)
    {
        var wasPending = _pending.Remove(from);
        if (wasPending && _spare.Count > 0) Ask(_spare.Dequeue(), omitsStates: false, effects);
        Decide(effects);
    }

    /// <summary>Handles a stale-epoch refusal. The primary stays pending, and is queried again under the newer ring.</summary>
    public void OnStale(NodeId from, RingEpoch epoch, List<ListEffect> effects)
    {
        if (!_replied && epoch > _preferenceList.Epoch && epoch > _awaitedEpoch)
            effects.Add(new ListEffect.RefreshRing(from, _awaitedEpoch = epoch));
    }

    /// <summary>Restarts with the primaries of a newer ring.</summary>
    public void OnPreferenceList(PreferenceList newer, List<ListEffect> effects)
    {
        if (_replied || newer.Epoch <= _preferenceList.Epoch)
            return;
        _preferenceList = newer;
        _pending.Clear();
        _pages.Clear();
        _spare.Clear();
        Start(effects);
    }

    /// <summary>Stops waiting for slow primaries: R pages now suffice.</summary>
    public void OnSlow(List<ListEffect> effects)
    {
        _isSlow = true;
        while (_spare.Count > 0) Ask(_spare.Dequeue(), omitsStates: false, effects);
        Decide(effects);
    }

    /// <summary>The deadline has passed.</summary>
    public void OnTimeout(List<ListEffect> effects) => Reply(new ListOutcome(GetResult.Timeout, [], null), effects);

    private void Ask(NodeId node, bool omitsStates, List<ListEffect> effects)
    {
        if (_replied)
            return;
        _pending.Add(node);
        effects.Add(new ListEffect.SendList(node, _preferenceList.Epoch) { OmitsStates = omitsStates });
    }

    private void Decide(List<ListEffect> effects)
    {
        if (_replied)
            return;
        var needed = Needed;
        if (_pages.Count >= needed && (_isSlow || _pending.Count == 0))
            Reply(Merged(), effects);
        else if (_pages.Count + _pending.Count < needed)
            Reply(new ListOutcome(GetResult.QuorumImpossible, [], null), effects);
    }

    private ListOutcome Merged()
    {
        if (StatesFrom is not null)
        {
            var stored = StoredPage.Merge([.. _pages.Values.Select(page => page.Stored!)]);
            return new ListOutcome(GetResult.Done, [], null) { Stored = stored };
        }

        var first = _pages.Values.First();
        if (_pages.Values.All(page => page.Next == first.Next && page.Keys.AsSpan().SequenceEqual(first.Keys.AsSpan())))
        {
            var agreed = ImmutableArray.CreateRange(first.Keys, static key => new ListedKey(key, true));
            return new ListOutcome(GetResult.Done, agreed, first.Next ?? NextPartition());
        }

        ScanPosition? next = null;
        foreach (var page in _pages.Values)
        {
            if (page.Next is { } pageEnd && (next is null || pageEnd < next))
                next = pageEnd;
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

    private ScanPosition? NextPartition() => _preferenceList.Partition.Value + 1 == partitionCount
        ? null
        : ScanPosition.Of(new PartitionId(_preferenceList.Partition.Value + 1), partitionCount);

    private void Reply(ListOutcome outcome, List<ListEffect> effects)
    {
        if (_replied)
            return;
        _replied = true;
        effects.Add(new ListEffect.Reply(outcome));
    }
}

/// <summary>An action that a <see cref="ListOperation"/> requests. A closed set.</summary>
internal abstract record ListEffect
{
    private ListEffect()
    {
    }

    /// <summary>Request a page from this primary.</summary>
    public sealed record SendList(NodeId Node, RingEpoch Epoch) : ListEffect
    {
        /// <inheritdoc cref="StoredRange.OmitsStates"/>
        public bool OmitsStates { get; init; }
    }

    /// <summary>Fetch the newer ring from this primary, and call OnPreferenceList with its preference list.</summary>
    public sealed record RefreshRing(NodeId From, RingEpoch AtLeast) : ListEffect;

    /// <summary>Reply to the client. The operation is finished.</summary>
    public sealed record Reply(ListOutcome Outcome) : ListEffect;
}
