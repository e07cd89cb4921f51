using System.Runtime.InteropServices;
using KvStore.Storage;

namespace KvStore.Backups.Full;

/// <summary>
/// Keeps a backup from being pruned while it is read. It is a shared lock on the backup's manifest, so it needs no write access
/// to the folder, and the operating system releases it when the process dies.
/// </summary>
internal sealed class BackupLease : IDisposable
{
    private readonly IDisposable? _lock;

    private BackupLease(string name, IDisposable? held, string? problem)
    {
        Name = name;
        _lock = held;
        Problem = problem;
    }

    public string Name { get; }

    /// <summary>Why the manifest could not be locked, so that the backup is not protected; null if it is locked.</summary>
    public string? Problem { get; }

    /// <param name="folder">It is not changed.</param>
    /// <param name="name">Null for the newest backup.</param>
    /// <exception cref="BackupException">There is no such backup, or it is being pruned.</exception>
    public static BackupLease Take(BackupFolder folder, string? name)
    {
        // The newest backup is pruned only after a newer one is finished, so each repetition finds another name.
        for (string? pruned = null; ;)
        {
            var found = folder.Find(name);
            if (found == pruned) throw Pruned(folder, found);
            if (TryTake(folder, found) is { } lease) return lease;
            pruned = found;
        }
    }

    public void Dispose() => _lock?.Dispose();

    /// <summary>Null if the backup was pruned, or is being pruned.</summary>
    internal static BackupLease? TryTake(BackupFolder folder, string name)
    {
        // Object storage has no locks. A restore downloads all that it needs before it changes anything.
        if (!folder.IsLocal) return new BackupLease(name, held: null, problem: null);
        var path = folder.ManifestPath(name);
        BackupLease lease;
        try
        {
            lease = new BackupLease(name, folder.FileSystem.LockShared(path), problem: null);
        }
        catch (StoreLockedException)
        {
            return null;
        }
        catch (StorageIOException refused)
        {
            // A file system without locks must not prevent a restore.
            lease = new BackupLease(name, held: null, Marshal.GetPInvokeErrorMessage(refused.Errno));
        }
        // The manifest may have been deleted between opening and locking it.
        if (folder.FileSystem.Exists(path)) return lease;
        lease.Dispose();
        return null;
    }

    private static BackupException Pruned(BackupFolder folder, string name) =>
        new($"Backup {name} is being removed by kv backup --keep. Nothing was changed. "
            + $"Choose another one: kv backup {folder.Path} --list");
}
