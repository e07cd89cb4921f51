using KvStore.Backups.Continuous;
using KvStore.Backups.Full;

namespace KvStore.Backups.Restore;

/// <summary>What must be read to restore one time. Each stamp between the two seals is a valid cut of all the nodes.</summary>
/// <param name="Manifest">The newest backup that provides a base.</param>
/// <param name="Earliest">The last seal that is not after the time.</param>
/// <param name="Latest">The first seal that is not before it.</param>
/// <param name="Nodes">The nodes whose logs reach the time. They need not cover the data.</param>
internal sealed record CutPlan(BackupManifest Manifest, Moment Earliest, Moment Latest, IReadOnlyList<NodeHistory> Nodes)
{
    /// <summary>
    /// The first seal not before the time that most of the nodes have reached. A seal of a few nodes can be below the stamps that
    /// the others had before it.
    /// </summary>
    public Moment LatestOfMost { get; init; } = Latest;

    /// <summary>Returns the plan for a backup's own cut.</summary>
    public static CutPlan Of(BackupManifest manifest) => new(manifest, manifest.Cut!.Value, manifest.Cut.Value,
    [
        .. manifest.Copies.Select(copy => new NodeHistory(
            manifest.Name, copy, [.. copy.Log!.Chunks.Select(file => new LogChunk(file.ObjectName, file.Bytes, file.Sha256))])),
    ]);

    /// <summary>Returns null if no node's log reaches the time.</summary>
    /// <exception cref="BackupException">An index page is damaged.</exception>
    public static CutPlan? At(BackupFolder folder, Catalog catalog, DateTimeOffset time) =>
        Find(folder, catalog, moment => moment.Time.CompareTo(time));

    public static CutPlan? AtStamp(BackupFolder folder, Catalog catalog, long stamp) =>
        Find(folder, catalog, moment => moment.Stamp.CompareTo(stamp));

    private static CutPlan? Find(BackupFolder folder, Catalog catalog, Func<Moment, int> compare)
    {
        var starts = Starts(folder, catalog, compare).ToDictionary(start => start.Run.Id);
        if (starts.Values.MaxBy(start => start.Base.Cut.Stamp) is not { } newest) return null;
        List<Moment> before = [newest.Base.Cut];
        List<(Moment End, NodeHistory History)> done = [];
        for (var page = starts.Values.Min(start => start.Base.Page); page <= catalog.OpenPage && starts.Count > 0; page++)
        {
            IReadOnlyList<LogChunk> chunks;
            try
            {
                chunks = LogIndex.Read(folder, catalog, page);
            }
            catch (BackupException damage) when (damage.Detail is not null && done.Count > 0)
            {
                // Only the nodes that were away at the time need this page.
                break;
            }
            foreach (var chunk in chunks)
            {
                if (!starts.TryGetValue(chunk.Run, out var start) || chunk.Through <= start.Copy.Log!.Sequence) continue;
                start.Chunks.Add(chunk);
                if (chunk.Sealed is not { } seal || seal.Stamp < newest.Base.Cut.Stamp) continue;
                if (compare(seal) <= 0) before.Add(seal);
                if (compare(seal) < 0) continue;
                done.Add((seal, new NodeHistory(start.Base.Backup, start.Copy, start.Chunks)));
                starts.Remove(chunk.Run);
            }
        }
        if (done.Count == 0) return null;
        var ends = done.Select(node => node.End).OrderBy(end => end.Stamp).ToList();
        var latest = ends[0];
        return new CutPlan(
            newest.Manifest, before.Where(one => one.Stamp <= latest.Stamp).MaxBy(one => one.Stamp), latest,
            [.. done.Select(node => node.History).DistinctBy(node => node.Base.Node).OrderBy(node => node.Base.Node)])
        {
            LatestOfMost = ends[ends.Count / 2],
        };
    }

    /// <summary>Finds each run's newest base before the time. An older one stands in if its manifest is damaged.</summary>
    private static IEnumerable<Start> Starts(BackupFolder folder, Catalog catalog, Func<Moment, int> compare)
    {
        var manifests = new Dictionary<string, BackupManifest>();
        foreach (var run in catalog.Runs.Where(one => one.Sealed is { } end && compare(end) >= 0))
        {
            foreach (var found in run.Bases.Where(one => compare(one.Cut) <= 0).Reverse())
            {
                if (!manifests.TryGetValue(found.Backup, out var manifest) && !folder.TryRead(found.Backup, out manifest, out _))
                    continue;
                manifests[found.Backup] = manifest;
                yield return new Start(run, found, manifest, manifest.Copies.First(copy => copy.Node == run.Node), []);
                break;
            }
        }
    }

    private sealed record Start(LogRun Run, LogBase Base, BackupManifest Manifest, NodeCopy Copy, List<LogChunk> Chunks);
}
