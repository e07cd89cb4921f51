using KvStore.Backups.Full;
using KvStore.Core.Identity;

namespace KvStore.Backups.Continuous;

/// <summary>The result of reading the catalog, the index and every chunk of a continuous backup.</summary>
internal sealed record ArchiveVerification(int Files, long Bytes, IReadOnlyList<DamagedFile> Damaged)
{
    /// <param name="folder">The archive, which may be written and pruned meanwhile.</param>
    /// <param name="progress">Called after each page with the bytes read so far and an estimate of the total.</param>
    public static ArchiveVerification Run(BackupFolder folder, Action<long, long>? progress = null)
    {
        List<(string Name, string Problem, NodeId? Node)> found = [];
        var files = 0;
        var bytes = 0L;
        var catalog = Try(Catalog.Name, () => folder.ReadCatalog()) ?? Catalog.Empty;
        var nodes = catalog.Runs.ToDictionary(run => run.Id, run => run.Node);
        for (var page = catalog.FirstPage; page <= catalog.OpenPage; page++)
        {
            var name = page == catalog.OpenPage ? Catalog.Name : LogIndex.PageName(catalog, page);
            foreach (var chunk in Try(name, () => LogIndex.Read(folder, catalog, page)) ?? [])
            {
                if (!nodes.TryGetValue(chunk.Run, out var node)) continue;
                files++;
                bytes += chunk.Bytes;
                if (folder.ProblemOf(chunk.Name, chunk.Bytes, chunk.Sha256) is { } why) found.Add((chunk.Name, why, node));
            }
            progress?.Invoke(bytes, bytes * (catalog.Pages.Count + 1) / (page - catalog.FirstPage + 1));
        }
        var names = catalog.Runs.Count == 0 ? [] : folder.Names();
        var now = catalog.Runs.Count == 0 ? catalog : folder.ReadCatalog();
        return new ArchiveVerification(files, bytes,
        [
            .. found.Where(one => !LogIndex.IsPruned(now, one.Name))
                .Select(one => new DamagedFile($"{folder.Path}/{one.Name}", one.Problem, one.Node, [])),
            .. catalog.Bases.Intersect(now.Bases).Select(one => one.Backup).Except(names)
                .Select(backup => new DamagedFile(folder.ManifestPath(backup), BackupFolder.Missing, null, [backup])),
        ]);

        T? Try<T>(string what, Func<T> read)
            where T : class
        {
            try
            {
                return read();
            }
            catch (BackupException problem) when (problem.Detail is { } detail)
            {
                found.Add((what, detail, null));
                return null;
            }
        }
    }
}
