using KvStore.Simulator.Worlds;
using KvStore.Storage.Vfs;

namespace KvStore.Simulator.Machines;

/// <summary>
/// Adds every write of a machine to the trace. Bytes that do not follow from the seed then change the trace at once, and not only
/// in the rare run where they move a flush.
/// </summary>
internal sealed class TracedFileSystem(IFileSystem files, World world, int machine) : IFileSystem
{
    public IWritableFile Create(string path) => new TracedFile(files.Create(path), world, machine);

    public IWritableFile OpenWrite(string path) => new TracedFile(files.OpenWrite(path), world, machine);

    public IRandomAccessFile OpenRead(string path) => files.OpenRead(path);

    public bool Exists(string path) => files.Exists(path);

    public bool DirectoryExists(string path) => files.DirectoryExists(path);

    public void CreateDirectory(string path) => files.CreateDirectory(path);

    public IReadOnlyList<string> List(string directory) => files.List(directory);

    public void Delete(string path) => files.Delete(path);

    public void Rename(string from, string to) => files.Rename(from, to);

    public void Link(string existing, string to) => files.Link(existing, to);

    public void SyncDirectory(string directory) => files.SyncDirectory(directory);

    public IDisposable Lock(string path) => files.Lock(path);

    public IDisposable LockShared(string path) => files.LockShared(path);

    public long FreeBytes(string directory) => files.FreeBytes(directory);

    private sealed class TracedFile(IWritableFile file, World world, int machine) : IWritableFile
    {
        public string Path => file.Path;

        public long Position => file.Position;

        public void Append(ReadOnlySpan<byte> bytes)
        {
            using var unmetered = Unmetered.Begin();
            world.TraceWrite(machine, Path, bytes);
            file.Append(bytes);
        }

        public void WriteAt(long offset, ReadOnlySpan<byte> bytes)
        {
            using var unmetered = Unmetered.Begin();
            world.TraceWrite(machine, Path, bytes);
            file.WriteAt(offset, bytes);
        }

        public void Sync()
        {
            using var unmetered = Unmetered.Begin();
            file.Sync();
        }

        public void SetLength(long length)
        {
            using var unmetered = Unmetered.Begin();
            file.SetLength(length);
        }

        public void Allocate(long length)
        {
            using var unmetered = Unmetered.Begin();
            file.Allocate(length);
        }

        public void Dispose() => file.Dispose();
    }
}
