using KvStore.Storage.Vfs;

namespace KvStore.Backups.Restore;

/// <summary>
/// One store's scratch directory, in which the tables of a local backup appear without being copied. Deleting such a table only
/// hides it. Not thread-safe while the store is written.
/// </summary>
internal sealed class ScratchFileSystem(IFileSystem scratch) : IFileSystem
{
    private readonly Dictionary<string, (IFileSystem Files, string Path)> _borrowed = [];

    public void Borrow(string name, IFileSystem files, string path) => _borrowed[name] = (files, path);

    public IRandomAccessFile OpenRead(string path) => Resolve(path).Files.OpenRead(Resolve(path).Path);

    public bool Exists(string path) => Resolve(path).Files.Exists(Resolve(path).Path);

    public IReadOnlyList<string> List(string directory) => [.. scratch.List(directory), .. _borrowed.Keys];

    public void Delete(string path)
    {
        if (!_borrowed.Remove(Path.GetFileName(path))) scratch.Delete(path);
    }

    public void SyncDirectory(string directory)
    {
        // No run reads the scratch directory of another.
    }

    public IWritableFile Create(string path) => scratch.Create(path);

    public IWritableFile OpenWrite(string path) => scratch.OpenWrite(path);

    public bool DirectoryExists(string path) => scratch.DirectoryExists(path);

    public void CreateDirectory(string path) => scratch.CreateDirectory(path);

    public void Rename(string from, string to) => scratch.Rename(from, to);

    public void Link(string existing, string to) => scratch.Link(existing, to);

    public IDisposable Lock(string path) => scratch.Lock(path);

    public long FreeBytes(string directory) => scratch.FreeBytes(directory);

    private (IFileSystem Files, string Path) Resolve(string path) =>
        _borrowed.GetValueOrDefault(Path.GetFileName(path), (scratch, path));
}
