using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Core.Counting;

/// <summary>
/// Collects the counts that one partition's primaries report for a bucket, and decides the result. Owned by a
/// <see cref="CountOperation"/>.
/// </summary>
internal sealed class PartitionCountPoll(PartitionId partition, int attempt, Quorum quorum, IReadOnlyList<NodeId> primaries)
{
    private readonly HashSet<NodeId> _awaited = [.. primaries];
    private readonly Queue<NodeId> _unasked = new(primaries);
    private readonly List<KeyTotals> _replies = [];
    private bool _hasRefusal;

    public PartitionId Partition => partition;

    public int Attempt => attempt;

    public required RingEpoch Epoch { get; init; }

    public bool HasQuorum => _replies.Count >= quorum.R;

    /// <summary>The number of primaries that both forms a read quorum and overlaps every write quorum.</summary>
    private int RepliesNeeded => Math.Max(quorum.R, quorum.N - quorum.W + 1);

    /// <summary>
    /// Returns the next primary to ask, or null. The first few suffice if they agree, so the others are asked only if they do
    /// not, or if <paramref name="asksAll"/> is set.
    /// </summary>
    public NodeId? NextToAsk(bool asksAll)
    {
        var isFirstRound = primaries.Count - _unasked.Count < RepliesNeeded;
        var hasNoneInFlight = _awaited.Count == _unasked.Count;
        var isNeeded = asksAll || isFirstRound || hasNoneInFlight || _hasRefusal;
        return isNeeded && _unasked.TryDequeue(out var next) ? next : null;
    }

    public void OnAnswer(NodeId from, KeyTotals? tally)
    {
        if (!_awaited.Remove(from))
            return;
        if (tally is { } given)
            _replies.Add(given);
        else
            _hasRefusal = true;
    }

    public bool HasAllAnswers => _awaited.Count == 0;

    /// <summary>Returns the totals with the most keys, or null unless all asked primaries have sent theirs.</summary>
    public KeyTotals? Highest() => HasAllAnswers && HasQuorum && !_hasRefusal ? _replies.MaxBy(tally => tally.Keys) : null;

    /// <summary>Whether the poll can end without further replies.</summary>
    public bool IsOver(bool isSlow) =>
        _awaited.Count == 0 || (isSlow && HasQuorum) || _replies.Exists(tally => CountEqual(tally) >= RepliesNeeded);

    /// <summary>Returns the totals that enough primaries agree on, or null if the keys must be listed.</summary>
    public KeyTotals? Agreed() =>
        BestEstimate() is { } tally && HasQuorum && WithSameKeys(tally) >= Math.Min(RepliesNeeded, _replies.Count) ? tally : null;

    /// <summary>Returns the most common totals, preferring more keys on a tie; null if no primary has replied.</summary>
    public KeyTotals? BestEstimate() =>
        _replies.Count == 0 ? null : _replies.MaxBy(tally => (WithSameKeys(tally), CountEqual(tally), tally.Keys));

    private int CountEqual(KeyTotals tally) => _replies.Count(other => other == tally);

    private int WithSameKeys(KeyTotals tally) => _replies.Count(other => other.Keys == tally.Keys && other.Names == tally.Names);
}
