using System.Collections.Concurrent;
using KvStore.Backups.Full;
using KvStore.Core.Identity;

namespace KvStore.Backups.Continuous;

/// <summary>
/// What an <see cref="ArchiveCheck"/> has found. It is never stored, because files can be put back or retrieved. Thread-safe.
/// </summary>
/// <param name="Backups">The manifests by name, with null for one that cannot be read. A later backup counts as intact.</param>
/// <param name="Problems">The damaged manifests and files of the backups, by object name.</param>
/// <param name="Holes">The damage in the logs.</param>
internal sealed record ArchiveDamage(
    IReadOnlyDictionary<string, BackupManifest?> Backups, IReadOnlyDictionary<string, string> Problems,
    IReadOnlyList<LogHole> Holes)
{
    /// <summary>The copies whose checkpoints have a damaged file.</summary>
    private readonly HashSet<(string Backup, NodeId Node)> _damagedCheckpoints =
    [
        .. from backup in Backups
           from copy in backup.Value?.Copies ?? []
           where copy.Files.Any(file => Problems.ContainsKey(file.ObjectName))
           select (backup.Key, copy.Node),
    ];

    /// <summary>A follower asks about every change of a state in each round, and a coverage takes long to compute.</summary>
    private readonly ConcurrentDictionary<long, bool> _finalVerdicts = [];

    public static ArchiveDamage None { get; } =
        new(new Dictionary<string, BackupManifest?>(), new Dictionary<string, string>(), []);

    /// <summary>The damaged objects. Of each hole, only the first is named.</summary>
    public IEnumerable<(string Name, string Problem)> Objects =>
        Problems.Select(one => (one.Key, one.Value)).Concat(Holes.Select(hole => (hole.Name, hole.Problem)));

    public bool IsDamaged(BackupFile file) => Problems.Count > 0 && Problems.ContainsKey(file.ObjectName);

    /// <summary>Returns the coverage of the nodes that have no damaged file in a backup.</summary>
    public BackupCoverage CoverageOf(BackupManifest backup)
    {
        var damaged = backup.Files.Where(IsDamaged).Select(file => file.Node).ToHashSet();
        var intact = backup.Copies.Where(copy => !damaged.Contains(copy.Node));
        return BackupCoverage.Of(backup.Ring, intact.Select(copy => (copy.Node, copy.WholePartitions)));
    }

    /// <summary>Returns whether a run's newest base, or its log since then, is damaged.</summary>
    public bool NeedsBase(LogRun run)
    {
        if (run.Bases is not [.., var newest] || !Backups.ContainsKey(newest.Backup)) return false;
        return CopyOf(run, newest) is not { } copy || copy.AllFiles.Any(IsDamaged) || HolesAfter(run, newest, copy).Any();
    }

    /// <summary>Returns whether the intact bases and logs have every acknowledged write of a listed stamp.</summary>
    public bool Spares(Catalog catalog, long stamp)
    {
        var serving = catalog.Runs.Where(run => run.Serves(stamp)).ToList();
        var intact = serving.FindAll(run => IsIntactAt(run, stamp));
        if (intact.Count == serving.Count) return true;
        var isFinal = stamp < catalog.History?.Settled;
        return isFinal ? _finalVerdicts.GetOrAdd(stamp, Covers) : Covers(stamp);

        bool Covers(long at) => RestorableTimes.CoverageAt(catalog, at, intact) is { Gaps: [], Doubts: [] };
    }

    /// <summary>Returns the last cut that each base of a run reaches before a hole.</summary>
    public IEnumerable<Moment> EndsOf(LogRun run) =>
        from start in run.Bases
        let copy = Backups.ContainsKey(start.Backup) ? CopyOf(run, start) : null
        let end = copy is null ? null : HolesAfter(run, start, copy).MinBy(hole => hole.Page)?.After
        where end is not null
        select end.Value;

    private bool IsIntactAt(LogRun run, long stamp)
    {
        // As in a restore, an older base stands in for one whose manifest cannot be read.
        var start = run.Bases.LastOrDefault(one => one.Cut.Stamp <= stamp && !IsUnreadable(one.Backup));
        if (start is null) return false;
        if (!Backups.ContainsKey(start.Backup)) return true;
        return CopyOf(run, start) is { } copy && Reaches(run, start, copy, stamp);
    }

    private bool IsUnreadable(string backup) => Backups.TryGetValue(backup, out var manifest) && manifest is null;

    private NodeCopy? CopyOf(LogRun run, LogBase start) =>
        Backups[start.Backup]?.Copies.FirstOrDefault(copy => copy.Node == run.Node && copy.Log is not null);

    private bool Reaches(LogRun run, LogBase start, NodeCopy copy, long stamp) =>
        !_damagedCheckpoints.Contains((start.Backup, run.Node))
        && HolesAfter(run, start, copy).All(hole => stamp <= hole.After?.Stamp);

    private IEnumerable<LogHole> HolesAfter(LogRun run, LogBase start, NodeCopy copy) =>
        Holes.Where(hole => hole.Run == run.Id && hole.Page >= start.Page && hole.Through > copy.Log!.Sequence);
}

/// <summary>The chunks of one run, in one index page, that cannot be read.</summary>
/// <param name="Run">The id of the run.</param>
/// <param name="Page">The page.</param>
/// <param name="After">The run's last seal before the hole, if it is known.</param>
/// <param name="Name">The first damaged object: a chunk, or the page itself.</param>
/// <param name="Problem">That object's problem.</param>
internal sealed record LogHole(long Run, long Page, Moment? After, string Name, string Problem)
{
    /// <summary>The last sequence number that may be lost.</summary>
    public ulong Through { get; init; } = ulong.MaxValue;
}
