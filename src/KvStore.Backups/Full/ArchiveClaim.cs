using KvStore.Backups.Continuous;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Backups.Full;

/// <summary>Checks that a destination can hold backups, and marks it as theirs.</summary>
internal static class ArchiveClaim
{
    /// <summary>Creates a folder if necessary, and takes its lock.</summary>
    public static IDisposable Lock(string path, IFileSystem files)
    {
        if (files.Exists(path))
            throw new BackupException($"{path} is a file. Nothing was changed. Give a new or an empty folder.");
        if (files.DirectoryExists(path) && files.List(path).Any(name => !StorePaths.IsOfTheSystem(name))
            && !BackupFolder.IsAt(path, files))
            throw Foreign(path);
        CreateDurably(path, files);
        try
        {
            return files.Lock($"{path}/{BackupFolder.Marker}");
        }
        catch (StoreLockedException)
        {
            throw Busy(path);
        }
    }

    /// <summary>Object storage has no locks, so it must reject a write whose condition fails.</summary>
    public static void Mark(IArchiveStorage storage)
    {
        if (!BackupFolder.IsIn(storage) && storage.List("").Any()) throw Foreign(storage.Location);
        byte[] line = [(byte)'\n'];
        storage.Put(BackupFolder.Marker, line);
        if (storage.PutIf(BackupFolder.Marker, line, version: null) is not null
            || storage.PutIf(BackupFolder.Marker, line, $"\"{new string('0', 32)}\"") is not null)
            throw new BackupException(
                $"{storage.Location} ignores conditional writes, so two backups could damage each other. No backup was made. "
                + "Use a folder, or storage that supports If-Match and If-None-Match.");
    }

    public static void CreateDurably(string path, IFileSystem files)
    {
        if (files.DirectoryExists(path) || Path.GetDirectoryName(path) is not { } parent) return;
        CreateDurably(parent, files);
        files.CreateDirectory(path);
        files.SyncDirectory(parent);
    }

    public static BackupException Busy(string path) =>
        new($"Another kv backup is writing to {path}. Nothing was changed. Wait until it has ended.");

    private static BackupException Foreign(string path) =>
        new($"{path} contains files that are not backups. Nothing was changed. Give a new or an empty folder.");
}
