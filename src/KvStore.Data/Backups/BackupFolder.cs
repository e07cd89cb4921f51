using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Backups;

/// <summary>
/// Reads a folder of backups (docs/internals/formats/backup.md). It changes nothing, so the folder may be read-only. Thread-safe.
/// </summary>
internal sealed class BackupFolder
{
    internal const string Marker = "KV-BACKUPS";
    internal const string S3Scheme = "s3://";
    private const string ManifestEnding = ".json";

    internal BackupFolder(string path, IFileSystem files) =>
        (Path, FileSystem) = (System.IO.Path.TrimEndingDirectorySeparator(System.IO.Path.GetFullPath(path)), files);

    public string Path { get; }

    internal IFileSystem FileSystem { get; }

    internal string ManifestsPath => $"{Path}/backups";

    internal string FilesPath => $"{Path}/files";

    /// <summary>
    /// Returns true if <c>kv backup</c> created this folder, even if it has no finished backup yet or has lost its empty marker
    /// file.
    /// </summary>
    public static bool IsAt(string path, IFileSystem? files = null)
    {
        if (path.Length == 0) return false;
        var folder = new BackupFolder(path, files ?? RealFileSystem.Instance);
        return folder.FileSystem.Exists($"{folder.Path}/{Marker}")
            || (folder.FileSystem.DirectoryExists(folder.FilesPath) && folder.FileSystem.DirectoryExists(folder.ManifestsPath));
    }

    /// <exception cref="BackupException">The path is not a folder of backups.</exception>
    public static BackupFolder Open(string path, IFileSystem? files = null) => IsAt(path, files)
        ? new BackupFolder(path, files ?? RealFileSystem.Instance)
        : throw new BackupException(
            $"{path} is not a folder of backups, or cannot be read. Nothing was changed. Give the folder that kv backup wrote.");

    /// <summary>The finished backups, the oldest first.</summary>
    public IReadOnlyList<string> Names() => FileSystem.DirectoryExists(ManifestsPath)
        ? [.. FileSystem.List(ManifestsPath).Where(file => file.EndsWith(ManifestEnding, StringComparison.Ordinal))
            .Select(file => file[..^ManifestEnding.Length]).Where(BackupName.IsValid).Order(StringComparer.Ordinal)]
        : [];

    /// <summary>Returns the name of an existing backup.</summary>
    /// <param name="name">Null for the newest.</param>
    /// <exception cref="BackupException">There is no such backup.</exception>
    public string Find(string? name)
    {
        var names = Names();
        if (names.Count == 0)
            throw new BackupException($"{Path} has no finished backup. Nothing was changed. Make one: kv backup {Path}");
        if (name is not null && !names.Contains(name))
            throw new BackupException(
                $"{Path} has no backup {name}. Nothing was changed. List its backups: kv backup {Path} --list");
        return name ?? names[^1];
    }

    /// <param name="name">Null for the newest.</param>
    /// <exception cref="BackupException">
    /// There is no such backup, its manifest is damaged, or a newer release wrote it.
    /// </exception>
    public BackupManifest Read(string? name = null)
    {
        using var file = FileSystem.OpenRead(ManifestPath(Find(name)));
        return ManifestFile.Read(file);
    }

    /// <summary>
    /// Reads the manifest of one of <see cref="Names"/>, or describes its problem in a phrase without a final period.
    /// </summary>
    public bool TryRead(string name, [NotNullWhen(true)] out BackupManifest? manifest, [NotNullWhen(false)] out string? problem)
    {
        try
        {
            using var file = FileSystem.OpenRead(ManifestPath(name));
            (manifest, problem) = (ManifestFile.Read(file), null);
            return true;
        }
        catch (BackupException refused)
        {
            (manifest, problem) = (null, refused.Detail ?? refused.Message);
        }
        catch (StorageIOException refused)
        {
            (manifest, problem) = (null, Unreadable(refused));
        }
        return false;
    }

    /// <summary>
    /// Opens a copy in place, for one thread. The caller must dispose it. Each block is verified when it is read, and damage then
    /// causes a <see cref="CorruptionException"/>.
    /// </summary>
    /// <exception cref="StorageException">A file is missing or damaged.</exception>
    public LsmStore OpenCopy(NodeCopy copy) =>
        CheckpointStore.Open(
            $"{Path}/node-{copy.Node.Short()}",
            new CopyFileSystem(FileSystem, copy.Files.ToDictionary(file => file.Name, PathOf)));

    /// <summary>Returns the path at which a file is stored.</summary>
    public string PathOf(BackupFile file) => $"{FilesPath}/{file.StoredAs}";

    public string ManifestPath(string name) => $"{ManifestsPath}/{name}{ManifestEnding}";

    internal static string Unreadable(StorageIOException problem) =>
        $"it cannot be read ({Marshal.GetPInvokeErrorMessage(problem.Errno)})";
}
