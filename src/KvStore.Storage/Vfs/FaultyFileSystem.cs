namespace KvStore.Storage.Vfs;

/// <summary>
/// A file system wrapper that injects faults. It consults a plan before every call, and notifies an observer after every
/// successful call. Thread-safe if the inner file system, the plan and the observer are.
/// </summary>
internal sealed class FaultyFileSystem(IFileSystem inner) : IFileSystem
{
    private const int IOError = 5;
    private const int NoSpace = 28;
    private long _calls;

    /// <summary>Chooses the fault for a call. To slow a call down, sleep here.</summary>
    public Func<FileCall, Fault>? Plan { get; set; }

    /// <summary>Called after a call has succeeded.</summary>
    public Action<FileCall>? Done { get; set; }

    /// <summary>Calls so far.</summary>
    public long Calls => Interlocked.Read(ref _calls);

    /// <summary>
    /// If false, reads are neither counted nor disturbed. The engine can then use the kernel's page cache without blocking, which
    /// it does only with a file of the real file system.
    /// </summary>
    public bool WrapsReads { get; init; } = true;

    public IWritableFile Create(string path) =>
        new WritableFile(this, Call(FileOperation.Create, path, () => inner.Create(path)));

    public IWritableFile OpenWrite(string path) =>
        new WritableFile(this, Call(FileOperation.OpenWrite, path, () => inner.OpenWrite(path)));

    public IRandomAccessFile OpenRead(string path)
    {
        IRandomAccessFile file = Call(FileOperation.OpenRead, path, () => inner.OpenRead(path));
        return WrapsReads ? new ReadableFile(this, file) : file;
    }

    public bool Exists(string path) => inner.Exists(path);

    public bool DirectoryExists(string path) => inner.DirectoryExists(path);

    public void CreateDirectory(string path) => Call(FileOperation.CreateDirectory, path, () => inner.CreateDirectory(path));

    public IReadOnlyList<string> List(string directory) => Call(FileOperation.List, directory, () => inner.List(directory));

    public void Delete(string path) => Call(FileOperation.Delete, path, () => inner.Delete(path));

    public void Rename(string from, string to) => Call(FileOperation.Rename, to, () => inner.Rename(from, to));

    public void Link(string existing, string to) => Call(FileOperation.Link, to, () => inner.Link(existing, to));

    public void SyncDirectory(string directory) =>
        Call(FileOperation.SyncDirectory, directory, () => inner.SyncDirectory(directory));

    public IDisposable Lock(string path) => Call(FileOperation.Lock, path, () => inner.Lock(path));

    public IDisposable LockShared(string path) => Call(FileOperation.Lock, path, () => inner.LockShared(path));

    public long FreeBytes(string directory) => Call(FileOperation.FreeBytes, directory, () => inner.FreeBytes(directory));

    private static StorageIOException Error(FileOperation operation, string path, int errno)
    {
        string name = operation switch
        {
            FileOperation.Write => "pwrite",
            FileOperation.Read => "pread",
            FileOperation.Sync => "fdatasync",
            FileOperation.SetLength => "ftruncate",
            FileOperation.Allocate => "posix_fallocate",
            FileOperation.Length => "lseek",
            _ => operation.ToString(),
        };
        return errno == NoSpace
            ? new DiskFullException(name, path, errno, "No space left on device")
            : new StorageIOException(name, path, errno, "Input/output error");
    }

    private Fault Begin(FileOperation operation, string path, out FileCall call)
    {
        call = new FileCall(Interlocked.Increment(ref _calls), operation, path);
        Fault fault = Plan?.Invoke(call) ?? Fault.None;
        return fault switch
        {
            Fault.IOError => throw Error(operation, path, IOError),
            Fault.NoSpace => throw Error(operation, path, NoSpace),
            _ => fault,
        };
    }

    private T Call<T>(FileOperation operation, string path, Func<T> call)
    {
        Begin(operation, path, out FileCall made);
        T result = call();
        Done?.Invoke(made);
        return result;
    }

    private void Call(FileOperation operation, string path, Action call) => Call(operation, path, () =>
    {
        call();
        return 0;
    });

    private sealed class WritableFile(FaultyFileSystem owner, IWritableFile file) : IWritableFile
    {
        public string Path => file.Path;

        public long Position => file.Position;

        public void Append(ReadOnlySpan<byte> bytes)
        {
            long start = file.Position;
            if (owner.Begin(FileOperation.Write, Path, out FileCall call) == Fault.ShortWrite)
                FailHalfway(start, bytes);
            file.Append(bytes);
            owner.Done?.Invoke(call);
        }

        public void WriteAt(long offset, ReadOnlySpan<byte> bytes)
        {
            if (owner.Begin(FileOperation.Write, Path, out FileCall call) == Fault.ShortWrite)
                FailHalfway(offset, bytes);
            file.WriteAt(offset, bytes);
            owner.Done?.Invoke(call);
        }

        public void Sync() => owner.Call(FileOperation.Sync, Path, file.Sync);

        public void SetLength(long length) => owner.Call(FileOperation.SetLength, Path, () => file.SetLength(length));

        public void Allocate(long length) => owner.Call(FileOperation.Allocate, Path, () => file.Allocate(length));

        public void Dispose() => file.Dispose();

        private void FailHalfway(long offset, ReadOnlySpan<byte> bytes)
        {
            file.WriteAt(offset, bytes[..(bytes.Length / 2)]);
            throw Error(FileOperation.Write, Path, NoSpace);
        }
    }

    private sealed class ReadableFile(FaultyFileSystem owner, IRandomAccessFile file) : IRandomAccessFile
    {
        public string Path => file.Path;

        public long Length => owner.Call(FileOperation.Length, Path, () => file.Length);

        public int Read(long offset, Span<byte> destination)
        {
            Fault fault = owner.Begin(FileOperation.Read, Path, out FileCall call);
            int read = file.Read(offset, destination);
            if (fault == Fault.BitFlip && read > 0)
                destination[read / 2] ^= 0x10;
            owner.Done?.Invoke(call);
            return read;
        }

        public void AdviseSequential(bool sequential) => file.AdviseSequential(sequential);

        public void Dispose() => file.Dispose();
    }
}
