using System.Text.Json.Serialization;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data.Backups;

namespace KvStore.Data.Archives;

/// <summary>
/// The one object of an archive that is replaced (docs/internals/formats/backup.md). Immutable; its methods are pure.
/// <para>Invariants: (1) it refers only to durable objects; (2) a node has at most one open run; (3) every time in an interval
/// has the bases and chunks that it needs.</para>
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

    /// <summary>The follower's own time when it last stored chunks.</summary>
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

    public IReadOnlyList<ArchiveEvent> Events { get; init; } = [];

    [JsonIgnore]
    public long OpenPage => FirstPage + Pages.Count;

    [JsonIgnore]
    public Moment? LastRestorable => Intervals is [.., var last] ? last.To : null;

    [JsonIgnore]
    public IEnumerable<LogBase> Bases => Runs.SelectMany(run => run.Bases);

    public LogRun? OpenRunOf(NodeId node) => Runs.FirstOrDefault(run => run.Node == node && !run.IsClosed);

    /// <summary>Starts a run at a checkpoint, unless the node's open run leads through it.</summary>
    public Catalog Begin(Checkpoint checkpoint, Moment cut)
    {
        if (OpenRunOf(checkpoint.Node)?.DataSet == checkpoint.DataSet) return this;
        var head = new LogHead(checkpoint.Sequence, "", new CutMark(checkpoint.Stamp, cut.Time));
        var earlier = Close(run => run.Node == checkpoint.Node).Runs;
        return this with { NextRun = NextRun + 1, Runs = [.. earlier, new(NextRun, checkpoint.Node, checkpoint.DataSet, head)] };
    }

    /// <summary>Makes the copies of a backup the bases of the runs that <see cref="Begin"/> has prepared.</summary>
    public Catalog WithBases(BackupManifest backup, long page) => Change(run =>
        !run.IsClosed && backup.Copies.FirstOrDefault(one => one.Node == run.Node) is { } copy
            ? run with
            {
                Bases = [.. run.Bases, new LogBase(backup.Name, backup.Cut!.Value, page, copy.Files.Sum(file => file.Bytes))],
                BytesSinceBase = 0,
            }
            : run);

    /// <summary>Closes runs. One without a base can restore nothing, and is forgotten.</summary>
    public Catalog Close(Func<LogRun, bool> which) => this with
    {
        Runs =
        [
            .. Runs.Select(run => which(run) ? run with { IsClosed = true } : run)
                .Where(run => !run.IsClosed || run.Bases.Count > 0),
        ],
    };

    public Catalog Append(LogChunk chunk, LogHead head) => (this with { Chunks = [.. Chunks, chunk] }).Change(run =>
        run.Id == chunk.Run
            ? run with { Head = head, Sealed = chunk.Sealed ?? run.Sealed, BytesSinceBase = run.BytesSinceBase + chunk.Bytes }
            : run);

    public Catalog WithEvents(IEnumerable<ArchiveEvent> found) => this with
    {
        Events = [.. Events.Concat(found).OrderBy(one => one.Stamp).DistinctBy(one => one.Id).TakeLast(MaxEvents)],
    };

    /// <summary>Extends the intervals to the newest cut whose runs overlap every write quorum.</summary>
    /// <param name="ring">The newest ring.</param>
    /// <param name="whole">By run, the partitions that were complete at its last seal.</param>
    /// <param name="formerRings">The rings with members that are gone.</param>
    public Catalog Advance(Ring ring, IReadOnlyDictionary<long, IReadOnlyList<int>> whole, IReadOnlyList<FormerRing> formerRings)
    {
        List<RestorableInterval> intervals = [.. Intervals, .. Candidates().Where(one => Covers(one.From, one.To)).Take(1)];
        // A node that returns with its log can also close the last gap.
        while (intervals is [.., var before, var after] && (before.To == after.From || Covers(before.To, after.From)))
        {
            intervals.RemoveAt(intervals.Count - 1);
            intervals[^1] = before with { To = after.To };
        }
        return this with { Intervals = intervals };

        // A member that is gone may have acknowledged writes that no run has. Its removal must not close the gap that it left.
        bool Covers(Moment start, Moment end) => formerRings
            .Where(former => start.Stamp < former.Until).Select(former => former.Ring).Prepend(ring)
            .All(one => CoverageOf(start, end, one, whole) is { Gaps: [], Doubts: [] });
    }

    public BackupCoverage CoverageOf(Moment start, Moment end, Ring ring, IReadOnlyDictionary<long, IReadOnlyList<int>> whole) =>
        BackupCoverage.Of(
            ring,
            Runs.Where(run => run.Serves(start, end) && whole.ContainsKey(run.Id)).Select(run => (run.Node, whole[run.Id])));

    /// <summary>Returns the cut of the newest base that is not after a time, nor after the last restorable one.</summary>
    public Moment? HorizonAt(DateTimeOffset time) => Bases
        .Where(one => one.Cut.Time <= time && one.Cut.Stamp <= LastRestorable?.Stamp).MaxBy(one => one.Cut.Stamp)?.Cut;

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

    /// <summary>The periods that may follow the last restorable time: the latest end first, then the earliest start.</summary>
    private IEnumerable<RestorableInterval> Candidates()
    {
        var known = LastRestorable?.Stamp ?? 0;
        var starts = Bases.Select(one => (Moment?)one.Cut).Append(LastRestorable).OfType<Moment>().Distinct().ToList();
        return
            from end in Runs.Select(run => run.Sealed).OfType<Moment>().Distinct()
            from start in starts
            where end.Stamp > known && start.Stamp >= known && start.Stamp <= end.Stamp
            orderby end.Stamp descending, start.Stamp
            select new RestorableInterval(start, end);
    }

    private Catalog Change(Func<LogRun, LogRun> change) => this with { Runs = [.. Runs.Select(change)] };
}
