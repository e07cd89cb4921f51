using KvStore.Core.Identity;

namespace KvStore.Core.Deletes;

/// <summary>
/// Decides when this node reaps the deleted keys of each partition. Owned by one driver; not thread-safe.
/// <para>Invariants: (1) the number of rounds in flight never exceeds the limit; (2) a partition has at most one round in flight;
/// (3) a round that outlasts the timeout no longer counts as in flight, because its driver may have lost it.</para>
/// </summary>
internal sealed class ReapSchedule
{
    private readonly TimeSpan _interval;
    private readonly TimeSpan _timeout;
    private readonly int _limit;
    private readonly Dictionary<PartitionId, TimeSpan> _due = [];
    private readonly Dictionary<PartitionId, TimeSpan> _inFlight = [];

    /// <param name="interval">The time between two rounds of a partition, with 25% jitter.</param>
    /// <param name="timeout">The time after which an unfinished round is abandoned. It must exceed any normal duration.</param>
    /// <param name="limit">The maximum number of rounds in flight.</param>
    public ReapSchedule(TimeSpan interval, TimeSpan timeout, int limit)
    {
        Invariant.Check(interval > TimeSpan.Zero && timeout > TimeSpan.Zero && limit > 0);
        _interval = interval;
        _timeout = timeout;
        _limit = limit;
    }

    /// <summary>
    /// Replaces the set of partitions after a ring change. New ones become due within one interval, spread by
    /// <paramref name="random"/> (0 to 1).
    /// </summary>
    public void OnPartitions(IEnumerable<PartitionId> partitions, TimeSpan now, Func<double> random)
    {
        var current = partitions.ToHashSet();
        foreach (var gone in _due.Keys.Where(partition => !current.Contains(partition)).ToList())
            _due.Remove(gone);
        foreach (var partition in current.Order())
            _due.TryAdd(partition, now + _interval * random());
    }

    /// <summary>Makes a partition due immediately, if it is in the schedule.</summary>
    public void Expedite(PartitionId partition, TimeSpan now)
    {
        if (_due.TryGetValue(partition, out var due) && due > now)
            _due[partition] = now;
    }

    /// <summary>Returns the longest overdue partition, or null if none is due or the limit is reached.</summary>
    public PartitionId? TakeDue(TimeSpan now)
    {
        foreach (var lost in _inFlight.Where(entry => now - entry.Value >= _timeout).Select(entry => entry.Key).ToList())
            _inFlight.Remove(lost);
        if (_inFlight.Count >= _limit)
            return null;
        (TimeSpan Due, PartitionId Partition)? first = null;
        foreach (var (partition, due) in _due)
        {
            if (due <= now && !_inFlight.ContainsKey(partition) && (first is null || (due, partition).CompareTo(first.Value) < 0))
                first = (due, partition);
        }

        if (first is not { } taken)
            return null;
        _inFlight.Add(taken.Partition, now);
        _due[taken.Partition] = taken.Due + _interval;
        return taken.Partition;
    }

    /// <summary>Records the end of a round. <paramref name="random"/> (0 to 1) adds jitter to the next one.</summary>
    public void OnEnded(PartitionId partition, TimeSpan now, double random)
    {
        _inFlight.Remove(partition);
        if (_due.ContainsKey(partition))
            _due[partition] = now + _interval * (0.75 + random / 2);
    }
}
