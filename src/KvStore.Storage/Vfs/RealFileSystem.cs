namespace KvStore.Storage.Vfs;

/// <summary>
/// The operating system's file system. Files are readable only by their owner, except on Windows, where they inherit the
/// permissions of their directory. Stateless, so one instance serves every store.
/// </summary>
internal sealed class RealFileSystem : IFileSystem
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>Uses nothing that only Linux has.</summary>
    internal static readonly RealFileSystem Portable = new(OperatingSystem.IsWindows() ? new WindowsFiles() : new UnixFiles());

    public static readonly RealFileSystem Instance =
        OperatingSystem.IsLinux() && Environment.GetEnvironmentVariable("KV_PORTABLE") != "1" ? new(new LinuxFiles()) : Portable;

    private RealFileSystem(INativeFiles native) => Native = native;

    internal INativeFiles Native { get; }

    public IWritableFile Create(string path) => Native.Create(path);

    public IWritableFile OpenWrite(string path) => Native.OpenWrite(path);

    public IRandomAccessFile OpenRead(string path) => Native.OpenRead(path);

    public bool Exists(string path) => File.Exists(path);

    public bool DirectoryExists(string path) => Directory.Exists(path);

    public void CreateDirectory(string path) => FileErrors.Wrapped(
        "mkdir", path,
        () => OperatingSystem.IsWindows() ? Directory.CreateDirectory(path) : Directory.CreateDirectory(path, OwnerOnly));

    public IReadOnlyList<string> List(string directory) => FileErrors.Wrapped(
        "list", directory, () => Directory.GetFileSystemEntries(directory).Select(entry => Path.GetFileName(entry)).ToList());

    public void Delete(string path) => Native.Delete(path);

    public void Rename(string from, string to) => Native.Rename(from, to);

    public void Link(string existing, string to) => Native.Link(existing, to);

    public void SyncDirectory(string directory) => Native.SyncDirectory(directory);

    public IDisposable Lock(string path) => Native.Lock(path, isShared: false);

    public IDisposable LockShared(string path) => Native.Lock(path, isShared: true);

    public long FreeBytes(string directory) => Native.FreeBytes(directory);
}
