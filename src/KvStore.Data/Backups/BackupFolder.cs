using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using KvStore.Data.Archives;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Backups;

/// <summary>
/// Reads the backups in a folder or in object storage (docs/internals/formats/backup.md). It changes nothing, so they may be
/// read-only. Thread-safe.
/// </summary>
internal sealed class BackupFolder(IArchiveStorage objects)
{
    internal const string Marker = "KV-BACKUPS";
    internal const string S3Scheme = "s3://";
    internal const string ManifestsFolder = "backups";
    internal const string FilesFolder = "files";
    internal const string Missing = "it is missing";

    /// <summary>The limit for an object that is read into memory.</summary>
    internal const int MaxObjectBytes = 1 << 30;

    private const string WrongChecksum = "its checksum is wrong";
    private const string ManifestEnding = ".json";

    internal BackupFolder(string path, IFileSystem files)
        : this(new FolderStorage(path, files))
    {
    }

    public IArchiveStorage Objects => objects;

    public string Path => objects.Location;

    /// <summary>Whether the files can be locked and opened in place, through <see cref="FileSystem"/>.</summary>
    public bool IsLocal => objects is FolderStorage;

    internal IFileSystem FileSystem => ((FolderStorage)objects).Files;

    internal string ManifestsPath => $"{Path}/{ManifestsFolder}";

    internal string FilesPath => $"{Path}/{FilesFolder}";

    public static bool IsInS3(string destination) => destination.StartsWith(S3Scheme, StringComparison.OrdinalIgnoreCase);

    /// <summary>A URL of other storage must not become a local folder of that name.</summary>
    public static bool IsDestination(string? text) =>
        !string.IsNullOrWhiteSpace(text) && (IsInS3(text) || !text.Contains("://", StringComparison.Ordinal));

    public static bool IsIn(IArchiveStorage storage) => (storage.LengthOf(Marker) ?? storage.LengthOf(Catalog.Name)) is not null;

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

    /// <exception cref="BackupException">There is no archive.</exception>
    public static BackupFolder Open(IArchiveStorage storage) => IsIn(storage)
        ? new BackupFolder(storage)
        : throw new BackupException($"{storage.Location} has no backups. Nothing was changed. Give the URL that kv backup used.");

    /// <summary>The finished backups, the oldest first.</summary>
    public IReadOnlyList<string> Names() => IsLocal ? Manifests() : ReadCatalogOrEmpty(out _).Backups ?? Manifests();

    /// <summary>Returns an empty catalog in place of a damaged one, which must not hide the backups.</summary>
    public Catalog ReadCatalogOrEmpty(out BackupException? damage)
    {
        damage = null;
        try
        {
            return ReadCatalog();
        }
        catch (BackupException refused) when (refused.Detail is not null)
        {
            damage = refused;
            return Catalog.Empty;
        }
    }

    /// <exception cref="BackupException">The catalog is damaged, or a newer release wrote it.</exception>
    public Catalog ReadCatalog() => ReadCatalog(out _);

    public Catalog ReadCatalog(out string? version) => ReadAll(Catalog.Name, out version) is { } bytes
        ? ManifestFile.ReadCatalog($"{Path}/{Catalog.Name}", bytes)
        : Catalog.Empty;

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
    public BackupManifest Read(string? name = null) => ReadManifest(Find(name));

    /// <summary>
    /// Reads the manifest of one of <see cref="Names"/>, or describes its problem in a phrase without a final period.
    /// </summary>
    public bool TryRead(string name, [NotNullWhen(true)] out BackupManifest? manifest, [NotNullWhen(false)] out string? problem)
    {
        try
        {
            (manifest, problem) = (ReadManifest(name), null);
            return true;
        }
        catch (BackupException refused) when (refused is not ArchiveUnavailableException)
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

    public string ManifestPath(string name) => $"{Path}/{ManifestName(name)}";

    /// <summary>Copies a file to a new local one.</summary>
    /// <exception cref="BackupException">It is missing or damaged.</exception>
    public void Download(BackupFile file, IFileSystem to, string path)
    {
        using var target = to.Create(path);
        if (Check(file.ObjectName, file.Sha256, target) is { } problem) throw Damaged(file.ObjectName, problem);
    }

    /// <exception cref="BackupException">The object is missing or damaged.</exception>
    public byte[] ReadVerified(string name, string sha256)
    {
        var bytes = ReadAll(name, out _) ?? throw Damaged(name, Missing);
        return Checksum.Of(bytes) == sha256 ? bytes : throw Damaged(name, WrongChecksum);
    }

    /// <summary>Describes an object's problem, or returns null if it is intact. Without a checksum, it is not read.</summary>
    public string? ProblemOf(string name, long bytes, string? sha256)
    {
        try
        {
            if (objects.LengthOf(name) is not { } length) return Missing;
            if (length != bytes) return $"it has {length} bytes instead of {bytes}";
            return sha256 is null ? null : Check(name, sha256, copy: null);
        }
        catch (StorageIOException problem)
        {
            return Unreadable(problem);
        }
    }

    internal static string ManifestName(string name) => $"{ManifestsFolder}/{name}{ManifestEnding}";

    internal static string Unreadable(StorageIOException problem) =>
        $"it cannot be read ({Marshal.GetPInvokeErrorMessage(problem.Errno)})";

    /// <summary>The names of the stored manifests, the oldest first. In object storage, some may be uncommitted.</summary>
    internal IReadOnlyList<string> Manifests() =>
    [
        .. objects.List(ManifestsFolder).Where(file => file.EndsWith(ManifestEnding, StringComparison.Ordinal))
            .Select(file => file[..^ManifestEnding.Length]).Where(BackupName.IsValid).Order(StringComparer.Ordinal),
    ];

    internal BackupException Damaged(string name, string why) =>
        new($"{Path}/{name} is damaged: {why}. Nothing was changed. Use another backup or time.") { Detail = why };

    private BackupManifest ReadManifest(string name) =>
        ManifestFile.Read(ManifestPath(name), ReadAll(ManifestName(name), out _) ?? throw Damaged(ManifestName(name), Missing));

    private byte[]? ReadAll(string name, out string? version)
    {
        using var all = new MemoryStream();
        version = objects.Get(name, part =>
        {
            if (all.Length + part.Length > MaxObjectBytes) throw Damaged(name, "it is too large");
            all.Write(part);
        });
        return version is null ? null : all.ToArray();
    }

    private string? Check(string name, string sha256, IWritableFile? copy)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var version = objects.Get(name, part =>
        {
            hash.AppendData(part);
            copy?.Append(part);
        });
        return version is null ? Missing : Convert.ToHexStringLower(hash.GetCurrentHash()) == sha256 ? null : WrongChecksum;
    }
}
