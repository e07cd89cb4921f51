using System.Globalization;
using KvStore.Core.Identity;
using static KvStore.Node.SampleHistory;
using static KvStore.Wire.ReportProtocol;

namespace KvStore.Http.WebUi.History;

/// <summary>
/// The last hour of the whole cluster, as this node's web UI shows it: the points of the charts, and the events. What a member
/// has contributed stays when that member stops or restarts. Thread-safe.
/// <para>Invariants: (1) a member contributes to a point at most once; (2) there is at most one point for each interval of the
/// last hour and for the next interval; (3) there are at most <see cref="MaxEvents"/> events.</para>
/// </summary>
/// <param name="instance">Identifies this node and its start, so that the cursor of another history is not trusted.</param>
/// <param name="clock">Returns the time, in milliseconds since 1970.</param>
internal sealed class ClusterHistory(string instance, Func<long> clock)
{
    public const int MaxEvents = 100;

    private readonly Lock _gate = new();
    private readonly SortedList<long, ChartPoint> _points = [];
    private readonly Dictionary<NodeId, long> _lastSamples = [];
    private readonly List<(long Revision, ClusterCondition.Change Change)> _events = [];
    private ClusterCondition? _condition;
    private long _revision;

    /// <summary>Returns the time of the newest sample that a member has contributed, or 0.</summary>
    public long LastSampleOf(NodeId member)
    {
        lock (_gate) return _lastSamples.GetValueOrDefault(member);
    }

    /// <summary>Adds a member's samples, which are ordered by time.</summary>
    public void Add(NodeId member, IEnumerable<HistorySample> samples)
    {
        lock (_gate)
        {
            var now = clock();
            Trim(now);
            _revision++;
            // A member whose clock is far ahead must not add points without limit. It sends those samples again.
            foreach (var sample in samples.TakeWhile(sample => sample.At <= now + IntervalMilliseconds)) Add(member, sample, now);
        }
    }

    /// <summary>Records how the cluster has changed since the last call.</summary>
    /// <param name="read">Called under the lock, so that two callers cannot record their conditions out of order.</param>
    public void Observe(Func<ClusterCondition> read)
    {
        lock (_gate)
        {
            var now = clock();
            var condition = read();
            var changes = _condition is null ? [new ClusterCondition.Change(now, "started")] : condition.Since(_condition, now);
            _revision++;
            _events.AddRange(changes.Select(change => (_revision, change)));
            _condition = condition;
            Trim(now);
        }
    }

    /// <summary>Returns what has changed since a cursor was returned, or everything for any other text.</summary>
    public Update ChangesSince(string? cursor)
    {
        var known = RevisionOf(cursor);
        lock (_gate)
        {
            Trim(clock());
            return new Update(
                $"{instance}/{_revision}", IsWhole: known == 0,
                [.. _points.Values.Where(point => point.Revision > known).Select(point => point.Read())],
                [.. _events.Where(entry => entry.Revision > known).Select(entry => entry.Change)]);
        }
    }

    private long RevisionOf(string? cursor)
    {
        if (cursor?.Split('/') is not [var owner, var number] || owner != instance) return 0;
        return long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var revision) ? revision : 0;
    }

    /// <summary>A member that was paused has one long sample, which counts for each interval that it covers.</summary>
    private void Add(NodeId member, HistorySample sample, long now)
    {
        var addedThrough = Math.Max(_lastSamples.GetValueOrDefault(member), now - KeptMilliseconds);
        if (sample.At <= addedThrough) return;
        var intervals = Math.Clamp(Math.Round((double)sample.Milliseconds / IntervalMilliseconds), 1, MaxSamples);
        var start = Math.Max(addedThrough, sample.At - ((long)intervals * IntervalMilliseconds));
        for (var at = sample.At - (sample.At % IntervalMilliseconds); at > start; at -= IntervalMilliseconds)
        {
            if (!_points.ContainsKey(at)) _points.Add(at, new ChartPoint(at));
            _points[at].Add(sample, _revision);
        }
        _lastSamples[member] = sample.At;
    }

    private void Trim(long now)
    {
        // After the clock was set back, the members would otherwise add nothing until it had caught up.
        var wasSetBack = _points.Count > 0 && _points.Keys[^1] > now + (2 * IntervalMilliseconds);
        if (wasSetBack)
        {
            _points.Clear();
            _lastSamples.Clear();
        }
        var oldest = now - KeptMilliseconds;
        while (_points.Count > 0 && _points.Keys[0] <= oldest) _points.RemoveAt(0);
        foreach (var (member, at) in _lastSamples)
        {
            if (at <= oldest) _lastSamples.Remove(member);
        }
        _events.RemoveAll(entry => entry.Change.At <= oldest);
        _events.RemoveRange(0, Math.Max(0, _events.Count - MaxEvents));
    }

    /// <param name="Cursor">The argument of the next call.</param>
    /// <param name="IsWhole">Whether the update replaces all that the caller has.</param>
    /// <param name="Points">The new and the changed points, oldest first.</param>
    /// <param name="Events">The new events, oldest first.</param>
    public sealed record Update(
        string Cursor, bool IsWhole, IReadOnlyList<ChartPoint.Figures> Points, IReadOnlyList<ClusterCondition.Change> Events);
}
