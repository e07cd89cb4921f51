using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using KvStore.Backups.Continuous;
using KvStore.Core.Identity;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Backups.Full;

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

    /// <summary>The limit for a chunk, which is read into memory.</summary>
    internal const int MaxObjectBytes = 1 << 30;

    /// <summary>The limit for a manifest, an index page or the catalog.</summary>
    internal const int MaxDocumentBytes = 128 << 20;

    /// <summary>Beyond this, an object's length is worth a request, to refuse it early or to allocate only once.</summary>
    private const int SmallObjectBytes = 8 << 20;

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

    public static bool IsIn(IArchiveStorage storage) => (storage.Find(Marker) ?? storage.Find(Catalog.Name)) is not null;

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

    /// <exception cref="BackupException">The catalog is damaged or lost, or a newer release wrote it.</exception>
    public Catalog ReadCatalog() => RequireCatalog(out _);

    /// <inheritdoc cref="ReadCatalog()"/>
    public Catalog RequireCatalog(out string? version)
    {
        var catalog = ReadCatalog(out version);

        // A follower commits its first catalog before it stores any chunk.
        var isLost = version is null && objects.List(LogIndex.Folder).Any();
        if (!isLost) return catalog;
        throw new BackupException(
            $"{Path}/{Catalog.Name} is missing, so the writes in {Path}/{LogIndex.Folder} cannot be restored. Nothing was "
            + "changed. Put the file back, or restore a backup without those writes with --backup NAME. To give them up and "
            + "take further backups here, remove that folder.")
        {
            Detail = Missing,
        };
    }

    /// <summary>Takes a lost catalog for an empty one, so that a running writer can store its own again.</summary>
    public Catalog ReadCatalog(out string? version) => ReadAll(Catalog.Name, MaxDocumentBytes, out version) is { } bytes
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
            manifest = ReadManifest(name);
            problem = null;
            return true;
        }
        catch (BackupException refused) when (refused is not ArchiveUnavailableException)
        {
            manifest = null;
            problem = refused.Detail ?? refused.Message;
        }
        catch (StorageIOException refused)
        {
            manifest = null;
            problem = Unreadable(refused);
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
        // A table's own checksums would also accept another node's table with the same number.
        using var target = to.Create(path);
        if (Check(file.ObjectName, file.Bytes, file.Sha256, target) is { } problem) throw Damaged(file.ObjectName, problem);
    }

    /// <exception cref="BackupException">The object is missing or damaged.</exception>
    public byte[] ReadVerified(string name, string sha256, long maxBytes = MaxDocumentBytes)
    {
        var bytes = ReadAll(name, maxBytes, out _) ?? throw Damaged(name, Missing);
        return Checksum.Of(bytes) == sha256 ? bytes : throw Damaged(name, WrongChecksum);
    }

    /// <summary>Describes an object's problem, or returns null if it is intact. Without a checksum, it is not read.</summary>
    public string? ProblemOf(string name, long bytes, string? sha256)
    {
        try
        {
            if (sha256 is not null) return Check(name, bytes, sha256, copy: null);
            return objects.Find(name) is { } found ? found.ProblemAs(bytes) : Missing;
        }
        catch (BackupException refused) when (refused.Detail is not null)
        {
            return refused.Detail;
        }
        catch (StorageIOException problem)
        {
            return Unreadable(problem);
        }
    }

    /// <summary>Reads a whole file. A table that can be opened in place is verified by its own checksums.</summary>
    public bool IsIntact(BackupFile file)
    {
        try
        {
            return TableOf(file)?.MatchesItsChecksums() ?? ProblemOf(file.ObjectName, file.Bytes, file.Sha256) is null;
        }
        catch (StorageIOException)
        {
            return false;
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

    /// <summary>Lists the node and length of each stored file, including those that no manifest refers to.</summary>
    internal IEnumerable<(NodeId Node, long Bytes)> FileLengths()
    {
        const string prefix = $"{FilesFolder}/";
        var files = objects.Survey(skipped: new NameRange(After: $"{ManifestsFolder}/", Before: prefix))
            .SkipWhile(found => string.CompareOrdinal(found.Name, prefix) < 0)
            .TakeWhile(found => found.Name.StartsWith(prefix, StringComparison.Ordinal));
        foreach (var file in files)
            if (NodeId.TryParse(file.Name[prefix.Length..].Split('-')[0], out var node)) yield return (node, file.Bytes);
    }

    /// <summary>Returns null if the file is no table, or cannot be opened in place.</summary>
    internal CopiedTable? TableOf(BackupFile file) =>
        IsLocal && CheckpointStore.IsTable(file.Name) ? new CopiedTable(FileSystem, PathOf(file), file.Name) : null;

    internal BackupException Damaged(string name, string why) =>
        new($"{Path}/{name} is damaged: {why}. Nothing was changed. Use another backup or time.") { Detail = why };

    private BackupManifest ReadManifest(string name)
    {
        var bytes = ReadAll(ManifestName(name), MaxDocumentBytes, out _) ?? throw Damaged(ManifestName(name), Missing);
        return ManifestFile.Read(ManifestPath(name), bytes);
    }

    private byte[]? ReadAll(string name, long maxBytes, out string? version)
    {
        using var all = new MemoryStream();
        version = objects.Get(name, part =>
        {
            var length = all.Length + part.Length;
            var isLarge = length > Math.Max(SmallObjectBytes, all.Capacity);
            if (isLarge) length = Math.Max(length, objects.Find(name)?.Bytes ?? 0);
            if (length > maxBytes) throw Damaged(name, $"it is too large, with more than {maxBytes} bytes");
            if (isLarge) all.Capacity = (int)length;
            all.Write(part);
        });
        if (version is null) return null;
        return all.Length == all.Capacity ? all.GetBuffer() : all.ToArray();
    }

    private string? Check(string name, long bytes, string sha256, IWritableFile? copy)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var length = 0L;
        var version = objects.Get(name, part =>
        {
            length += part.Length;
            hash.AppendData(part);
            copy?.Append(part);
        });
        if (version is null) return Missing;
        if (StoredObject.ProblemOfLength(length, bytes) is { } problem) return problem;
        return Convert.ToHexStringLower(hash.GetCurrentHash()) == sha256 ? null : WrongChecksum;
    }
}
