using KvStore.Core.Journals;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Delays a batch of appends briefly until each busy source of the journal has one waiting. A source has one request in flight,
/// so sources that miss each other once would otherwise take turns for good, each with a round and a delivery of its own. A
/// source is busy if its last request had several writes. Owned by a <see cref="LogLeader"/>.
/// <para>Invariants: (1) only appends wait, and for at most two rounds or <see cref="MaxWait"/>; (2) a source that has not come
/// in time is not awaited again until it sends a request.</para>
/// </summary>
internal sealed class AppendGathering
{
    /// <summary>More sources than this fill the batches without waiting.</summary>
    private const int MaxSources = 8;

    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(20), TimerResolution = TimeSpan.FromMilliseconds(1);

    private readonly List<ulong> _busy = [];
    private TimeSpan _beganAt;
    private TimeSpan _wait;
    private TimeSpan? _until;

    /// <summary>Returns the time until which the calls should wait for others, or null if their batch should begin.</summary>
    public TimeSpan? DelayOf(List<LogCall> waiting, TimeSpan now)
    {
        if (_busy.Count > MaxSources || _wait < TimerResolution || now >= _until) return null;
        var missing = (1 << _busy.Count) - 1;
        foreach (var call in waiting)
        {
            if (call.Function is not AppendEvents append || append.Writes.Any(static write => write.IsClaim)) return null;
            if (_busy.IndexOf(call.Identity.Request.Session) is >= 0 and var source) missing &= ~(1 << source);
        }
        return missing == 0 ? null : _until ??= now + _wait;
    }

    public void OnBegun(List<LogCall> calls, TimeSpan now)
    {
        if (now >= _until || _busy.Count > MaxSources) _busy.Clear();
        (_beganAt, _until) = (now, null);
        foreach (var call in calls)
        {
            if (call.Function is not AppendEvents append) continue;
            _busy.Remove(call.Identity.Request.Session);
            if (append.Writes.Count > 1 && _busy.Count <= MaxSources) _busy.Add(call.Identity.Request.Session);
        }
    }

    public void OnChosen(TimeSpan now) => _wait = 2 * (now - _beganAt) < MaxWait ? 2 * (now - _beganAt) : MaxWait;
}
