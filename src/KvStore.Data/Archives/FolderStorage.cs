using System.Buffers;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Archives;

/// <summary>
/// Keeps objects as files. A writer holds the folder's lock, so no other process can replace an object, and all have one version.
/// </summary>
internal sealed class FolderStorage(string root, IFileSystem files) : IArchiveStorage
{
    internal const string DraftEnding = ".tmp";
    private const string OnlyVersion = "locked";

    public string Location { get; } = Path.TrimEndingDirectorySeparator(Path.GetFullPath(root));

    public IFileSystem Files => files;

    public long? LengthOf(string name)
    {
        if (!files.Exists(PathOf(name))) return null;
        using var file = files.OpenRead(PathOf(name));
        return file.Length;
    }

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

    public void Put(string name, byte[] bytes)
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
            PutFile(name, PathOf(draft));
        }
        finally
        {
            Delete(draft);
        }
    }

    public string? PutIf(string name, byte[] bytes, string? version)
    {
        if (files.Exists(PathOf(name)) != (version is not null)) return null;
        Put(name, bytes);
        return OnlyVersion;
    }

    public void PutFile(string name, string path)
    {
        var target = PathOf(name);
        files.Rename(path, target);
        files.SyncDirectory(target[..target.LastIndexOf('/')]);
    }

    public IEnumerable<string> List(string folder) => files.DirectoryExists(PathOf(folder)) ? files.List(PathOf(folder)) : [];

    public void Delete(string name)
    {
        if (files.Exists(PathOf(name))) files.Delete(PathOf(name));
    }

    private string PathOf(string name) => name.Length == 0 ? Location : $"{Location}/{name}";
}
