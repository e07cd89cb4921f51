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
    private double _room;
    private TimeSpan _filled;
    private long _lastPlace;
    private bool _started;

    /// <summary>The current rate, in bytes per second.</summary>
    public long Rate => _rate;

    private long Capacity => Math.Max(_rate, LargestObject);

    private double Saved => _requesters.Values.Sum(requester => requester.Saved);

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
        var requester = Known(from, now);
        Fill(now);
        if (hints <= 0 || bytes <= 0)
            return (0, 0);
        var need = Math.Clamp(first, 1, Capacity);
        var share = requester.Saved + (_room - Saved) / _requesters.Count;
        if (share >= need)
            return Grant(requester, hints, Math.Max(first, Math.Min(bytes, (long)share)));
        if (requester.Place == 0)
            (requester.Place, requester.Saved) = (++_lastPlace, share);
        return _room >= need && IsFirstInLine(requester) ? Grant(requester, hints, Math.Max(first, need)) : (0, 0);
    }

    /// <summary>Adjusts the rate according to whether the storage engine keeps up with writes. Call once per second.</summary>
    public void OnHealth(bool isWell) =>
        _rate = isWell ? Math.Min(options.MaxRate, _rate + _rate / 2) : Math.Max(options.MinRate, _rate / 2);

    /// <summary>
    /// Refills the bucket, up to one second's worth or the largest object, whichever is more. Queued requesters accumulate their
    /// share of the inflow.
    /// </summary>
    private void Fill(TimeSpan now)
    {
        var inflow = (_started ? (now - _filled).TotalSeconds : 1) * _rate;
        _started = true;
        _filled = now;
        _room = Math.Min(Capacity, _room + inflow);
        foreach (var waiting in _requesters.Values.Where(requester => requester.Place != 0))
            waiting.Saved += inflow / _requesters.Count;
        KeepSavedWithinRoom();
    }

    /// <summary>Returns the requester's entry. Removes inactive requesters, which lose their queue positions.</summary>
    private Requester Known(NodeId from, TimeSpan now)
    {
        if (!_requesters.TryGetValue(from, out var known))
            _requesters.Add(from, known = new Requester());
        known.AskedAt = now;
        foreach (var (gone, _) in _requesters.Where(requester => now - requester.Value.AskedAt > options.ShareFor).ToList())
            _requesters.Remove(gone);
        return known;
    }

    private bool IsFirstInLine(Requester requester) =>
        !_requesters.Values.Any(other => other.Place != 0 && other.Place < requester.Place);

    private (int Hints, long Bytes) Grant(Requester requester, int hints, long bytes)
    {
        (requester.Place, requester.Saved) = (0, 0);
        _room = Math.Max(0, _room - bytes);
        KeepSavedWithinRoom();
        return (hints, bytes);
    }

    /// <summary>
    /// Scales the accumulated shares down to the bucket's content. They can exceed it because a full bucket discards inflow, and
    /// because the head of the queue may use the shares of others.
    /// </summary>
    private void KeepSavedWithinRoom()
    {
        var saved = Saved;
        if (saved <= _room)
            return;
        foreach (var requester in _requesters.Values)
            requester.Saved *= _room / saved;
    }

    private sealed class Requester
    {
        public TimeSpan AskedAt { get; set; }

        /// <summary>The position in the queue of requesters whose share was too small; 0 if not queued.</summary>
        public long Place { get; set; }

        /// <summary>The accumulated share, in bytes; 0 if not queued.</summary>
        public double Saved { get; set; }
    }
}
