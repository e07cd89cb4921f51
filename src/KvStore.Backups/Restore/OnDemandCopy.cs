using KvStore.Backups.Full;
using KvStore.Storage.Vfs;

namespace KvStore.Backups.Restore;

/// <summary>
/// Presents a copy in object storage as a read-only directory. A file is downloaded to a scratch directory when it is first read,
/// so a few records cost a few tables. Not thread-safe.
/// </summary>
internal sealed class OnDemandCopy(BackupFolder folder, NodeCopy copy, ReplayOptions scratch) : IFileSystem
{
    private readonly Dictionary<string, BackupFile> _files = copy.Files.ToDictionary(file => file.Name);

    public IRandomAccessFile OpenRead(string path)
    {
        var file = _files[Path.GetFileName(path)];
        return new DeferredFile(path, file.Bytes, new Lazy<IRandomAccessFile>(() => Download(file)));
    }

    public bool Exists(string path) => _files.ContainsKey(Path.GetFileName(path));

    public bool DirectoryExists(string path) => true;

    public IReadOnlyList<string> List(string directory) => [.. _files.Keys];

    public long FreeBytes(string directory) => 0;

    public IWritableFile Create(string path) => throw ReadOnly();

    public IWritableFile OpenWrite(string path) => throw ReadOnly();

    public void CreateDirectory(string path) => throw ReadOnly();

    public void Delete(string path) => throw ReadOnly();

    public void Rename(string from, string to) => throw ReadOnly();

    public void Link(string existing, string to) => throw ReadOnly();

    public void SyncDirectory(string directory) => throw ReadOnly();

    public IDisposable Lock(string path) => throw ReadOnly();

    private static NotSupportedException ReadOnly() => new("A copy in a backup is never changed.");

    private IRandomAccessFile Download(BackupFile file)
    {
        var path = $"{scratch.Directory}/{file.StoredAs}";
        if (!scratch.Scratch.Exists(path)) folder.Download(file, scratch.Scratch, path);
        return scratch.Scratch.OpenRead(path);
    }

    private sealed class DeferredFile(string path, long length, Lazy<IRandomAccessFile> local) : IRandomAccessFile
    {
        public string Path => path;

        public long Length => length;

        public int Read(long offset, Span<byte> destination) => local.Value.Read(offset, destination);

        public void AdviseSequential(bool sequential) => local.Value.AdviseSequential(sequential);

        public void Dispose()
        {
            if (local.IsValueCreated) local.Value.Dispose();
        }
    }
}
