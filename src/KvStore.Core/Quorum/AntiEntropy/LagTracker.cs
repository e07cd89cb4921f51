using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.AntiEntropy;

/// <summary>
/// Tracks the pairs in which a copy may lack acknowledged writes that no hint covers. Owned by one driver; not thread-safe.
/// <para>Invariants: (1) a pair lags until an exchange that began after its last mark has completed; (2) a peer that cannot take
/// part in exchanges does not keep this node's copy uncompared, once that has been compared with another primary; (3) what
/// the comparison with one primary brings is passed on to the others, before they stop lagging; (4) a comparison that may
/// have preceded hints is repeated.</para>
/// </summary>
internal sealed class LagTracker
{
    private readonly HashSet<ExchangePair> _uncompared = [];
    private readonly HashSet<ExchangePair> _behind = [];

    /// <summary>The uncompared pairs that only <see cref="MarkMoved"/> has marked.</summary>
    private readonly HashSet<ExchangePair> _moved = [];

    /// <summary>The pairs whose running exchange began after their last mark.</summary>
    private readonly HashSet<ExchangePair> _covered = [];

    /// <summary>The pairs whose peer may have writes that this copy lacks, and that no exchange has begun to fetch.</summary>
    private readonly HashSet<ExchangePair> _unfetched = [];

    /// <summary>The pairs whose running exchange fetches such writes.</summary>
    private readonly HashSet<ExchangePair> _fetching = [];

    /// <summary>The pairs whose exchanges may have brought writes that the other primaries lack.</summary>
    private readonly HashSet<ExchangePair> _fetched = [];

    /// <summary>The pairs whose last comparison began while hints for one of their nodes may have been undelivered.</summary>
    private readonly HashSet<ExchangePair> _beforeHints = [];

    private ILookup<PartitionId, ExchangePair> _byPartition = Array.Empty<ExchangePair>().ToLookup(pair => pair.Partition);

    public bool IsLagging(ExchangePair pair) => _uncompared.Contains(pair) || _behind.Contains(pair);

    /// <summary>Replaces the set of pairs after a ring change.</summary>
    public void OnPairs(IReadOnlyCollection<ExchangePair> pairs)
    {
        _uncompared.IntersectWith(pairs);
        _behind.IntersectWith(pairs);
        _moved.IntersectWith(pairs);
        _covered.IntersectWith(pairs);
        _unfetched.IntersectWith(pairs);
        _fetching.IntersectWith(pairs);
        _fetched.IntersectWith(pairs);
        _beforeHints.IntersectWith(pairs);
        _byPartition = pairs.ToLookup(pair => pair.Partition);
    }

    /// <summary>Records that either copy may lack writes.</summary>
    public void MarkUncompared(ExchangePair pair)
    {
        _uncompared.Add(pair);
        _unfetched.Add(pair);
        _moved.Remove(pair);
        _covered.Remove(pair);
    }

    /// <summary>Records that any copy of a partition may lack writes.</summary>
    public void MarkUncompared(PartitionId partition)
    {
        foreach (var pair in _byPartition[partition]) MarkUncompared(pair);
    }

    /// <summary>
    /// Like <see cref="MarkUncompared"/>, after a move without a sign of missed writes. It is reported only when the ring change
    /// has ended, or every change would show as a series of brief faults.
    /// </summary>
    public void MarkMoved(ExchangePair pair)
    {
        if (_uncompared.Add(pair)) _moved.Add(pair);
        _covered.Remove(pair);
    }

    /// <summary>
    /// Records that the peer lacks writes. If it is no longer a primary, its successor may lack them, so all pairs of the
    /// partition are marked. Returns whether a pair is newly marked.
    /// </summary>
    public bool MarkBehind(ExchangePair pair)
    {
        var pairs = _byPartition[pair.Partition];
        var before = _behind.Count;
        foreach (var marked in pairs.Contains(pair) ? [pair] : pairs)
        {
            _behind.Add(marked);
            _covered.Remove(marked);
        }
        return _behind.Count > before;
    }

    /// <summary>
    /// Marks and returns the pairs that were compared before their hints. A hint reaches only one primary. Another may have lost
    /// its copy of that write, or have replaced the node that had it.
    /// </summary>
    public List<ExchangePair> MarkComparedBeforeHints()
    {
        var pairs = _beforeHints.Where(pair => !IsLagging(pair)).ToList();
        foreach (var pair in pairs) MarkMoved(pair);
        _unfetched.UnionWith(pairs);
        return pairs;
    }

    public void OnBegun(ExchangePair pair, bool mayPrecedeHints = false)
    {
        if (!mayPrecedeHints) _beforeHints.Remove(pair);
        else if (_uncompared.Contains(pair) || _unfetched.Contains(pair)) _beforeHints.Add(pair);
        _covered.Add(pair);
        if (_unfetched.Remove(pair)) _fetching.Add(pair);
    }

    /// <summary>Returns the other pairs of the partition that must now be compared again.</summary>
    /// <param name="pair">The pair of the exchange.</param>
    /// <param name="complete">Whether it has completed.</param>
    /// <param name="mayHaveReceived">Whether it may have changed this copy.</param>
    public IReadOnlyList<ExchangePair> OnEnded(ExchangePair pair, bool complete, bool mayHaveReceived = false)
    {
        var coversMarks = _covered.Remove(pair);
        var wasFetching = _fetching.Remove(pair);
        if (wasFetching && mayHaveReceived) _fetched.Add(pair);
        if (!complete)
        {
            if (wasFetching) _unfetched.Add(pair);
            return [];
        }
        if (coversMarks)
        {
            _uncompared.Remove(pair);
            _moved.Remove(pair);
            _behind.Remove(pair);
        }
        return _fetched.Remove(pair) ? PassOn(pair) : [];
    }

    /// <summary>
    /// Attributes a pending comparison to a peer that cannot take part in it. This copy and one other have every write of a
    /// majority, so only that peer can lack one. It remains marked after its return.
    /// </summary>
    public void OnAvailability(Func<NodeId, bool> isAvailable)
    {
        if (_uncompared.Count == 0) return;
        var waiting = _uncompared.Where(pair => !isAvailable(pair.Peer) && HasComparedPair(pair.Partition)).ToList();
        _uncompared.ExceptWith(waiting);
        _moved.ExceptWith(waiting);
        _behind.UnionWith(waiting);
    }

    /// <summary>A new primary that is still being filled is not a copy yet, so its pairs are left out.</summary>
    public CopyLag Describe(Ring ring, NodeId self)
    {
        if (_uncompared.Count == 0 && _behind.Count == 0) return CopyLag.None;
        var uncompared = (ring.IsChanging ? _uncompared.Except(_moved) : _uncompared).Where(pair => pair.IsServing(ring, self));
        var behind = _behind.Where(pair => pair.IsServing(ring, self)).Select(pair => pair.Peer);
        return new CopyLag(CopyReport.SetOf(uncompared.Select(pair => pair.Partition)), [.. behind.Distinct().Order()]);
    }

    /// <summary>The repeated exchanges cause no further ones, or continuous writes would keep the partition lagging.</summary>
    private List<ExchangePair> PassOn(ExchangePair source)
    {
        var others = _byPartition[source.Partition].Where(pair => pair != source).ToList();
        _uncompared.UnionWith(others.Except(_behind));
        _covered.ExceptWith(others);
        return others;
    }

    private bool HasComparedPair(PartitionId partition) => _byPartition[partition].Any(pair => !_uncompared.Contains(pair));
}
