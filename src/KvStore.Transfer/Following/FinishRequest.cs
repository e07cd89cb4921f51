using System.Text.Json;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Following;

/// <summary>What the user believes to be finishing.</summary>
/// <param name="Server">The server's address.</param>
/// <param name="Mapping">The fingerprint of the keys and their buckets; null if the command line names none.</param>
internal sealed record FinishSubject(string Server, string? Mapping);

/// <param name="Problem">The reason why the transfer is not finished, or null.</param>
/// <param name="Skipped">The number of keys that were left out.</param>
internal sealed record FinishResult(string? Problem, long Skipped = 0);

/// <summary>
/// The files in the work folder through which one kv asks the one that follows a server to finish. A request counts only while
/// its process holds a lock, so that a canceled switch does not end the transfer later.
/// </summary>
internal sealed class FinishRequest(string workFolder)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);

    private readonly string _folder = Path.Combine(workFolder, "finish");

    private string Request => Path.Combine(_folder, "request");

    private string Result => Path.Combine(_folder, "result");

    /// <summary>Returns the result, or null if no process follows, or if it ends without one.</summary>
    public async Task<FinishResult?> Ask(FinishSubject subject, CancellationToken cancelled)
    {
        if (!WorkFolder.IsInUse(workFolder)) return null;
        using var waiting = new WorkFolder(_folder, "Run the command as the user who runs --follow.");
        File.Delete(Result);
        Write(Request, subject);
        while (true)
        {
            // The result is written before the request is removed, so in this order an answered request is not made again.
            var isRunning = WorkFolder.IsInUse(workFolder);
            var isRemoved = !File.Exists(Request);
            if (File.Exists(Result)) return Read<FinishResult>(Result);
            if (!isRunning) return null;
            if (isRemoved) Write(Request, subject);
            await Task.Delay(LookEvery, cancelled);
        }
    }

    /// <summary>Returns whether a process is waiting for a result, and removes the request of one that has ended.</summary>
    public bool IsOpen()
    {
        if (!File.Exists(Request)) return false;
        if (WorkFolder.IsInUse(_folder)) return true;
        File.Delete(Request);
        return false;
    }

    /// <summary>Returns the subject of the open request, or null.</summary>
    public FinishSubject? Subject() => IsOpen() ? Read<FinishSubject>(Request) : null;

    /// <summary>Answers the open request, if there is one.</summary>
    public void Answer(FinishResult result)
    {
        if (!IsOpen()) return;
        Write(Result, result);
        File.Delete(Request);
    }

    private static T? Read<T>(string path) => JsonSerializer.Deserialize<T>(File.ReadAllBytes(path));

    private static void Write<T>(string path, T content)
    {
        File.WriteAllBytes($"{path}.next", JsonSerializer.SerializeToUtf8Bytes(content));
        File.Move($"{path}.next", path, overwrite: true);
    }
}
