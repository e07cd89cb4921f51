using System.Buffers;
using KvStore.Backups.Full;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Backups.Continuous;

/// <summary>
/// Keeps objects as files. A writer holds the folder's lock, so no other process can replace an object, and all have one version.
/// </summary>
internal sealed class FolderStorage(string root, IFileSystem files) : IArchiveStorage
{
    internal const string DraftEnding = ".tmp";
    private const string OnlyVersion = "locked";

    public string Location { get; } = Path.TrimEndingDirectorySeparator(Path.GetFullPath(root));

    public IFileSystem Files => files;

    /// <summary>A writer's claim. Without it, a change could reach another folder that has taken this one's path.</summary>
    public FolderClaim? Claim { get; init; }

    public StoredObject? Find(string name)
    {
        if (!files.Exists(PathOf(name))) return null;
        using var file = files.OpenRead(PathOf(name));
        DateTimeOffset? writtenAt = files is RealFileSystem ? File.GetLastWriteTimeUtc(PathOf(name)) : null;
        return new StoredObject(name, file.Length) { WrittenAt = writtenAt };
    }

    public IEnumerable<StoredObject> Survey(NameRange skipped) =>
        ((string[])[BackupFolder.ManifestsFolder, BackupFolder.FilesFolder, LogIndex.Folder])
        .SelectMany(folder => List(folder).Order(StringComparer.Ordinal).Select(name => $"{folder}/{name}"))
        .Where(name => !skipped.Contains(name)).Select(FindIfReadable).OfType<StoredObject>();

    public string? Get(string name, Action<ReadOnlySpan<byte>> receive)
    {
        if (!files.Exists(PathOf(name))) return null;
        using var file = files.OpenRead(PathOf(name));
        using var buffer = MemoryPool<byte>.Shared.Rent(256 << 10);
        file.AdviseSequential(true);
        long offset = 0;
        for (int read; (read = file.Read(offset, buffer.Memory.Span)) > 0; offset += read) receive(buffer.Memory.Span[..read]);
        return OnlyVersion;
    }

    public string? Put(string name, byte[] bytes)
    {
        var draft = name + DraftEnding;
        Delete(draft);
        try
        {
            using (var file = files.Create(PathOf(draft)))
            {
                file.Append(bytes);
                file.Sync();
            }
            return PutFile(name, PathOf(draft));
        }
        finally
        {
            Delete(draft);
        }
    }

    public string? PutIf(string name, byte[] bytes, string? version)
    {
        Claim?.Require();
        if (files.Exists(PathOf(name)) != (version is not null)) return null;
        Put(name, bytes);
        return OnlyVersion;
    }

    public string? PutFile(string name, string path)
    {
        Claim?.Require();
        var target = PathOf(name);
        files.Rename(path, target);
        files.SyncDirectory(target[..target.LastIndexOf('/')]);
        return null;
    }

    public IEnumerable<string> List(string folder) => files.DirectoryExists(PathOf(folder)) ? files.List(PathOf(folder)) : [];

    public void Delete(string name)
    {
        Claim?.Require();
        if (files.Exists(PathOf(name))) files.Delete(PathOf(name));
    }

    private StoredObject? FindIfReadable(string name)
    {
        try
        {
            return Find(name);
        }
        catch (StorageIOException)
        {
            // It cannot be opened, or was a draft that has been renamed meanwhile.
            return null;
        }
    }

    private string PathOf(string name) => name.Length == 0 ? Location : $"{Location}/{name}";
}
