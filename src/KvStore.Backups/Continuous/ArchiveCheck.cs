using KvStore.Backups.Full;

namespace KvStore.Backups.Continuous;

/// <summary>
/// Compares what the manifests and the index refer to with what the storage has. It remembers what it has seen, so a repeated
/// check of an unchanged archive costs only the listing. It changes nothing. Not thread-safe.
/// </summary>
/// <param name="folder">The archive.</param>
internal sealed class ArchiveCheck(BackupFolder folder)
{
    private readonly List<string> _judged = [];
    private Dictionary<string, Seen> _earlier = [];
    private Dictionary<string, Seen> _seen = [];
    private ArchiveDamage _last = ArchiveDamage.None;

    /// <summary>Whether to verify the checksum of a file that was rewritten. Otherwise its length must do.</summary>
    public bool ReadsRewritten { get; init; }

    /// <summary>The uploads that no check has seen yet.</summary>
    public UploadedVersions Uploads { get; init; } = new();

    /// <summary>A chunk that no page lists yet counts as rewritten if it is newer than this.</summary>
    public DateTimeOffset? OpenPageWrittenAt { get; set; }

    /// <summary>The number of objects in the last listing.</summary>
    public int Listed { get; private set; }

    /// <summary>Checks all backups, and the logs from a page on. Earlier pages keep the last result.</summary>
    /// <exception cref="ArchiveUnavailableException">The storage has failed.</exception>
    public ArchiveDamage Run(Catalog catalog, long firstPage)
    {
        _earlier = _seen;
        _seen = [];
        try
        {
            using var listing = new ObjectListing(folder.Objects, LogIndex.NamesBefore(firstPage - 1));
            var problems = new Dictionary<string, string>();
            var backups = CheckBackups(listing, catalog, problems);
            var unchanged = _last.Holes.Where(hole => catalog.FirstPage <= hole.Page && hole.Page < firstPage);
            _last = new ArchiveDamage(backups, problems, [.. unchanged, .. CheckLogs(listing, catalog, firstPage)]);
            Listed = listing.Count;
            Uploads.Forget(_judged);
            return _last;
        }
        catch
        {
            // Otherwise the next check could not tell which files were rewritten.
            _seen = _earlier;
            throw;
        }
        finally
        {
            _judged.Clear();
        }
    }

    private Dictionary<string, BackupManifest?> CheckBackups(
        ObjectListing listing, Catalog catalog, Dictionary<string, string> problems)
    {
        var backups = new Dictionary<string, BackupManifest?>();
        var stored = folder.IsLocal ? folder.Manifests() : catalog.Backups ?? folder.Manifests();

        // Oldest first, so that a shared file is compared with the first manifest that lists it.
        foreach (var name in stored.Union(catalog.Bases.Select(one => one.Backup)).Order(StringComparer.Ordinal))
        {
            var objectName = BackupFolder.ManifestName(name);
            var manifest = ReadDocument(listing, objectName, _last.Problems.ContainsKey(objectName), () => ReadManifest(name));
            _seen[objectName] = manifest;
            backups[name] = manifest.Content as BackupManifest;
            if (manifest.Problem is { } unreadable) problems[objectName] = unreadable;
            foreach (var file in backups[name]?.Files ?? [])
            {
                if (_seen.ContainsKey(file.ObjectName)) continue;
                var found = listing.Find(file.ObjectName, wasMissing: _last.Problems.ContainsKey(file.ObjectName));
                var seen = Judge(found, file.Bytes, file.Sha256, manifest.Object?.WrittenAt);
                _seen[file.ObjectName] = seen;
                if (seen.Problem is { } problem) problems[file.ObjectName] = problem;
            }
        }
        return backups;
    }

    private List<LogHole> CheckLogs(ObjectListing listing, Catalog catalog, long firstPage)
    {
        var known = _last.Holes.Select(hole => hole.Page).ToHashSet();
        var seals = catalog.Runs.ToDictionary(run => run.Id, Moment? (_) => null);
        var holes = new Dictionary<(long Run, long Page), LogHole>();
        var firstCurrentPage = catalog.FirstCurrentPage;
        for (var page = firstPage; page <= catalog.OpenPage; page++)
        {
            listing.ForgetBefore(LogIndex.NamesBefore(page - 1).Before);
            var pageName = page == catalog.OpenPage ? Catalog.Name : LogIndex.PageName(catalog, page);
            var index = page == catalog.OpenPage
                ? new Seen(Object: null, Problem: null, catalog.Chunks)
                : ReadDocument(listing, pageName, known.Contains(page), () => LogIndex.Read(folder, catalog, page));
            if (page >= firstCurrentPage) _seen[pageName] = index;
            if (index.Problem is { } unreadable)
            {
                foreach (var (run, seal) in seals) holes[(run, page)] = new LogHole(run, page, seal, pageName, unreadable);
            }
            foreach (var chunk in index.Content as IReadOnlyList<LogChunk> ?? [])
            {
                if (!seals.TryGetValue(chunk.Run, out var before) || LogIndex.IsPruned(catalog, chunk.Name)) continue;
                var found = listing.Find(chunk.Name, wasMissing: known.Contains(page));
                var seen = Judge(found, chunk.Bytes, chunk.Sha256, index.Object?.WrittenAt ?? OpenPageWrittenAt);
                if (page >= firstCurrentPage) _seen[chunk.Name] = seen;
                seals[chunk.Run] = chunk.Sealed ?? before;
                if (seen.Problem is not { } problem) continue;
                var hole = holes.GetValueOrDefault((chunk.Run, page)) ?? new(chunk.Run, page, before, chunk.Name, problem);
                holes[(chunk.Run, page)] = hole with { Through = chunk.Through };
            }
        }
        return [.. holes.Values];
    }

    /// <summary>Judges a file, given the time at which the manifest or page that lists it was written.</summary>
    private Seen Judge(StoredObject? found, long bytes, string sha256, DateTimeOffset? listedAt)
    {
        if (found is null) return new Seen(found, BackupFolder.Missing);
        if (found.ProblemAs(bytes) is { } problem) return new Seen(found, problem);
        if (Uploads.Has(found.Name)) _judged.Add(found.Name);
        var earlier = _earlier.GetValueOrDefault(found.Name);
        if (earlier?.Object == found) return earlier;
        var isRewritten = earlier is not null || found.WrittenAt > listedAt || Uploads.IsReplaced(found);
        return new Seen(found, isRewritten && ReadsRewritten ? folder.ProblemOf(found.Name, bytes, sha256) : null);
    }

    /// <summary>Reads a manifest or an index page, unless it is unchanged.</summary>
    private Seen ReadDocument(ObjectListing listing, string name, bool wasMissing, Func<object> read)
    {
        if (listing.Find(name, wasMissing) is not { } found) return new Seen(Object: null, BackupFolder.Missing);
        if (found.IsArchived) return new Seen(found, StoredObject.Archived);
        var earlier = _earlier.GetValueOrDefault(name);
        if (earlier?.Object == found) return earlier;
        try
        {
            return new Seen(found, Problem: null, read());
        }
        catch (BackupException damage) when (damage.Detail is not null)
        {
            return new Seen(found, damage.Detail);
        }
    }

    private BackupManifest ReadManifest(string name)
    {
        if (!folder.TryRead(name, out var manifest, out var problem))
            throw folder.Damaged(BackupFolder.ManifestName(name), problem);
        return manifest.Name == name
            ? manifest
            : throw folder.Damaged(BackupFolder.ManifestName(name), $"it is the manifest of backup {manifest.Name}");
    }

    private sealed record Seen(StoredObject? Object, string? Problem, object? Content = null);
}
