using KvStore.Cli.Output;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Cli.Backups.Restore;

/// <summary>
/// A private directory that is deleted when a restore ends. It is locked meanwhile, so the next restore can tell and delete that
/// of a killed one.
/// </summary>
internal sealed class ScratchDirectory : IDisposable
{
    public const long MaxLogBytesInMemory = 32 << 20;

    private const string Prefix = "kv-restore-", LockName = "KV-SCRATCH";

    private readonly IDisposable _lock;

    /// <exception cref="CliException">The directory cannot be created.</exception>
    public ScratchDirectory(string parent)
    {
        try
        {
            Location = Path.GetFullPath(Path.Combine(parent, $"{Prefix}{Guid.NewGuid():N}"));
            RealFileSystem.Instance.CreateDirectory(Location);
            foreach (var other in Directory.GetDirectories(parent, $"{Prefix}*")) RemoveIfAbandoned(other);
            _lock = RealFileSystem.Instance.Lock($"{Location}/{LockName}");
        }
        catch (Exception problem) when (IsOfDisk(problem) || problem is ArgumentException)
        {
            throw new CliException(
                ExitCode.Failed,
                $"{problem.Message.TrimEnd('.')}. Nothing was changed. Give a writable directory with --scratch DIR.");
        }
    }

    public string Location { get; }

    /// <summary>Returns null if memory must do, as on a read-only root file system.</summary>
    /// <exception cref="CliException">The directory cannot be created, and the logs are too large.</exception>
    public static ScratchDirectory? OrMemory(string parent, long logBytes)
    {
        try
        {
            return new ScratchDirectory(parent);
        }
        catch (CliException)
        {
            if (logBytes <= MaxLogBytesInMemory) return null;
            throw TooLargeForMemory(parent, $"{ByteSize.Text(MaxLogBytesInMemory)} of logs");
        }
    }

    public static CliException TooLargeForMemory(string parent, string limit) => new(
        ExitCode.Failed,
        $"{parent} is not writable, and this backup exceeds the limit of a replay in memory, {limit}. Nothing was changed. "
        + "Give a writable directory with --scratch DIR.");

    public void Dispose()
    {
        _lock.Dispose();
        RemoveIfAbandoned(Location);
    }

    private static bool IsOfDisk(Exception problem) => problem is StorageException or IOException or UnauthorizedAccessException;

    private static void RemoveIfAbandoned(string directory)
    {
        try
        {
            if (!File.Exists($"{directory}/{LockName}")) return;
            RealFileSystem.Instance.Lock($"{directory}/{LockName}").Dispose();
            Directory.Delete(directory, recursive: true);
        }
        catch (Exception problem) when (IsOfDisk(problem))
        {
            // It is in use, or belongs to another user.
        }
    }
}
