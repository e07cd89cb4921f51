namespace KvStore.Backups.Continuous;

/// <summary>The times that a catalog lists, divided by whether the files for them are intact. Immutable.</summary>
internal sealed record CheckedTimes(IReadOnlyList<RestorableInterval> Intact, IReadOnlyList<RestorableInterval> Damaged)
{
    public static CheckedTimes Of(Catalog catalog, ArchiveDamage damage)
    {
        if (!damage.Objects.Any()) return new CheckedTimes([.. catalog.Intervals.Select(catalog.WithIdleTime)], []);
        var bounds = BoundsIn(catalog, damage).DistinctBy(one => one.Stamp).OrderBy(one => one.Stamp).ToList();
        List<RestorableInterval> intact = [];
        List<RestorableInterval> damaged = [];
        foreach (var listed in catalog.Intervals)
        {
            var from = listed.From;
            var previous = listed.From;
            var wasSpared = damage.Spares(catalog, from.Stamp);
            var inside = bounds.Where(one => listed.From.Stamp < one.Stamp && one.Stamp < listed.To.Stamp);
            foreach (var bound in inside.Append(listed.To))
            {
                var isSpared = damage.Spares(catalog, bound.Stamp);
                if (isSpared != wasSpared)
                {
                    // The stamps between two bounds with different verdicts count as damaged.
                    var end = wasSpared ? previous : bound;
                    (wasSpared ? intact : damaged).Add(new RestorableInterval(from, end));
                    from = end;
                }
                wasSpared = isSpared;
                previous = bound;
            }
            (wasSpared ? intact : damaged).Add(catalog.WithIdleTime(listed with { From = from }));
        }
        return new CheckedTimes(intact, damaged);
    }

    /// <summary>
    /// The verdict can change only at a base, at a new state, after the last seal before a hole, and after the end of a run.
    /// </summary>
    private static IEnumerable<Moment> BoundsIn(Catalog catalog, ArchiveDamage damage)
    {
        List<Moment> cuts =
        [
            .. catalog.Bases.Select(one => one.Cut),
            .. catalog.Runs.SelectMany(damage.EndsOf),
            .. catalog.Runs.Select(run => run.Sealed).OfType<Moment>(),
            .. catalog.Intervals.SelectMany(interval => (Moment[])[interval.From, interval.To]),
        ];
        cuts.Sort((first, second) => first.Stamp.CompareTo(second.Stamp));
        var changes = catalog.Runs.SelectMany(run => run.States).Select(state => state.Stamp).Distinct()
            .Select(stamp => MomentOf(stamp, cuts)).OfType<Moment>().ToList();
        var starts = catalog.Bases.Select(one => one.Cut).Concat(changes);
        return [.. cuts, .. changes, .. starts.Select(one => new Moment(one.Stamp - 1, one.Time.AddMilliseconds(-1)))];
    }

    /// <summary>Stamps count microseconds, so the cuts around one tell its time. Returns null outside the cuts.</summary>
    private static Moment? MomentOf(long stamp, List<Moment> cuts)
    {
        var next = cuts.FindIndex(cut => cut.Stamp >= stamp);
        if (next <= 0) return null;
        var before = cuts[next - 1];
        var time = before.Time.AddMilliseconds((stamp - before.Stamp) / TimeSpan.MicrosecondsPerMillisecond);
        return new Moment(stamp, time < cuts[next].Time ? time : cuts[next].Time);
    }
}
