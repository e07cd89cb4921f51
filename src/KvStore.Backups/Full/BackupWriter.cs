using System.Text;
using KvStore.Backups.Continuous;
using KvStore.Core.Identity;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Backups.Full;

/// <summary>
/// Adds backups to an archive, and removes old ones. It holds a folder's lock until it is disposed; in object storage, the
/// catalog fences it. Files of different nodes may be received, and the catalog committed, on different threads.
/// <para>Invariants, after any crash: (1) a file has its final name only when all its bytes are durable; (2) a manifest exists
/// only when all its files do; (3) a file is deleted only when no manifest refers to it, and no unreadable manifest might; (4) a
/// leased backup is not removed; (5) in object storage, no name that a pruner may still delete is used again.</para>
/// </summary>
internal sealed class BackupWriter : IDisposable
{
    private const int ClaimAttempts = 5;

    private readonly FolderClaim? _claim;
    private readonly IFileSystem _files;
    private readonly IArchiveStorage _objects;
    private readonly CatalogWriter _catalog;
    private readonly ClusterId _cluster;
    private readonly Dictionary<(NodeId, CheckpointFile), string> _checksums = [];
    private readonly Dictionary<(NodeId, string), long> _generations = [];
    private readonly Lazy<string> _partial;

    private BackupWriter(BackupFolder folder, ClusterId cluster, FolderClaim? held, string? id)
    {
        Folder = folder;
        _objects = folder.Objects;
        _cluster = cluster;
        _claim = held;
        _files = folder.IsLocal ? folder.FileSystem : RealFileSystem.Instance;
        _partial = new(() => folder.IsLocal ? $"{folder.Path}/partial" : Directory.CreateTempSubdirectory("kv-backup-").FullName);
        _catalog = new CatalogWriter(folder, id);
        RequireCluster(Catalog.Cluster ?? cluster);
        RememberNewestCopies();
    }

    public BackupFolder Folder { get; }

    public UploadedVersions Uploads { get; } = new();

    public Catalog Catalog => _catalog.Committed;

    /// <inheritdoc cref="CatalogWriter.Losses"/>
    public long CatalogLosses => _catalog.Losses;

    private IReadOnlyList<string> Names => Folder.IsLocal ? Folder.Manifests() : Catalog.Backups ?? Folder.Manifests();

    /// <summary>Opens the folder, and creates it if necessary. The id must be unique to this writer.</summary>
    /// <exception cref="BackupException">The folder contains other files or another cluster's backups, or is locked.</exception>
    public static BackupWriter Open(string path, ClusterId cluster, IFileSystem? files = null, string id = "only")
    {
        files ??= RealFileSystem.Instance;
        var held = new FolderClaim(new FolderStorage(path, files).Location, id, files);
        var folder = new BackupFolder(new FolderStorage(path, files) { Claim = held });
        try
        {
            var writer = new BackupWriter(folder, cluster, held, id: null);
            // The marker must be durable first, because a non-empty folder without it is rejected.
            files.SyncDirectory(folder.Path);
            held.Sign();
            writer.RequireFolders();
            return writer;
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    /// <summary>Takes over an archive in object storage. Its previous writer can commit nothing more.</summary>
    /// <param name="storage">The storage.</param>
    /// <param name="cluster">The cluster that is backed up.</param>
    /// <param name="id">Unique to this writer.</param>
    /// <param name="unlessFollowedSince">Refuses to replace a follower that has committed after this time.</param>
    /// <exception cref="BackupException">The storage has other contents, is in use, or ignores conditions.</exception>
    public static BackupWriter Open(
        IArchiveStorage storage, ClusterId cluster, string id, DateTimeOffset? unlessFollowedSince = null)
    {
        ArchiveClaim.Mark(storage);
        for (var attempt = 1; ; attempt++)
        {
            var writer = new BackupWriter(new BackupFolder(storage), cluster, held: null, id);
            if (writer.Catalog.FollowedAt > unlessFollowedSince) throw ArchiveClaim.Busy(storage.Location);
            try
            {
                writer.Commit(catalog => catalog with { Cluster = cluster, Backups = writer.Names });
                return writer;
            }
            catch (WriterReplacedException) when (attempt < ClaimAttempts)
            {
                // The previous writer has committed since the catalog was read.
            }
        }
    }

    public static BackupException UnknownFile() =>
        new("A node has named a file that this release does not know. No backup was made. Use the nodes' release.");

    public string NextName(DateTimeOffset now) => BackupName.After(
        Folder.Manifests().Concat(Names).Concat(Catalog.Bases.Select(one => one.Backup)).Max(StringComparer.Ordinal), now);

    /// <summary>Names a file as a finished backup does, or else in the current generation.</summary>
    public BackupFile Place(BackupFile file) =>
        file with { Generation = _generations.GetValueOrDefault((file.Node, file.Sha256), Catalog.Generation) };

    /// <summary>
    /// Returns the checksum of a node's table from an earlier backup, or null if it must be requested from the node.
    /// </summary>
    public string? KnownChecksum(NodeId node, CheckpointFile file) => _checksums.GetValueOrDefault((node, file));

    /// <param name="file">The file to look for.</param>
    /// <param name="byLengthAlone">Whether to trust a file of the right length without reading it.</param>
    public bool Has(BackupFile file, bool byLengthAlone)
    {
        // An archived file does not count even while it is retrieved, because that copy expires.
        if (Folder.ProblemOf(file.ObjectName, file.Bytes, sha256: null) is not null) return false;
        return byLengthAlone || Folder.IsIntact(file);
    }

    /// <summary>Starts receiving a file, or resumes where an earlier run stopped.</summary>
    /// <exception cref="BackupException">The file's name is not valid for a checkpoint.</exception>
    public IncomingFile Receive(Checkpoint checkpoint, CheckpointFile file)
    {
        if (!CheckpointStore.IsFileName(file.Name)) throw UnknownFile();
        var identity = $"{checkpoint.DataSet} {file.Name} {file.Bytes} {file.WrittenAt.UtcTicks}";
        var name = $"{checkpoint.Node}-{Checksum.Of(Encoding.UTF8.GetBytes(identity))}";
        return new IncomingFile(_objects, Uploads, _files, $"{_partial.Value}/{name}");
    }

    /// <summary>Stores a file that was created in memory instead of by a node.</summary>
    public BackupFile Store(BackupFile file, byte[] bytes)
    {
        var placed = Place(file);
        Upload(placed.ObjectName, bytes);
        return placed;
    }

    /// <summary>Stores an object that a manifest or the index of the logs will list.</summary>
    public void Upload(string name, byte[] bytes) => Uploads.Add(name, _objects.Put(name, bytes));

    /// <summary>Writes the manifest. The backup is complete and durable when this returns.</summary>
    public void Commit(BackupManifest manifest)
    {
        // A killed run may have renamed a file without syncing the folder.
        if (Folder.IsLocal) _files.SyncDirectory(Folder.FilesPath);
        var name = BackupFolder.ManifestName(manifest.Name);
        var bytes = ManifestFile.Write(manifest);
        if (bytes.Length > BackupFolder.MaxDocumentBytes)
            throw new BackupException(
                $"The nodes have so many files that the manifest would exceed {BackupFolder.MaxDocumentBytes >> 20} MiB. "
                + "No backup was made. Compact the nodes' data, and try again.");
        if (_objects.PutIf(name, bytes, version: null) is null
            && Folder.ProblemOf(name, bytes.Length, Checksum.Of(bytes)) is not null)
            throw ArchiveClaim.Busy(Folder.Path);
        if (!Folder.IsLocal) Commit(catalog => catalog with { Backups = [.. Names, manifest.Name] });
        RequireCluster(manifest.Ring.Cluster);
        Remember(manifest.Copies);
    }

    /// <inheritdoc cref="CatalogWriter.Commit"/>
    public Catalog Commit(Func<Catalog, Catalog> change) => _catalog.Commit(change);

    /// <summary>Records the name and place of a continuous backup. The nodes have no logs for a new name, so runs end.</summary>
    public void BeginFollowing(string reader)
    {
        Commit(catalog => catalog.Close(_ => catalog.Reader != reader) with
        {
            Cluster = _cluster,
            Reader = reader,
            Place = Folder.Path,
        });
        RequireFolders();
    }

    /// <summary>Checks that a folder is still in its place, and creates the inner folders that it lacks.</summary>
    /// <exception cref="DestinationLostException">It is not.</exception>
    public void RequireFolders()
    {
        if (_claim is null) return;
        _claim.Require();
        foreach (var inner in new[] { Folder.ManifestsPath, Folder.FilesPath, _partial.Value })
            ArchiveClaim.CreateDurably(inner, _files);
        if (Catalog.Reader is not null) ArchiveClaim.CreateDurably($"{Folder.Path}/{LogIndex.Folder}", _files);
    }

    /// <inheritdoc cref="FolderClaim.IsAt"/>
    public bool IsAt(string path) => _claim?.IsAt(path) == true;

    /// <summary>Removes the <see cref="Surplus"/>, and the files and chunks that nothing needs.</summary>
    public PruneResult Prune(int keep, DateTimeOffset? cutoff = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(keep, 1);
        var surplus = Surplus(keep, cutoff).Select(backup => backup.Name).ToHashSet();
        if (HorizonAt(cutoff) is { } horizon) Commit(catalog => catalog.Since(horizon));
        List<string> removed = [], inUse = [], unreadable = [];
        HashSet<string> needed = [];
        var stored = Folder.Manifests();
        foreach (var name in Names.Intersect(stored))
        {
            if (!Folder.TryRead(name, out var manifest, out _)) unreadable.Add(name);
            else if (surplus.Contains(name) && (!Folder.IsLocal || TryDeleteManifest(name))) removed.Add(name);
            else
            {
                needed.UnionWith(manifest.Files.Select(file => file.StoredAs));
                if (surplus.Contains(name)) inUse.Add(name);
            }
        }
        _checksums.Clear();
        _generations.Clear();
        if (Folder.IsLocal) _files.SyncDirectory(Folder.ManifestsPath);
        else Retire(stored, [.. Names.Intersect(stored).Except(removed)]);
        RememberNewestCopies();
        Sweep(unreadable.Count > 0 ? null : needed);
        return new PruneResult(removed, inUse, unreadable);
    }

    /// <summary>
    /// Enumerates the backups that are due for removal, newest first. The newest one without <c>Doubts</c> is never among them,
    /// nor a base that the logs need.
    /// </summary>
    /// <param name="keep">The number of newest backups that stay.</param>
    /// <param name="cutoff">If given, all backups from this time on stay too, and only the logs that such times need.</param>
    /// <param name="hasSure">Whether to assume a newer backup without doubts.</param>
    public IEnumerable<(string Name, BackupManifest Manifest)> Surplus(
        int keep, DateTimeOffset? cutoff = null, bool hasSure = false)
    {
        var names = Names.Reverse().ToList();
        if (names.Count <= keep) yield break;
        var remaining = HorizonAt(cutoff) is { } horizon ? Catalog.Since(horizon) : Catalog;
        var bases = remaining.Bases.Select(one => one.Backup).ToHashSet();
        foreach (var name in names)
        {
            if (!Folder.TryRead(name, out var manifest, out _)) continue;
            // Opening reads only the newest manifests, and another cluster's backup must never be removed.
            RequireCluster(manifest.Ring.Cluster);
            var isSure = manifest.Doubts.Count == 0;
            // The clock that set BegunAt may have been slow. A bulk import has the cut of an earlier backup.
            var isRecent = manifest.Time >= cutoff || manifest.BegunAt >= cutoff;
            if (keep-- > 0 || isRecent || bases.Contains(name) || (isSure && !hasSure)) hasSure |= isSure;
            else yield return (name, manifest);
        }
    }

    public void Dispose()
    {
        _claim?.Dispose();
        if (!Folder.IsLocal && _partial.IsValueCreated && Directory.Exists(_partial.Value))
            Directory.Delete(_partial.Value, recursive: true);
    }

    private Moment? HorizonAt(DateTimeOffset? cutoff) => cutoff is { } time ? Catalog.HorizonAt(time) : null;

    /// <summary>Commits the removal in object storage. A successor uses only later names for manifests and files.</summary>
    private void Retire(IReadOnlyList<string> stored, List<string> remaining)
    {
        Commit(catalog => catalog with { Backups = remaining, Generation = catalog.Generation + 1 });
        foreach (var name in stored.Except(remaining).Where(one => string.CompareOrdinal(one, remaining.LastOrDefault()) < 0))
            _objects.Delete(BackupFolder.ManifestName(name));
    }

    /// <param name="needed">The files to keep, or null for all.</param>
    private void Sweep(HashSet<string>? needed)
    {
        var catalog = Catalog;
        Delete(LogIndex.Folder, name => LogIndex.IsPruned(catalog, $"{LogIndex.Folder}/{name}"));
        Delete(BackupFolder.FilesFolder, name => IsDraft(name)
            || (needed?.Contains(name) == false && BackupFile.GenerationOf(name) is { } generation
                && (Folder.IsLocal || generation < catalog.Generation)));
        if (Folder.IsLocal) Delete(BackupFolder.ManifestsFolder, IsDraft);
        if (!_partial.IsValueCreated || !_files.DirectoryExists(_partial.Value)) return;
        foreach (var name in _files.List(_partial.Value).Where(one => BackupFile.GenerationOf(one) is not null))
            _files.Delete($"{_partial.Value}/{name}");

        static bool IsDraft(string name) => name.EndsWith(FolderStorage.DraftEnding, StringComparison.Ordinal);
    }

    private void Delete(string folder, Func<string, bool> which)
    {
        foreach (var name in _objects.List(folder).Where(which).ToList()) _objects.Delete($"{folder}/{name}");
    }

    /// <summary>False if a reader holds a <see cref="BackupLease"/> on the backup.</summary>
    private bool TryDeleteManifest(string name)
    {
        _claim?.Require();
        try
        {
            using var exclusive = _files.Lock(Folder.ManifestPath(name));
            _files.Delete(Folder.ManifestPath(name));
            return true;
        }
        catch (StoreLockedException)
        {
            return false;
        }
    }

    /// <summary>A node never regains a table, so its older copies have nothing that the next backup could reuse.</summary>
    private void RememberNewestCopies()
    {
        HashSet<NodeId>? wanted = null;
        foreach (var name in Names.Reverse())
        {
            if (!Folder.TryRead(name, out var manifest, out _)) continue;
            RequireCluster(manifest.Ring.Cluster);
            wanted ??= [.. manifest.Ring.Members.Select(member => member.Id)];
            Remember(manifest.Copies.Where(copy => wanted.Contains(copy.Node)));
            wanted.IntersectWith(manifest.Away.Select(member => member.Id));
            if (wanted.Count == 0) return;
        }
    }

    private void Remember(IEnumerable<NodeCopy> copies)
    {
        foreach (var file in copies.SelectMany(copy => copy.Files))
        {
            _generations[(file.Node, file.Sha256)] = file.Generation;
            if (CheckpointStore.IsTable(file.Name))
                _checksums[(file.Node, new CheckpointFile(file.Name, file.Bytes, file.WrittenAt))] = file.Sha256;
        }
    }

    /// <summary>Otherwise the backups of a new, empty cluster would displace those of the cluster that was lost.</summary>
    private void RequireCluster(ClusterId found)
    {
        if (found != _cluster)
            throw new BackupException(
                $"{Folder.Path} holds backups of cluster {found}, and this is cluster {_cluster}. "
                + "Nothing was changed. Give each cluster its own folder.");
    }
}

/// <summary>What <see cref="BackupWriter.Prune"/> did, by backup name.</summary>
/// <param name="Removed">The backups that were deleted, oldest first.</param>
/// <param name="InUse">The backups that were due for removal but stay, because a <see cref="BackupLease"/> holds them.</param>
/// <param name="Unreadable">The backups whose manifest cannot be read. They stay, and no data file is deleted.</param>
internal sealed record PruneResult(IReadOnlyList<string> Removed, IReadOnlyList<string> InUse, IReadOnlyList<string> Unreadable);
