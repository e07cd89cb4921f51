using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using KvStore.Transfer.Keys;

namespace KvStore.Transfer.Loading;

/// <summary>
/// The directory in which an unfinished export or import saves its progress. It is private to its owner and locked by one process
/// at a time.
/// </summary>
internal sealed class WorkFolder : IDisposable
{
    private const string Progress = "progress", NextProgress = "progress.next", Lock = "lock";

    private static readonly RealFileSystem Files = RealFileSystem.Instance;
    private static readonly TimeSpan SaveEvery = TimeSpan.FromMilliseconds(500);
    private static readonly JsonSerializerOptions Strict = new()
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    private readonly string _path;
    private readonly IDisposable _lock;
    private readonly Stopwatch _sinceSaved = Stopwatch.StartNew();

    /// <param name="path">The directory, which is created if missing.</param>
    /// <param name="advice">The advice to print if the directory cannot be used.</param>
    public WorkFolder(string path, string advice)
    {
        _path = path;
        try
        {
            Files.CreateDirectory(path);
            if (!FileKinds.IsOwnFolder(path))
                throw new TransferException(
                    TransferFailure.Refused, $"{path} is a link, or belongs to another user; nothing was done. {advice}");
            _lock = Files.Lock(PathOf(Lock));
        }
        catch (StoreLockedException)
        {
            throw new TransferException(
                TransferFailure.Refused, "another kv is doing the same work; nothing was done. Wait until it has ended.");
        }
        catch (StorageIOException problem)
        {
            throw new TransferException(TransferFailure.Refused, $"{problem.Message.TrimEnd('.')}; nothing was done. {advice}");
        }
    }

    public bool HasProgress => File.Exists(PathOf(Progress));

    public bool IsDue => _sinceSaved.Elapsed >= SaveEvery;

    /// <summary>Returns a short hash of the parameters that must be unchanged for a run to resume.</summary>
    public static string Fingerprint(object job) =>
        Convert.ToHexStringLower(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(job)), 0, 16);

    /// <summary>
    /// Opens the directory for an import's progress. It is not next to the input, which may be a pipe or on a read-only disk.
    /// </summary>
    public static WorkFolder OfImport(object job) =>
        new(PathOfImport(job), "Set XDG_STATE_HOME to a folder for the import's progress.");

    public static string PathOfImport(object job) => DefaultPath("imports", job);

    /// <summary>Returns the directory for a job, in the user's folder for its kind.</summary>
    public static string DefaultPath(string kind, object job)
    {
        var state = Environment.GetEnvironmentVariable("XDG_STATE_HOME") is { Length: > 0 } named
            ? named
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".local", "state");
        return Path.GetFullPath(Path.Combine(state, "kvstore", kind, Fingerprint(job)));
    }

    /// <summary>Whether another process has the directory open.</summary>
    public static bool IsInUse(string path)
    {
        if (!File.Exists(Path.Combine(path, Lock))) return false;
        try
        {
            Files.Lock(Path.Combine(path, Lock)).Dispose();
            return false;
        }
        catch (StoreLockedException)
        {
            return true;
        }
    }

    public string PathOf(string name) => Path.Combine(_path, name);

    /// <summary>Returns the saved progress, or null to start from the beginning.</summary>
    /// <param name="unfinished">The handling of an unfinished earlier run.</param>
    /// <param name="run">A description of that run, for error messages.</param>
    public T? Load<T>(ResumeMode unfinished, string run)
        where T : class
    {
        if (!HasProgress || unfinished == ResumeMode.Restart) return null;
        if (unfinished == ResumeMode.Refuse)
            throw new TransferException(
                TransferFailure.Refused,
                $"{run} is not finished; nothing was done. Add --resume to continue it, or --restart to start again.");
        try
        {
            return JsonSerializer.Deserialize<T>(File.ReadAllBytes(PathOf(Progress)), Strict);
        }
        catch (JsonException)
        {
            throw new TransferException(
                TransferFailure.Refused, $"{PathOf(Progress)} is damaged; nothing was done. Use --restart to start again.");
        }
    }

    /// <summary>Saves the progress atomically. A crash leaves either this version or the previous one.</summary>
    public void Save<T>(T progress)
    {
        File.Delete(PathOf(NextProgress));
        using (var file = Files.Create(PathOf(NextProgress)))
        {
            file.Append(JsonSerializer.SerializeToUtf8Bytes(progress));
            file.Sync();
        }
        Files.Rename(PathOf(NextProgress), PathOf(Progress));
        Files.SyncDirectory(_path);
        _sinceSaved.Restart();
    }

    /// <summary>Returns a record that is stored in this folder.</summary>
    public ProgressRecord<T> Record<T>(T start)
    {
        return new ProgressRecord<T>(start, Store, (_, _, sinceSaved) => sinceSaved >= SaveEvery);

        Task Store(T progress)
        {
            Save(progress);
            return Task.CompletedTask;
        }
    }

    public void Finish() => File.Delete(PathOf(Progress));

    /// <summary>Releases the lock, and deletes the directory if it contains nothing to resume.</summary>
    public void Dispose()
    {
        using (_lock)
        {
            if (!Directory.Exists(_path) || Files.List(_path) is not [Lock]) return;
            File.Delete(PathOf(Lock));
        }
        // On Windows, the lock may keep its name until it is closed.
        Directory.Delete(_path);
    }
}

/// <summary>The handling of an earlier run that was interrupted.</summary>
internal enum ResumeMode
{
    Refuse,
    Resume,
    Restart,
}
