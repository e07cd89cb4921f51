using System.Text.Json.Serialization;
using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;

namespace KvStore.Backups.Continuous;

/// <summary>
/// The one object of an archive that is replaced (docs/internals/formats/backup.md). Immutable; its methods are pure.
/// <para>Invariants: (1) it refers only to durable objects; (2) a node has at most one open run; (3) every time in an interval
/// has the bases and chunks that it needs, and they cover it: see <see cref="RestorableTimes"/>.</para>
/// </summary>
internal sealed record Catalog
{
    public const string Name = "catalog.json";
    public const int MaxEvents = 1000;

    public static Catalog Empty { get; } = new();

    public ClusterId? Cluster { get; init; }

    /// <summary>Counts the commits, so that no version of the object recurs.</summary>
    public long Revision { get; init; }

    /// <summary>In object storage, the process that may commit.</summary>
    public string? Writer { get; init; }

    /// <summary>In object storage, the finished backups. In a folder, their manifests' existence decides.</summary>
    public IReadOnlyList<string>? Backups { get; init; }

    /// <summary>In object storage, a part of the name of each new file. Pruning raises it, and deletes only below it.</summary>
    public long Generation { get; init; }

    /// <summary>The name under which the nodes retain their logs for this archive.</summary>
    public string? Reader { get; init; }

    /// <summary>The path or URL at which it was last followed. It differs in a copy, and after a move.</summary>
    public string? Place { get; init; }

    /// <summary>The follower's own time when it last committed a round, and never before the last idle cut.</summary>
    public DateTimeOffset? FollowedAt { get; init; }

    public long NextRun { get; init; }

    public IReadOnlyList<LogRun> Runs { get; init; } = [];

    /// <summary>The number of the first of <see cref="Pages"/>.</summary>
    public long FirstPage { get; init; }

    /// <summary>The checksums of the index pages, which list the older chunks.</summary>
    public IReadOnlyList<string> Pages { get; init; } = [];

    /// <summary>The newest chunks, which will form page <see cref="OpenPage"/>.</summary>
    public IReadOnlyList<LogChunk> Chunks { get; init; } = [];

    public IReadOnlyList<RestorableInterval> Intervals { get; init; } = [];

    /// <summary>Periods without a write, each from the end of an interval. That cut is the state at all their times.</summary>
    public IReadOnlyList<RestorableInterval> Idle { get; init; } = [];

    /// <summary>Null before the first run, and if release 0.4.0 wrote the catalog.</summary>
    public CutHistory? History { get; init; }

    public IReadOnlyList<ArchiveEvent> Events { get; init; } = [];

    [JsonIgnore]
    public long OpenPage => FirstPage + Pages.Count;

    /// <summary>The first page that the newest bases of the open runs need.</summary>
    [JsonIgnore]
    public long FirstCurrentPage =>
        Runs.Where(run => !run.IsClosed && run.Bases.Count > 0).Select(run => run.Bases[^1].Page).Append(OpenPage).Min();

    /// <summary>The last restorable cut that has chunks.</summary>
    [JsonIgnore]
    public Moment? LastStored => Intervals is [.., var last] ? last.To : null;

    [JsonIgnore]
    public Moment? LastRestorable => Intervals is [.., var last] ? WithIdleTime(last).To : null;

    [JsonIgnore]
    public IEnumerable<LogBase> Bases => Runs.SelectMany(run => run.Bases);

    /// <summary>Release 0.4.0 recorded no states, so the times that it has listed cannot be judged again.</summary>
    private CutHistory HistoryOrFirst => History ?? new CutHistory(LastStored?.Stamp ?? 0);

    public LogRun? OpenRunOf(NodeId node) => Runs.FirstOrDefault(run => run.Node == node && !run.IsClosed);

    /// <summary>Extends an interval by the idle period that follows it.</summary>
    public RestorableInterval WithIdleTime(RestorableInterval interval) =>
        Idle.FirstOrDefault(idle => idle.From == interval.To) is { } period ? interval with { To = period.To } : interval;

    /// <summary>Returns the stored cut that stands for a time in an idle period, or null for any other time.</summary>
    public Moment? StandInFor(DateTimeOffset time) =>
        Idle.FirstOrDefault(idle => idle.From.Time < time && time <= idle.To.Time && FollowsInterval(idle))?.From;

    /// <summary>Records that nothing was written between the last stored cut and a later one.</summary>
    public Catalog IdleThrough(Moment cut) => LastStored is { } last
        ? this with { Idle = [.. Idle.Where(idle => idle.From != last && FollowsInterval(idle)), new(last, cut)] }
        : this;

    /// <summary>Starts a run at a checkpoint, unless the node's open run leads through it.</summary>
    public Catalog Begin(Checkpoint checkpoint, Moment cut)
    {
        if (OpenRunOf(checkpoint.Node)?.DataSet == checkpoint.DataSet) return this;
        var head = new LogHead(checkpoint.Sequence, "", new CutMark(checkpoint.Stamp, cut.Time));
        var state = new DiskState(
            checkpoint.Stamp, checkpoint.Ring.Epoch, PartitionSet.Of(checkpoint.WholePartitions),
            PartitionSet.Of(checkpoint.CopyingPartitions));
        var begun = new LogRun(NextRun, checkpoint.Node, checkpoint.DataSet, head) { Began = cut.Stamp, States = [state] };
        var earlier = Close(run => run.Node == checkpoint.Node).Runs;
        return (this with { NextRun = NextRun + 1, Runs = [.. earlier, begun] }).WithRings(begun, [checkpoint.Ring]);
    }

    /// <summary>Makes the copies of a backup the bases of the runs that <see cref="Begin"/> has prepared.</summary>
    public Catalog WithBases(BackupManifest backup, long page) => Change(run =>
        !run.IsClosed && backup.Copies.FirstOrDefault(one => one.Node == run.Node) is { } copy
            ? run with
            {
                Bases = [.. run.Bases, new LogBase(backup.Name, backup.Cut!.Value, page, copy.Files.Sum(file => file.Bytes))],
                BytesSinceBase = 0,
                ImageBytesSinceBase = 0,
            }
            : run).JudgedSince(this);

    /// <summary>Closes runs. One without a base can restore nothing, and is forgotten.</summary>
    public Catalog Close(Func<LogRun, bool> which) => this with
    {
        Runs =
        [
            .. Runs.Select(run => which(run) ? run with { IsClosed = true } : run)
                .Where(run => !run.IsClosed || run.Bases.Count > 0),
        ],
    };

    public Catalog Append(LogChunk chunk, LogHead head) =>
        (this with { Chunks = [.. Chunks, chunk] }).Change(run => run.Id == chunk.Run ? run.With(chunk, head) : run);

    /// <summary>Adds the events of a run. Each node logs the same event, and the earliest counts.</summary>
    public Catalog WithEvents(LogRun run, IReadOnlyList<ArchiveEvent> found)
    {
        if (found.Count == 0) return this;

        // A cold copy may have been put back at the break, after which the cluster uses the ids of earlier events again.
        var lastBreak = LastBreakBefore(run);
        var earlier = Events.Where(one => one.Stamp <= lastBreak);
        var later = Events.Where(one => one.Stamp > lastBreak).Concat(found).OrderBy(one => one.Stamp).DistinctBy(one => one.Id);
        return this with { Events = [.. earlier.Concat(later).TakeLast(MaxEvents)] };
    }

    /// <summary>Records the states and rings that a run's new chunks have.</summary>
    public Catalog WithStates(LogRun run, IReadOnlyList<DiskState> states, IReadOnlyList<Ring> rings) =>
        WithRings(run, rings).Change(one => one.Id == run.Id ? one.With(states) : one);

    /// <summary>Brings the intervals up to date with what the runs have gained since an earlier catalog.</summary>
    public Catalog JudgedSince(Catalog before)
    {
        var history = Runs.Select(run => run.Sealed).OfType<Moment>().Aggregate(HistoryOrFirst, (sum, cut) => sum.With(cut));
        var intervals = RestorableTimes.After(before, this with { History = history });
        var settled = history.Settle(Runs);
        var keptFrom = settled.KeptFrom(Runs, intervals);
        List<LogRun> runs = [.. Runs.Select(run => run.WithStatesFrom(keptFrom))];
        return this with { Intervals = intervals, Runs = runs, History = settled.Trim([.. runs.SelectMany(run => run.States)]) };
    }

    /// <summary>Returns the cut of the newest base that is not after a time, nor after the last restorable one.</summary>
    public Moment? HorizonAt(DateTimeOffset time) => Bases
        .Where(one => one.Cut.Time <= time && one.Cut.Stamp <= LastStored?.Stamp).MaxBy(one => one.Cut.Stamp)?.Cut;

    /// <summary>Forgets what no cut from the horizon on needs. Each run keeps its own newest base before the horizon.</summary>
    public Catalog Since(Moment horizon)
    {
        List<LogRun> runs =
        [
            .. from run in Runs
               where run.Sealed is null ? !run.IsClosed : run.Sealed?.Stamp >= horizon.Stamp
               select run with { Bases = [.. run.Bases.Skip(run.Bases.Count(one => one.Cut.Stamp <= horizon.Stamp) - 1)] },
        ];
        var first = runs.SelectMany(run => run.Bases).Select(one => one.Page).Append(OpenPage).Min();
        return this with
        {
            Runs = runs,
            History = HistoryOrFirst with { Settled = Math.Max(HistoryOrFirst.Settled, horizon.Stamp) },
            FirstPage = first,
            Pages = [.. Pages.Skip((int)(first - FirstPage))],
            Intervals =
            [
                .. Intervals.Where(interval => interval.To.Stamp >= horizon.Stamp)
                    .Select(interval => interval.From.Stamp < horizon.Stamp ? interval with { From = horizon } : interval),
            ],
            Events = [.. Events.Where(one => one.Stamp > horizon.Stamp)],
        };
    }

    /// <summary>Returns the last stamp before a run at which all logs have ended together, or 0.</summary>
    private long LastBreakBefore(LogRun run)
    {
        var began = run.Began;
        foreach (var other in Runs.OrderByDescending(one => one.Began))
        {
            if (other.Reached >= began) began = Math.Min(began, other.Began);
        }
        return Runs.Select(one => one.Reached).Where(end => end < began).DefaultIfEmpty().Max();
    }

    /// <summary>
    /// After a cold copy is put back, an epoch can recur with another ring. The earlier runs' states then refer to a ring that is
    /// replaced, so their times are not judged again.
    /// </summary>
    private Catalog WithRings(LogRun run, IReadOnlyList<Ring> rings)
    {
        var history = HistoryOrFirst.With(rings);
        if (!rings.Any(HistoryOrFirst.HasAnotherAtEpochOf)) return this with { History = history };
        var settled = this with { History = history with { Settled = Math.Max(history.Settled, run.Began) } };
        return settled.Change(one => one.Reached < run.Began ? one with { States = [] } : one);
    }

    /// <summary>False once later chunks have extended the interval over the period.</summary>
    private bool FollowsInterval(RestorableInterval idle) => Intervals.Any(interval => interval.To == idle.From);

    private Catalog Change(Func<LogRun, LogRun> change) => this with { Runs = [.. Runs.Select(change)] };
}
