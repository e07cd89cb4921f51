using KvStore.Core.Identity;

namespace KvStore.Core.Hints;

/// <summary>
/// Limits the rate at which a node receives hints. A returning node would be overloaded if all senders delivered at their own
/// pace, so it grants them quotas from a token bucket of bytes. The fill rate rises while the node is healthy and is halved when
/// it is not. Recent requesters share the bucket equally. Not thread-safe.
/// <para>Invariants: (1) a grant covers at least the requester's first hint, and a denied request consumes nothing; (2) a
/// requester that keeps retrying eventually gets a grant, however large its first hint: if its share is too small, it is queued
/// and accumulates its shares, and the head of the queue may use the whole bucket; (3) accumulated shares are part of the
/// bucket.</para>
/// </summary>
internal sealed class HintAdmission(HintAdmissionOptions options)
{
    /// <summary>The minimum bucket capacity at any rate: the largest object that a client can create, plus a margin.</summary>
    private const long LargestObject = 8L << 20;

    private readonly Dictionary<NodeId, Requester> _requesters = [];
    private long _rate = options.StartRate;
    private double _tokens;
    private TimeSpan _refilledAt;
    private long _lastPosition;
    private bool _started;

    /// <summary>The current rate, in bytes per second.</summary>
    public long Rate => _rate;

    private long Capacity => Math.Max(_rate, LargestObject);

    private double Reserved => _requesters.Values.Sum(requester => requester.Reserved);

    /// <summary>
    /// Returns the number of hints and bytes that the requester may send now: either none, or at least its first hint.
    /// </summary>
    /// <param name="from">The requester.</param>
    /// <param name="hints">The number of hints that it wants to send.</param>
    /// <param name="bytes">Their total size.</param>
    /// <param name="first">The size of the first hint. A full bucket admits a hint of any size.</param>
    /// <param name="now">The monotonic clock.</param>
    public (int Hints, long Bytes) OnAsk(NodeId from, int hints, long bytes, int first, TimeSpan now)
    {
        var requester = RequesterOf(from, now);
        Refill(now);
        if (hints <= 0 || bytes <= 0)
            return (0, 0);
        var need = Math.Clamp(first, 1, Capacity);
        var share = requester.Reserved + (_tokens - Reserved) / _requesters.Count;
        if (share >= need)
            return Grant(requester, hints, Math.Max(first, Math.Min(bytes, (long)share)));
        if (requester.QueuePosition == 0)
        {
            requester.QueuePosition = ++_lastPosition;
            requester.Reserved = share;
        }
        return _tokens >= need && IsFirstInLine(requester) ? Grant(requester, hints, Math.Max(first, need)) : (0, 0);
    }

    /// <summary>Adjusts the rate according to whether the storage engine keeps up with writes. Call once per second.</summary>
    public void OnHealth(bool isHealthy) =>
        _rate = isHealthy ? Math.Min(options.MaxRate, _rate + _rate / 2) : Math.Max(options.MinRate, _rate / 2);

    /// <summary>
    /// Refills the bucket, up to one second's worth or the largest object, whichever is more. Queued requesters accumulate their
    /// share of the inflow.
    /// </summary>
    private void Refill(TimeSpan now)
    {
        var inflow = (_started ? (now - _refilledAt).TotalSeconds : 1) * _rate;
        _started = true;
        _refilledAt = now;
        _tokens = Math.Min(Capacity, _tokens + inflow);
        foreach (var waiting in _requesters.Values.Where(requester => requester.QueuePosition != 0))
            waiting.Reserved += inflow / _requesters.Count;
        CapReservations();
    }

    /// <summary>Returns the requester's entry. Removes inactive requesters, which lose their queue positions.</summary>
    private Requester RequesterOf(NodeId from, TimeSpan now)
    {
        if (!_requesters.TryGetValue(from, out var known))
            _requesters.Add(from, known = new Requester());
        known.AskedAt = now;
        foreach (var (gone, _) in _requesters.Where(requester => now - requester.Value.AskedAt > options.ShareFor).ToList())
            _requesters.Remove(gone);
        return known;
    }

    private bool IsFirstInLine(Requester requester) =>
        !_requesters.Values.Any(other => other.QueuePosition != 0 && other.QueuePosition < requester.QueuePosition);

    private (int Hints, long Bytes) Grant(Requester requester, int hints, long bytes)
    {
        requester.QueuePosition = 0;
        requester.Reserved = 0;
        _tokens = Math.Max(0, _tokens - bytes);
        CapReservations();
        return (hints, bytes);
    }

    /// <summary>
    /// Scales the accumulated shares down to the bucket's content. They can exceed it because a full bucket discards inflow, and
    /// because the head of the queue may use the shares of others.
    /// </summary>
    private void CapReservations()
    {
        var reserved = Reserved;
        if (reserved <= _tokens)
            return;
        foreach (var requester in _requesters.Values)
            requester.Reserved *= _tokens / reserved;
    }

    private sealed class Requester
    {
        public TimeSpan AskedAt { get; set; }

        /// <summary>The position in the queue of requesters whose share was too small; 0 if not queued.</summary>
        public long QueuePosition { get; set; }

        /// <summary>The accumulated share, in bytes; 0 if not queued.</summary>
        public double Reserved { get; set; }
    }
}
