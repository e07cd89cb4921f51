using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Backups.Restore;

/// <summary>The stamp to restore, and the bases and logs that lead to it.</summary>
/// <param name="Plan">What must be read.</param>
/// <param name="Stamp">Between the plan's seals; 0 for a backup without a cut.</param>
/// <param name="At">The time that it stands for; null for a named backup.</param>
internal sealed record ChosenCut(CutPlan Plan, long Stamp, DateTimeOffset? At)
{
    /// <summary>In microseconds, like stamps. Marks round their stamps and times down to the first.</summary>
    private const long Precision = 1_000, MaxClockError = 1_000_000;

    /// <summary>A mark that is this far outside the two seals is from a wrong clock.</summary>
    private static readonly TimeSpan MaxSealDelay = TimeSpan.FromSeconds(5);

    /// <summary>Above the jitter of a corrected time, and below the error at which a node corrects its clock.</summary>
    private static readonly TimeSpan MinClockStep = TimeSpan.FromMilliseconds(500);

    /// <summary>The compressed size of the logs to replay; 0 for a backup without a cut.</summary>
    public long LogBytes => Plan.Nodes.Sum(node => node.Chunks.Sum(chunk => chunk.Bytes));

    public static ChosenCut Of(BackupManifest backup) => backup.Cut is { } cut
        ? new(CutPlan.Of(backup), cut.Stamp, At: null)
        : new(new(backup, default, default, [.. backup.Copies.Select(copy => new NodeHistory(backup.Name, copy, []))]), 0, null);

    /// <summary>Chooses the cut for a time. With <c>acceptsRisk</c>, any node's log suffices.</summary>
    /// <exception cref="BackupException">The time cannot be restored, or the archive is damaged.</exception>
    public static ChosenCut Of(BackupFolder folder, Catalog catalog, DateTimeOffset time, bool acceptsRisk = false)
    {
        if (catalog.StandInFor(time) is { } stored) return Of(folder, catalog, stored.Time, acceptsRisk) with { At = time };
        var listed = ListedStamp(catalog, time);
        var plan = listed is { } stamp ? CutPlan.AtStamp(folder, catalog, stamp) : CutPlan.At(folder, catalog, time);
        var covering = catalog.Intervals.FirstOrDefault(interval => listed is null
            ? interval.From.Time <= time && time <= interval.To.Time
            : interval.From.Stamp <= listed && listed <= interval.To.Stamp);
        if (covering is null && (plan is null || !acceptsRisk))
            throw NotRestorable(folder, catalog, time, hasSomeLogs: plan is not null);
        if (plan is null) throw DamagedBase(folder);
        if (listed is not null) return new ChosenCut(plan, listed.Value, time);
        var logs = plan.Nodes.Select(node => MarksOf(folder, node, plan.Earliest));
        if (covering is null) return new ChosenCut(plan, StampAt(time, plan.Earliest, plan.Latest, logs), time);

        // The catalog has judged stamps, so the clocks must choose neither a stamp outside the interval nor the nodes.
        var chosen = Math.Clamp(StampAt(time, plan.Earliest, plan.LatestOfMost, logs), covering.From.Stamp, covering.To.Stamp);
        return new ChosenCut(CutPlan.AtStamp(folder, catalog, chosen) ?? throw DamagedBase(folder), chosen, time);
    }

    /// <summary>
    /// Returns the median of the stamps that the nodes had when their clocks showed a time between two seals. Stamps follow the
    /// fastest clock, so they are not times, but they advance at the same rate.
    /// </summary>
    public static long StampAt(DateTimeOffset time, Moment earliest, Moment latest, IEnumerable<IEnumerable<CutMark>> logs)
    {
        if (earliest.Stamp == latest.Stamp) return latest.Stamp;
        var expected = earliest.Stamp + (long)(time - earliest.Time).TotalMicroseconds;
        var found = logs.Select(marks => StampIn(marks, time, earliest, latest)).OfType<Reading>().ToList();

        // A node starts with a fast clock, and corrects it moments later. Beside only one right clock, it could decide the cut,
        // which would then lack the writes of the last seconds.
        if (found.Exists(one => !one.WasSetBack && !one.WasStopped)) found.RemoveAll(one => one.WasSetBack);
        var stamps = found.Where(one => !one.WasStopped).Select(one => one.Stamp)
            .DefaultIfEmpty(found.Count == 0 ? expected : earliest.Stamp).Order().ToList();
        var low = stamps[(stamps.Count - 1) / 2];
        var high = stamps[stamps.Count / 2];
        var median = expected - low <= high - expected ? low : high;
        // A slow clock that is corrected looks like a stop, and its bound is too late. Running nodes know the stamps of the rest.
        var stopped = found.Where(one => one.WasStopped).Select(one => one.Stamp).ToList();
        var wereMostRunning = 2 * stopped.Count < found.Count;
        return Math.Clamp(wereMostRunning ? median : stopped.Append(median).Max(), earliest.Stamp, latest.Stamp);
    }

    /// <summary>Returns null if the node's clock did not pass the time between the seals, or its log is damaged.</summary>
    private static Reading? StampIn(IEnumerable<CutMark> marks, DateTimeOffset time, Moment earliest, Moment latest)
    {
        var before = default(CutMark);
        var previous = default(CutMark);
        Reading? reading = null;
        try
        {
            foreach (var mark in marks)
            {
                var isSetBack = previous.Time - mark.Time > MinClockStep;
                previous = mark;
                if (reading is not null)
                {
                    if (isSetBack) return reading with { WasSetBack = true };
                    continue;
                }

                // An idle node writes no marks, so the next one may be much later.
                var stamp = mark.Stamp - 1 - Math.Max(0, (long)(mark.Time - time).TotalMicroseconds - Precision);
                if (mark.Time < time) before = mark;
                else if (mark.Time > latest.Time + MaxSealDelay) continue;
                else if (stamp >= Math.Max(before.Stamp, earliest.Stamp) - MaxClockError)
                    reading = new Reading(Math.Max(before.Stamp, stamp), WasStopped: false);
                else if (before.Time >= earliest.Time - MaxSealDelay) return new Reading(before.Stamp, WasStopped: true);
            }
        }
        catch (Exception damage) when (damage is StorageException or (BackupException and not ArchiveUnavailableException))
        {
            // The replay reports it, if it needs that chunk.
        }
        return reading;
    }

    /// <summary>Begins with the chunk that a seal has ended, which has the first marks above that seal.</summary>
    private static IEnumerable<CutMark> MarksOf(BackupFolder folder, NodeHistory node, Moment seal) =>
        node.Read(folder, node.Chunks.Index().LastOrDefault(chunk => chunk.Item.Sealed?.Stamp <= seal.Stamp).Index)
            .SelectMany(entries => LogEntries.In(entries)).Select(entry => entry.Mark).OfType<CutMark>();

    /// <summary>A time that --list shows needs no clock: it stands for an interval's end, or what precedes an event.</summary>
    private static long? ListedStamp(Catalog catalog, DateTimeOffset time) =>
        catalog.Events.Select(one => new Moment(one.Stamp - 1, one.Time))
            .Concat(catalog.Intervals.SelectMany(interval => (Moment[])[interval.From, interval.To]))
            .Where(moment => moment.Time.ToUnixTimeMilliseconds() == time.ToUnixTimeMilliseconds())
            .Select(moment => (long?)moment.Stamp).FirstOrDefault();

    private static BackupException DamagedBase(BackupFolder folder) =>
        new($"The base for that time is damaged. Nothing was changed. Run kv verify {folder.Path}");

    private static BackupException NotRestorable(BackupFolder folder, Catalog catalog, DateTimeOffset time, bool hasSomeLogs)
    {
        Moment?[] ends =
        [
            catalog.Intervals.Select(catalog.WithIdleTime).LastOrDefault(interval => interval.To.Time <= time)?.To,
            catalog.Intervals.FirstOrDefault(interval => interval.From.Time >= time)?.From,
        ];
        var nearest = ends.OfType<Moment>().Select(end => ExactTime.Text(end.Time)).ToList();
        return new BackupException(
            $"{ExactTime.Text(time)} cannot be restored; nothing was changed. "
            + nearest switch
            {
                [] => "--at needs a continuous backup (kv backup --follow), and --backup NAME chooses a single one. ",
                [var only] => $"The nearest restorable time is {only}. ",
                _ => $"The nearest restorable times are {nearest[0]} and {nearest[1]}. ",
            }
            + (hasSomeLogs ? "--accept-risk uses too few nodes' logs, so writes may be missing, and transactions partial. " : "")
            + $"See kv restore {folder.Path} --list");
    }

    /// <summary>Stamps that lead the clock stand still while a node is down, so its last one is only a lower bound.</summary>
    private sealed record Reading(long Stamp, bool WasStopped)
    {
        /// <summary>Whether the node's clock was set back before the next seal, so that it may have been wrong.</summary>
        public bool WasSetBack { get; init; }
    }
}
