using KvStore.Storage.Vfs;

namespace KvStore.Backups.Full;

/// <summary>Presents the files of a copy as one read-only directory, under the engine's names for them.</summary>
internal sealed class CopyFileSystem(IFileSystem below, IReadOnlyDictionary<string, string> pathsByName) : IFileSystem
{
    public IRandomAccessFile OpenRead(string path) => below.OpenRead(pathsByName[Path.GetFileName(path)]);

    public bool Exists(string path) => pathsByName.TryGetValue(Path.GetFileName(path), out var stored) && below.Exists(stored);

    public bool DirectoryExists(string path) => true;

    public IReadOnlyList<string> List(string directory) => [.. pathsByName.Keys];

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
}
