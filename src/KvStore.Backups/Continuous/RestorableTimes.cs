using KvStore.Backups.Full;
using KvStore.Core.Identity;

namespace KvStore.Backups.Continuous;

/// <summary>
/// Derives the intervals of a catalog from the states of its runs. Pure.
/// <para>Invariant: <see cref="CutCoverage"/> accepts every stamp in an interval, given the runs that a restore reads.</para>
/// </summary>
internal static class RestorableTimes
{
    /// <summary>Returns the coverage that a restore of a stamp would find, or null if no run has a ring for it.</summary>
    public static BackupCoverage? CoverageAt(Catalog catalog, long stamp) =>
        CoverageAt(catalog, stamp, catalog.Runs.Where(one => one.Serves(stamp)));

    /// <summary>Like the other overload, if only some of the runs that serve the stamp can be read.</summary>
    public static BackupCoverage? CoverageAt(Catalog catalog, long stamp, IEnumerable<LogRun> readable)
    {
        var disks = new Dictionary<NodeId, DiskState>();
        foreach (var run in readable)
        {
            if (run.States.LastOrDefault(one => one.Stamp <= stamp) is { } state) disks.TryAdd(run.Node, state);
        }
        var epoch = disks.Values.Select(disk => disk.Epoch).DefaultIfEmpty(RingEpoch.None).Max();
        return catalog.History?.Rings.FirstOrDefault(one => one.Epoch == epoch) is { } ring ? CutCoverage.Of(ring, disks) : null;
    }

    /// <summary>
    /// Returns the intervals after a change of the runs. A log that arrives late usually closes a gap. It opens one if it shows
    /// that its node had a newer ring, which the logs do not cover.
    /// </summary>
    public static IReadOnlyList<RestorableInterval> After(Catalog before, Catalog catalog)
    {
        var gained = catalog.Runs.Select(run => FirstGained(before.Runs.FirstOrDefault(one => one.Id == run.Id), run))
            .OfType<Moment>().ToList();
        if (gained.Count == 0) return catalog.Intervals;
        var first = Math.Max(gained.Min(one => one.Stamp), catalog.History!.Settled);
        var bounds = BoundsIn(catalog).Concat(gained).Where(one => one.Stamp >= first)
            .DistinctBy(one => one.Stamp).OrderBy(one => one.Stamp).ToList();
        if (bounds is not [var start, ..]) return catalog.Intervals;

        List<RestorableInterval> intervals =
        [
            .. catalog.Intervals.Where(one => one.From.Stamp <= start.Stamp)
                .Select(one => one.To.Stamp > start.Stamp ? one with { To = start } : one),
        ];
        var changes = catalog.Runs.SelectMany(run => run.States).Select(state => state.Stamp).Distinct().ToList();
        foreach (var bound in bounds.Where(one => IsCovered(one.Stamp)))
        {
            var last = intervals.LastOrDefault();
            if (last?.To.Stamp == bound.Stamp) continue;
            var previous = bounds.FindLastIndex(one => one.Stamp < bound.Stamp);
            var isAdjacent = previous >= 0 && last?.To.Stamp == bounds[previous].Stamp;
            if (isAdjacent && IsCoveredBetween(last!.To, bound)) intervals[^1] = last with { To = bound };
            else intervals.Add(new RestorableInterval(bound, bound));
        }
        return intervals;

        bool IsCovered(long stamp) => CoverageAt(catalog, stamp) is { Gaps: [], Doubts: [] };

        // Runs begin and end only at bounds, so between two of them only a new state can change the verdict.
        bool IsCoveredBetween(Moment from, Moment to) =>
            changes.Where(stamp => from.Stamp < stamp && stamp < to.Stamp).Prepend(from.Stamp + 1).All(IsCovered);
    }

    /// <summary>Returns the cut from which a run serves stamps that it did not serve before, or null if there are none.</summary>
    private static Moment? FirstGained(LogRun? before, LogRun run)
    {
        if (run.Bases is not [var oldest, ..] || !run.Serves(oldest.Cut.Stamp)) return null;
        if (before?.Serves(oldest.Cut.Stamp) != true) return oldest.Cut;
        return before.Sealed == run.Sealed ? null : before.Sealed;
    }

    private static IEnumerable<Moment> BoundsIn(Catalog catalog) =>
    [
        .. catalog.Intervals.SelectMany(interval => (Moment[])[interval.From, interval.To]),
        .. catalog.History!.Cuts,
        .. catalog.Runs.Select(run => run.Sealed).OfType<Moment>(),
        .. catalog.Runs.SelectMany(run => run.Bases.Take(1)).Select(one => one.Cut),
    ];
}
