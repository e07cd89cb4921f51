using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Rows;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Node.Disk;

/// <summary>
/// The checkpoints that a node takes before it gives up a log that a majority has outvoted. They may have the only copy of
/// acknowledged writes, so only an operator deletes them. Thread-safe.
/// </summary>
internal sealed class ForkCheckpoints
{
    private const int Most = 16;

    private readonly IFileSystem _files;
    private readonly string _dataDirectory;
    private readonly Lock _taking = new();
    private (string Path, (ulong, Ballot)?[] Logs)? _latest;
    private volatile bool _mayExist;

    public ForkCheckpoints(IFileSystem files, string dataDirectory)
    {
        _files = files;
        _dataDirectory = dataDirectory.TrimEnd('/');
        _mayExist = files.DirectoryExists(Folder);
    }

    public string Folder => $"{_dataDirectory}/forks";

    /// <summary>Whether there are any. It uses the file system only if there have been some.</summary>
    public bool Exist => _mayExist && _files.DirectoryExists(Folder);

    /// <summary>
    /// Returns the path of a checkpoint that has the log as it is stored now. A fork usually affects many logs, which share one.
    /// Blocks on the disk.
    /// </summary>
    /// <exception cref="StorageException">The checkpoint could not be written, or there are too many.</exception>
    public string Keep(LsmStore store, PartitionId partition, int partitions)
    {
        lock (_taking)
        {
            if (_latest is var (latest, kept) && kept[partition.Value] is { } end && end.Equals(EndOf(store, partition))
                && _files.DirectoryExists(latest))
                return latest;
            var path = Enumerable.Range(1, Most).Select(number => $"{Folder}/{number}")
                .FirstOrDefault(candidate => !_files.DirectoryExists(candidate))
                ?? throw new StorageException($"{Folder} has {Most} checkpoints already. Move or delete some.");
            var logs = Enumerable.Range(0, partitions).Select(number => EndOf(store, new PartitionId(number))).ToArray();
            _mayExist = true;
            _files.CreateDirectory(Folder);
            _files.SyncDirectory(_dataDirectory);
            store.Checkpoint(path);
            _latest = (path, logs);
            return path;
        }
    }

    private static (ulong, Ballot)? EndOf(LsmStore store, PartitionId partition)
    {
        try
        {
            var state = new StoredLog(store, new LogKeys(partition)).ReadState();
            return state is null ? null : (state.History.Hash, state.Accepted);
        }
        catch (RowsUnavailableException)
        {
            return null;
        }
    }
}
