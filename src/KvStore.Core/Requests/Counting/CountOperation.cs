using System.Collections.Immutable;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Counting;

/// <summary>
/// Counts a bucket's keys by adding up the counts that each partition's primaries maintain. Owned by one driver; not thread-safe.
/// <para>Invariants: (1) it emits exactly one Reply; (2) every partition is either counted once or listed as open; (3) at most
/// <see cref="MaxConcurrentPolls"/> partitions are polled at a time, so that the links have capacity for other requests.</para>
/// </summary>
/// <param name="ring">Returns the current ring.</param>
/// <param name="quorum">The bucket's quorum.</param>
/// <param name="isEstimate">Whether one primary's count suffices when no better result is available.</param>
/// <param name="isReachable">Whether this node currently considers a node reachable.</param>
/// <param name="among">The partitions to count; null for all.</param>
internal sealed class CountOperation(
    Func<Ring> ring, Quorum quorum, bool isEstimate, Func<NodeId, bool> isReachable, IReadOnlySet<PartitionId>? among = null)
{
    public const int MaxConcurrentPolls = 64;

    /// <summary>
    /// Primaries usually disagree because of a write in flight, and polling again is far cheaper than listing keys.
    /// </summary>
    private const int MaxAttempts = 4;

    private readonly Queue<(PartitionId Partition, int Attempt)> _toPoll = new(
        (among ?? ring().Partitions).Select(partition => (partition, 1)));
    private readonly Dictionary<long, PartitionCountPoll> _polls = [];
    private readonly List<PartitionId> _open = [];
    private readonly List<PartitionId> _empty = [];
    private KeyTotals _sum;
    private long _lastPoll;
    private bool _hasProgressed;
    private bool _isSlow;
    private bool _lacksQuorum;
    private bool _replied;

    /// <summary>
    /// Whether every reachable primary must reply, and the highest count wins. A majority would overlook a write that only one
    /// primary and a fallback have acknowledged.
    /// </summary>
    public bool NeedsEveryPrimary { get; init; }

    /// <summary>
    /// The counting node, if a poll may begin with as few primaries as can decide it. That node is then the first. Null asks all.
    /// </summary>
    public NodeId? FewestFrom { get; set; }

    public void Start(List<CountEffect> effects) => Advance(effects);

    /// <summary>Handles a primary's reply. The totals are null if it has no count or was unreachable.</summary>
    public void OnAnswer(long poll, NodeId from, KeyTotals? tally, List<CountEffect> effects)
    {
        if (!_polls.TryGetValue(poll, out var asked))
            return;
        asked.OnAnswer(from, tally);
        _hasProgressed |= tally is not null;
        Decide(poll, effects);
        Advance(effects);
    }

    /// <summary>Asks all primaries from now on, because one of those that were asked may not reply.</summary>
    public void OnLate(List<CountEffect> effects)
    {
        FewestFrom = null;
        foreach (var poll in _polls.Keys.Order())
            Decide(poll, effects);
        Advance(effects);
    }

    /// <summary>Stops waiting for slow primaries: from now on, a read quorum of replies ends a poll.</summary>
    public void OnSlow(List<CountEffect> effects)
    {
        _isSlow = true;
        OnLate(effects);
    }

    /// <summary>
    /// Handles the end of a request timeout period. Recounts may take many periods, so the operation ends only after a period in
    /// which no count arrived.
    /// </summary>
    public void OnTimeout(List<CountEffect> effects)
    {
        if (!_hasProgressed)
        {
            _open.AddRange(_polls.Values.Select(poll => poll.Partition).Concat(_toPoll.Select(next => next.Partition)));
            _polls.Clear();
            _toPoll.Clear();
            Advance(effects);
        }

        _hasProgressed = false;
    }

    private void Advance(List<CountEffect> effects)
    {
        while (_polls.Count < MaxConcurrentPolls && _toPoll.TryDequeue(out var next))
        {
            var preferenceList = ring().PreferenceList(next.Partition, quorum.N);
            var primaries = preferenceList.Primaries.Where(isReachable).ToList();
            if (FewestFrom is { } self && primaries.Remove(self))
                primaries.Insert(0, self);
            var ofPartition = quorum.Among(preferenceList.Primaries.Length);
            _polls.Add(++_lastPoll, new PartitionCountPoll(next.Partition, next.Attempt, ofPartition, primaries)
            {
                Epoch = preferenceList.Epoch,
            });
            Decide(_lastPoll, effects);
        }

        if (_polls.Count > 0 || _replied)
            return;
        _replied = true;
        var hasQuorums = _open.Count == 0 && !_lacksQuorum;
        effects.Add(new CountEffect.Reply(_sum, [.. _open], hasQuorums) { Empty = [.. _empty] });
    }

    private void Decide(long number, List<CountEffect> effects)
    {
        var poll = _polls[number];
        var isOver = NeedsEveryPrimary ? poll.HasAllAnswers : poll.IsOver(_isSlow);
        if (!isOver)
        {
            while (poll.NextToAsk(asksAll: FewestFrom is null) is { } primary)
                effects.Add(new CountEffect.SendCount(number, primary, poll.Partition, poll.Epoch));
            return;
        }

        _polls.Remove(number);
        if (TotalsOf(poll) is { } tally)
            Add(poll, tally);
        else if (poll.Attempt < MaxAttempts)
            _toPoll.Enqueue((poll.Partition, poll.Attempt + 1));
        else
            _open.Add(poll.Partition);
    }

    private void Add(PartitionCountPoll poll, KeyTotals tally)
    {
        _sum = _sum.Plus(tally);
        _lacksQuorum |= !poll.HasQuorum;
        if (tally.Keys == 0)
            _empty.Add(poll.Partition);
    }

    private KeyTotals? TotalsOf(PartitionCountPoll poll)
    {
        if (NeedsEveryPrimary)
            return poll.Highest();
        return isEstimate ? poll.BestEstimate() : poll.Agreed();
    }
}

/// <summary>An action that a <see cref="CountOperation"/> requests from its driver. A closed set.</summary>
internal abstract record CountEffect
{
    private CountEffect()
    {
    }

    /// <summary>Request this primary's count, then call OnAnswer with the poll number.</summary>
    public sealed record SendCount(long Poll, NodeId Node, PartitionId Partition, RingEpoch Epoch) : CountEffect;

    /// <summary>The final result.</summary>
    /// <param name="Sum">The totals of all partitions except the open ones.</param>
    /// <param name="Open">The partitions whose primaries disagree, or of which too few replied.</param>
    /// <param name="HasQuorums">Whether R primaries of every partition replied. Only then is a key that none of them has also
    /// invisible to reads.</param>
    public sealed record Reply(KeyTotals Sum, ImmutableArray<PartitionId> Open, bool HasQuorums) : CountEffect
    {
        /// <summary>The partitions that were counted, and have no key.</summary>
        public ImmutableArray<PartitionId> Empty { get; init; } = [];
    }
}
