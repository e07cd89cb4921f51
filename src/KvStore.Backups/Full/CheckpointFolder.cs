using KvStore.Storage.Vfs;

namespace KvStore.Backups.Full;

/// <summary>
/// The folder of a node's checkpoints. Only the operating system's file system has times, and can list or delete directories. On
/// any other, the checkpoints of this start are emptied instead. Owned by <see cref="NodeCheckpoints"/>, under its lock.
/// </summary>
internal sealed class CheckpointFolder(IFileSystem files, string dataDirectory)
{
    private readonly string _path =
        files is RealFileSystem ? Path.GetFullPath($"{dataDirectory}/checkpoints") : $"{dataDirectory.TrimEnd('/')}/checkpoints";

    private readonly List<string> _prepared = [];

    public IFileSystem Files { get; } = files;

    public string PathOf(string id) => $"{_path}/{id}";

    /// <summary>Returns the path for a new checkpoint.</summary>
    public string Prepare(string id)
    {
        Files.CreateDirectory(_path);
        if (Files is not RealFileSystem) _prepared.Add(id);
        return PathOf(id);
    }

    public CheckpointFile[] FilesOf(string id) =>
        [.. Files.List(PathOf(id)).Order(StringComparer.Ordinal).Select(name => Describe(name, $"{PathOf(id)}/{name}"))];

    public void DeleteAllBut(ICollection<string> kept)
    {
        foreach (var path in _prepared.Except(kept).Select(PathOf).Where(Files.DirectoryExists))
            foreach (var name in Files.List(path)) Files.Delete($"{path}/{name}");
        _prepared.RemoveAll(id => !kept.Contains(id));
        if (Files is not RealFileSystem || !Directory.Exists(_path)) return;
        foreach (var directory in new DirectoryInfo(_path).GetDirectories())
            if (IsId(directory.Name) && !kept.Contains(directory.Name)) directory.Delete(recursive: true);
        if (kept.Count == 0) Directory.Delete(_path);
    }

    private CheckpointFile Describe(string name, string path)
    {
        using var file = Files.OpenRead(path);
        var writtenAt = Files is RealFileSystem ? File.GetLastWriteTimeUtc(path) : DateTime.UnixEpoch;
        return new CheckpointFile(name, file.Length, writtenAt);
    }

    /// <summary>A directory with any other name was not created here, and is left alone.</summary>
    private static bool IsId(string name) =>
        name.Split('-') is [var start, var number] && uint.TryParse(start, out _) && long.TryParse(number, out _);
}
