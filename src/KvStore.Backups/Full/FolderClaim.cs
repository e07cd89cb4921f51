using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Backups.Full;

/// <summary>
/// A writer's hold on a folder. The lock moves with the folder, but the writer uses paths. An empty file with the writer's id
/// therefore shows whether the path still leads to its folder. Thread-safe.
/// </summary>
internal sealed class FolderClaim : IDisposable
{
    private const string Prefix = "writer-";

    private readonly string _path;
    private readonly string _name;
    private readonly IFileSystem _files;
    private readonly IDisposable _lock;

    /// <summary>Creates the folder if necessary, and takes its lock.</summary>
    /// <exception cref="BackupException">The folder contains other files, or is locked.</exception>
    public FolderClaim(string path, string id, IFileSystem files)
    {
        _path = path;
        _name = Prefix + id;
        _files = files;
        _lock = ArchiveClaim.Lock(path, files);
    }

    /// <summary>Replaces the file of any earlier writer, which then stops if it still runs.</summary>
    public void Sign()
    {
        foreach (var name in _files.List(_path).Where(one => one.StartsWith(Prefix, StringComparison.Ordinal)))
            _files.Delete($"{_path}/{name}");
        _files.Create($"{_path}/{_name}").Dispose();
    }

    /// <summary>Returns whether a path leads to the claimed folder, or to a copy that was made since the claim.</summary>
    public bool IsAt(string path) => _files.Exists($"{path}/{_name}");

    /// <exception cref="DestinationLostException">The path leads to another folder, or to none.</exception>
    public void Require()
    {
        if (IsAt(_path) && _files.Exists($"{_path}/{BackupFolder.Marker}")) return;
        throw new DestinationLostException($"{_path} was deleted, moved, replaced or unmounted while the backup was running.");
    }

    public void Dispose()
    {
        try
        {
            if (IsAt(_path)) _files.Delete($"{_path}/{_name}");
        }
        catch (StorageException)
        {
            // The next writer deletes it.
        }
        _lock.Dispose();
    }
}
