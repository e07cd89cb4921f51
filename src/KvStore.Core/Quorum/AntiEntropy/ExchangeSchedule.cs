using KvStore.Core.Identity;
using KvStore.Core.Links;

namespace KvStore.Core.AntiEntropy;

/// <summary>
/// Decides when this node exchanges each partition with each peer. Every replica starts its own exchanges, and dirty pairs have
/// priority.
/// <para>Owned by one driver; not thread-safe.</para>
/// <para>Invariants: (1) no exchange begins while the limit is reached; (2) a pair has at most one exchange in
/// flight; (3) a pair that fails or differs is retried with exponential backoff; (4) a pair stays dirty until an exchange that
/// started after it was marked completes; (5) an unreachable peer is skipped, and its overdue pairs start as soon as it is
/// reachable; (6) an exchange without progress for the timeout counts as failed, because its driver may have lost
/// it.</para>
/// </summary>
internal sealed class ExchangeSchedule
{
    private const int MaxScale = 32;

    /// <summary>A repair within this many round trips has had only a few messages, and has mostly waited.</summary>
    private const int ShortRepairRoundTrips = 10;

    /// <summary>The delay after a declined exchange doubles this many times, until it equals that after a failure.</summary>
    private const int QuickRetries = 5;

    private readonly TimeSpan _interval;
    private readonly TimeSpan _retryAfter;
    private readonly TimeSpan _timeout;
    private readonly int _limit;
    private readonly Dictionary<ExchangePair, Entry> _entries = [];
    private ILookup<PartitionId, ExchangePair> _byPartition = Array.Empty<ExchangePair>().ToLookup(pair => pair.Partition);
    private int _inFlight;
    private TimeSpan _refillRoundTrip;
    private bool _wasRepairShort;

    /// <param name="interval">The time between two exchanges of a pair, with 25% jitter.</param>
    /// <param name="retryAfter">The delay before a retry. It doubles with each failure, up to the interval.</param>
    /// <param name="timeout">The time after which an exchange without progress is abandoned.</param>
    /// <param name="limit">The maximum number of exchanges in flight.</param>
    public ExchangeSchedule(TimeSpan interval, TimeSpan retryAfter, TimeSpan timeout, int limit)
    {
        Invariant.Check(interval > TimeSpan.Zero && retryAfter > TimeSpan.Zero && timeout > TimeSpan.Zero && limit > 0);
        _interval = interval;
        _retryAfter = retryAfter;
        _timeout = timeout;
        _limit = limit;
    }

    /// <summary>The number of pairs.</summary>
    public int Count => _entries.Count;

    /// <summary>The number of exchanges whose listings fit into memory. The limit never rises above it.</summary>
    public int Affordable { get; init; } = int.MaxValue;

    /// <summary>It rises while small replicas are refilled from other sites, because those exchanges mostly wait.</summary>
    private int Limit => _wasRepairShort ? Math.Max(_limit, RaisedLimit) : _limit;

    private int RaisedLimit => Math.Min(Affordable, _limit * LinkWindow.Scale(_refillRoundTrip, milliseconds: 2.5, MaxScale));

    /// <summary>Sets the facts that decide whether the limit may rise.</summary>
    /// <param name="isIncomplete">Whether any replica of this node is incomplete.</param>
    /// <param name="roundTrip">The longest round trip to another site; zero without sites.</param>
    public void Observe(bool isIncomplete, TimeSpan roundTrip) => _refillRoundTrip = isIncomplete ? roundTrip : TimeSpan.Zero;

    /// <summary>
    /// Replaces the set of pairs after a ring change. New pairs become due within one interval, spread by
    /// <paramref name="random"/> (0 to 1).
    /// </summary>
    public void OnPairs(IEnumerable<ExchangePair> pairs, TimeSpan now, Func<double> random)
    {
        var current = pairs.ToHashSet();
        foreach (var gone in _entries.Keys.Where(pair => !current.Contains(pair)).ToArray())
        {
            _inFlight -= _entries[gone].IsInFlight ? 1 : 0;
            _entries.Remove(gone);
        }

        foreach (var pair in current.Order())
            _entries.TryAdd(pair, new Entry { Due = now + _interval * random() });
        _byPartition = current.ToLookup(pair => pair.Partition);
    }

    /// <summary>
    /// Makes a pair due immediately, because the peer may lack writes in the partition. If the peer is no longer a primary, its
    /// successor may lack them, so all pairs of the partition become due.
    /// </summary>
    public void MarkDirty(ExchangePair pair, TimeSpan now)
    {
        if (_entries.TryGetValue(pair, out var entry))
        {
            entry.YieldsUntil = null;
            entry.Mark(now);
            return;
        }

        foreach (var other in _byPartition[pair.Partition])
            MarkDirty(other, now);
    }

    /// <summary>
    /// Like <see cref="MarkDirty"/>, but the pair waits for the hints of its nodes, whose work the exchange would repeat. Hints
    /// may be stuck, so it waits only until it would have been due anyway.
    /// </summary>
    public void MarkDirtyAfterHints(ExchangePair pair, TimeSpan now)
    {
        var entry = _entries[pair];
        if (!entry.IsDirty)
            entry.YieldsUntil = entry.Due;
        entry.Mark(now);
    }

    /// <summary>
    /// Returns the next pair to exchange: dirty pairs first, then the longest overdue. Returns null if none is due or the limit
    /// is reached.
    /// </summary>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="isReachable">Whether a peer can take part in an exchange.</param>
    /// <param name="awaitsHints">Whether this node or the given peer has hints to receive.</param>
    public ExchangePair? TakeDue(TimeSpan now, Func<NodeId, bool> isReachable, Func<NodeId, bool>? awaitsHints = null)
    {
        if (_inFlight > 0)
            ExpireInFlight(now);
        if (_inFlight >= Limit)
            return null;
        ExchangePair? best = null;
        foreach (var (pair, entry) in _entries)
        {
            if (entry.IsInFlight || entry.Due > now || !isReachable(pair.Peer))
                continue;
            if (now < entry.YieldsUntil && awaitsHints?.Invoke(pair.Peer) == true)
                continue;
            if (best is null || Order(pair, entry).CompareTo(Order(best.Value, _entries[best.Value])) < 0)
                best = pair;
        }

        if (best is not { } taken)
            return null;
        _inFlight++;
        _entries[taken].IsInFlight = true;
        _entries[taken].IsMarkedAgain = false;
        _entries[taken].ActiveAt = now;
        _entries[taken].BeganAt = now;
        return taken;
    }

    /// <summary>Restarts the timeout, so that a long exchange is not joined by a second one of the same pair.</summary>
    public void OnProgress(ExchangePair pair, TimeSpan now)
    {
        if (_entries.TryGetValue(pair, out var entry))
            entry.ActiveAt = now;
    }

    /// <summary>Records the end of an exchange. <paramref name="random"/> (0 to 1) adds jitter to the next one.</summary>
    /// <remarks>An exchange that <paramref name="differed"/> has repaired what it found, but only the next one shows that the
    /// replicas are equal.</remarks>
    public void OnEnded(ExchangePair pair, bool complete, TimeSpan now, double random, bool differed = false)
    {
        if (!_entries.TryGetValue(pair, out var entry) || !entry.IsInFlight)
            return;
        _inFlight--;
        entry.IsInFlight = false;
        entry.Declines = 0;
        entry.WaitsSince = null;
        if (differed)
            _wasRepairShort = complete && now - entry.BeganAt < ShortRepairRoundTrips * _refillRoundTrip;
        entry.IsDirty &= !complete || entry.IsMarkedAgain;
        entry.Repeats = complete && !differed ? 0 : Math.Min(entry.Repeats + 1, 16);
        var wait = entry.Repeats == 0 ? _interval : _retryAfter * (1 << entry.Repeats) / 2;
        if (wait > _interval)
            wait = _interval;
        entry.Due = entry.IsMarkedAgain ? now : now + wait * (0.75 + random / 2);
    }

    /// <summary>
    /// Records that a side was not ready for an exchange. Asking again costs two messages, so the retry comes sooner than after a
    /// failure, and at most after the first delay of one. The pair keeps its place among the others.
    /// </summary>
    public void OnDeclined(ExchangePair pair, TimeSpan now)
    {
        if (!_entries.TryGetValue(pair, out var entry) || !entry.IsInFlight)
            return;
        _inFlight--;
        entry.IsInFlight = false;
        entry.WaitsSince ??= entry.Due;
        entry.Due = now + (_retryAfter / (1 << (QuickRetries - entry.Declines)));
        entry.Declines = Math.Min(entry.Declines + 1, QuickRetries);
    }

    /// <summary>Ends the backoff of some dirty pairs, because the cause of their failures is gone.</summary>
    public void RetryDirty(Func<ExchangePair, bool> which, TimeSpan now)
    {
        foreach (var (pair, entry) in _entries)
        {
            if (entry.IsDirty && entry.Due > now && which(pair))
                entry.EndBackoff(now);
        }
    }

    private void ExpireInFlight(TimeSpan now)
    {
        foreach (var (pair, entry) in _entries)
            if (entry.IsInFlight && now - entry.ActiveAt >= _timeout)
                OnEnded(pair, complete: false, now, random: 0.5);
    }

    /// <summary>
    /// Pairs that are due together go peer by peer. An empty replica that asked two peers at once would get its keys twice.
    /// </summary>
    private static (int, TimeSpan, NodeId, int) Order(ExchangePair pair, Entry entry) =>
        (entry.IsDirty ? 0 : 1, entry.WaitsSince ?? entry.Due, pair.Peer, pair.Partition.Value);

    private sealed class Entry
    {
        public TimeSpan Due { get; set; }

        public bool IsDirty { get; set; }

        public bool IsInFlight { get; set; }

        public TimeSpan BeganAt { get; set; }

        /// <summary>The time at which the latest exchange began or made progress; meaningless before the first.</summary>
        public TimeSpan ActiveAt { get; set; }

        /// <summary>Whether the pair was marked dirty during an exchange, which may have missed the cause.</summary>
        public bool IsMarkedAgain { get; set; }

        public int Repeats { get; set; }

        public int Declines { get; set; }

        /// <summary>When the pair was first due, if its exchanges have been declined since.</summary>
        public TimeSpan? WaitsSince { get; set; }

        /// <summary>The time until which hints go first; null if they do not.</summary>
        public TimeSpan? YieldsUntil { get; set; }

        public void Mark(TimeSpan now)
        {
            IsDirty = true;
            IsMarkedAgain = IsInFlight;
            EndBackoff(now);
        }

        /// <summary>
        /// The doubling starts again. Marks cause many attempts during a short fault, and if each failure counted, the last one
        /// would delay the repair for minutes after the fault.
        /// </summary>
        public void EndBackoff(TimeSpan now)
        {
            Repeats = 0;
            Due = Due < now ? Due : now;
        }
    }
}
