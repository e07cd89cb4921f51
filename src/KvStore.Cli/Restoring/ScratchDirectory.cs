using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Cli.Restoring;

/// <summary>
/// A private directory that is deleted when a restore ends. It is locked meanwhile, so the next restore can tell and delete that
/// of a killed one.
/// </summary>
internal sealed class ScratchDirectory : IDisposable
{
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
