using KvStore.Core.Identity;

namespace KvStore.Backups.Full;

/// <summary>
/// The result of reading every byte of some backups. A shared file is read once. In a folder, the entries of each table are
/// checked too, because a backup checks only the checksums of its blocks.
/// </summary>
/// <param name="Files">The number of files read.</param>
/// <param name="Bytes">Their total length.</param>
/// <param name="Damaged">The damaged files; empty if all are intact.</param>
/// <param name="Backups">The result for each backup, oldest first.</param>
internal sealed record BackupVerification(
    int Files, long Bytes, IReadOnlyList<DamagedFile> Damaged, IReadOnlyList<VerifiedBackup> Backups)
{
    /// <param name="folder">The folder, which is not changed.</param>
    /// <param name="names">The backups to read. They cannot be pruned meanwhile. One that was already pruned is omitted.</param>
    /// <param name="progress">Called after each file with the bytes read so far and the total.</param>
    public static BackupVerification Run(BackupFolder folder, IReadOnlyList<string> names, Action<long, long>? progress = null)
    {
        var leases = names.Select(name => BackupLease.TryTake(folder, name)).OfType<BackupLease>().ToList();
        try
        {
            return Verify(folder, [.. leases.Select(lease => lease.Name)], progress);
        }
        finally
        {
            foreach (var lease in leases) lease.Dispose();
        }
    }

    private static BackupVerification Verify(BackupFolder folder, IReadOnlyList<string> names, Action<long, long>? progress)
    {
        var files = names.SelectMany(name => folder.TryRead(name, out var manifest, out _) ? manifest.Files : [])
            .DistinctBy(file => file.StoredAs).ToList();
        var done = 0L;
        var all = files.Sum(file => file.Bytes);
        var problems = new Dictionary<string, string>();
        foreach (var file in files)
        {
            if (ProblemOf(folder, file) is { } problem) problems[file.StoredAs] = problem;
            progress?.Invoke(done += file.Bytes, all);
        }
        // A backup that was removed meanwhile is not damaged.
        List<Hit> hits = [];
        var backups = names.Intersect(folder.Names()).Select(name => Judge(folder, name, problems, hits)).ToList();
        var damaged = hits.GroupBy(hit => (hit.Path, hit.Problem, hit.Node)).Select(file =>
            new DamagedFile(file.Key.Path, file.Key.Problem, file.Key.Node, [.. file.Select(hit => hit.Backup).Distinct()]));
        return new BackupVerification(files.Count, all, [.. damaged], backups);
    }

    private static string? ProblemOf(BackupFolder folder, BackupFile file)
    {
        if (folder.ProblemOf(file.ObjectName, file.Bytes, file.Sha256) is { } problem) return problem;
        return folder.TableOf(file)?.HasConsistentEntries() == false ? "its node wrote it with inconsistent entries" : null;
    }

    private static VerifiedBackup Judge(BackupFolder folder, string name, Dictionary<string, string> problems, List<Hit> hits)
    {
        if (!folder.TryRead(name, out var manifest, out var why))
        {
            hits.Add(new Hit(folder.ManifestPath(name), why, null, name));
            return new VerifiedBackup(name, IsSound: false, new BackupCoverage(["Its manifest cannot be read."], []));
        }
        List<Hit> found =
        [
            .. from copy in manifest.Copies
               from file in copy.AllFiles
               where problems.ContainsKey(file.StoredAs)
               select new Hit(folder.PathOf(file), problems[file.StoredAs], copy.Node, name),
        ];
        hits.AddRange(found);
        var sound = manifest.Copies.Where(copy => found.All(hit => hit.Node != copy.Node));
        return new VerifiedBackup(
            name, found.Count == 0, BackupCoverage.Of(manifest.Ring, sound.Select(copy => (copy.Node, copy.WholePartitions))));
    }

    private sealed record Hit(string Path, string Problem, NodeId? Node, string Backup);
}

/// <param name="Path">The path at which the file is expected.</param>
/// <param name="Problem">A phrase without a final period.</param>
/// <param name="Node">The node whose copy needs the file; null for a manifest.</param>
/// <param name="Backups">The backups that need the file; none for the logs between them.</param>
internal sealed record DamagedFile(string Path, string Problem, NodeId? Node, IReadOnlyList<string> Backups);

/// <param name="Name">The backup's name.</param>
/// <param name="IsSound">Whether all its files are intact.</param>
/// <param name="Coverage">The coverage of the nodes that have no damaged file.</param>
internal sealed record VerifiedBackup(string Name, bool IsSound, BackupCoverage Coverage)
{
    public bool IsRestorable => Coverage.Gaps.Count == 0;
}
