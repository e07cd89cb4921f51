using KvStore.Core.Identity;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Backups;

/// <summary>
/// Adds a backup to a folder, and removes old ones. It holds the folder's lock until it is disposed. Files of different nodes may
/// be received on different threads.
/// <para>Invariants, after any crash: (1) a file has its final name only when all its bytes are durable; (2) a manifest exists
/// only when all its files do; (3) a file is deleted only when no manifest refers to it, and no unreadable manifest might; (4) a
/// leased backup is not removed.</para>
/// </summary>
internal sealed class BackupWriter : IDisposable
{
    private readonly IDisposable _lock;
    private readonly IFileSystem _files;
    private readonly Dictionary<(NodeId, CheckpointFile), string> _checksums = [];

    private BackupWriter(BackupFolder folder, IDisposable held) => (Folder, _files, _lock) = (folder, folder.FileSystem, held);

    public BackupFolder Folder { get; }

    private string PartialPath => $"{Folder.Path}/partial";

    /// <summary>Opens the folder, and creates it if necessary.</summary>
    /// <exception cref="BackupException">The folder contains other files or another cluster's backups, or is locked.</exception>
    public static BackupWriter Open(string path, ClusterId cluster, IFileSystem? files = null)
    {
        var folder = new BackupFolder(path, files ?? RealFileSystem.Instance);
        var writer = new BackupWriter(folder, Lock(folder.Path, folder.FileSystem));
        try
        {
            writer.Prepare(cluster);
            return writer;
        }
        catch
        {
            writer.Dispose();
            throw;
        }
    }

    public string NextName(DateTimeOffset now) => BackupName.After(Folder.Names() is [.., var newest] ? newest : null, now);

    /// <summary>
    /// Returns the checksum of a node's table from an earlier backup, or null if it must be requested from the node.
    /// </summary>
    public string? KnownChecksum(NodeId node, CheckpointFile file) => _checksums.GetValueOrDefault((node, file));

    /// <param name="file">The file to look for.</param>
    /// <param name="byLengthAlone">Whether to trust a file of the right length without reading it.</param>
    public bool Has(BackupFile file, bool byLengthAlone) => BackupVerification.ProblemOf(Folder, file, byLengthAlone) is null;

    /// <summary>Starts receiving a file, or resumes where an earlier run stopped.</summary>
    /// <exception cref="BackupException">The file's name or checksum is not valid for a checkpoint.</exception>
    public IncomingFile Receive(BackupFile file) => Checksum.IsValid(file.Sha256) && CheckpointStore.IsFileName(file.Name)
        ? new IncomingFile(Folder, file, $"{PartialPath}/{file.StoredAs}")
        : throw new BackupException(
            "A node has named a file that this release does not know. No backup was made. Use the nodes' release.");

    /// <summary>Writes the manifest. The backup is complete and durable when this returns.</summary>
    public void Commit(BackupManifest manifest)
    {
        _files.SyncDirectory(Folder.FilesPath);
        var draft = $"{Folder.ManifestsPath}/next.tmp";
        if (_files.Exists(draft)) _files.Delete(draft);
        using (var file = _files.Create(draft))
        {
            file.Append(ManifestFile.Write(manifest));
            file.Sync();
        }
        _files.Rename(draft, Folder.ManifestPath(manifest.Name));
        _files.SyncDirectory(Folder.ManifestsPath);
    }

    /// <summary>
    /// Removes all but the newest backups, and the files that no backup needs. The newest backup without <c>Doubts</c> is always
    /// kept.
    /// </summary>
    public PruneResult Prune(int keep)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(keep, 1);
        List<string> removed = [], inUse = [], unreadable = [];
        var (needed, surplus) = (new HashSet<string>(), Surplus(keep).Select(backup => backup.Name).ToHashSet());
        foreach (var name in Folder.Names().Reverse())
        {
            if (!Folder.TryRead(name, out var manifest, out _)) unreadable.Add(name);
            else if (!surplus.Contains(name)) needed.UnionWith(manifest.Files.Select(file => file.StoredAs));
            else if (TryDeleteManifest(name)) removed.Insert(0, name);
            else
            {
                inUse.Insert(0, name);
                needed.UnionWith(manifest.Files.Select(file => file.StoredAs));
            }
        }
        var result = new PruneResult(removed, inUse, unreadable);
        _files.SyncDirectory(Folder.ManifestsPath);
        foreach (var name in _files.List(PartialPath).Where(BackupFile.IsStoredName)) _files.Delete($"{PartialPath}/{name}");
        if (unreadable.Count > 0) return result;
        foreach (var name in _files.List(Folder.FilesPath).Where(BackupFile.IsStoredName).Except(needed))
            _files.Delete($"{Folder.FilesPath}/{name}");
        return result;
    }

    /// <summary>Enumerates the backups that <see cref="Prune"/> would remove, newest first.</summary>
    public IEnumerable<(string Name, BackupManifest Manifest)> Surplus(int keep)
    {
        var (names, hasSure) = (Folder.Names().Reverse().ToList(), false);
        if (names.Count <= keep) yield break;
        foreach (var name in names)
        {
            if (!Folder.TryRead(name, out var manifest, out _)) continue;
            if (keep-- > 0 || (!hasSure && manifest.Doubts.Count == 0)) hasSure |= manifest.Doubts.Count == 0;
            else yield return (name, manifest);
        }
    }

    public void Dispose() => _lock.Dispose();

    /// <summary>False if a reader holds a <see cref="BackupLease"/> on the backup.</summary>
    private bool TryDeleteManifest(string name)
    {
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

    private static IDisposable Lock(string path, IFileSystem files)
    {
        if (files.Exists(path))
            throw new BackupException($"{path} is a file. Nothing was changed. Give a new or an empty folder.");
        if (files.DirectoryExists(path) && files.List(path).Any(name => name != "lost+found") && !BackupFolder.IsAt(path, files))
            throw new BackupException(
                $"{path} contains files that are not backups. Nothing was changed. Give a new or an empty folder.");
        CreateDurably(path, files);
        try
        {
            return files.Lock($"{path}/{BackupFolder.Marker}");
        }
        catch (StoreLockedException)
        {
            throw new BackupException($"Another kv backup is writing to {path}. Nothing was changed. Wait until it has ended.");
        }
    }

    private static void CreateDurably(string path, IFileSystem files)
    {
        if (files.DirectoryExists(path) || Path.GetDirectoryName(path) is not { } parent) return;
        CreateDurably(parent, files);
        files.CreateDirectory(path);
        files.SyncDirectory(parent);
    }

    private void Prepare(ClusterId cluster)
    {
        foreach (var name in Folder.Names())
        {
            if (!Folder.TryRead(name, out var manifest, out _)) continue;
            // Otherwise the backups of a new, empty cluster would displace those of the cluster that was lost.
            if (manifest.Ring.Cluster != cluster)
                throw new BackupException(
                    $"{Folder.Path} holds backups of cluster {manifest.Ring.Cluster}, and this is cluster {cluster}. "
                    + "Nothing was changed. Give each cluster its own folder.");
            foreach (var copy in manifest.Copies)
            {
                foreach (var file in copy.Files.Where(file => CheckpointStore.IsTable(file.Name)))
                    _checksums[(copy.Node, new CheckpointFile(file.Name, file.Bytes, file.WrittenAt))] = file.Sha256;
            }
        }
        // The marker must be durable first, because a non-empty folder without it is rejected.
        _files.SyncDirectory(Folder.Path);
        foreach (var path in new[] { Folder.ManifestsPath, Folder.FilesPath, PartialPath }) CreateDurably(path, _files);
    }
}

/// <summary>What <see cref="BackupWriter.Prune"/> did, by backup name.</summary>
/// <param name="Removed">The backups that were deleted, oldest first.</param>
/// <param name="InUse">The backups that were due for removal but stay, because a <see cref="BackupLease"/> holds them.</param>
/// <param name="Unreadable">The backups whose manifest cannot be read. They stay, and no data file is deleted.</param>
internal sealed record PruneResult(IReadOnlyList<string> Removed, IReadOnlyList<string> InUse, IReadOnlyList<string> Unreadable);
