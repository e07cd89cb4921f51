using System.Text.Json;

namespace KvStore.Transfer.Following;

/// <param name="Sent">The number of states that the process has sent.</param>
/// <param name="Problem">The reason why the import is not finished, or null.</param>
internal sealed record FinishResult(long Sent, string? Problem);

/// <summary>Two files in the work folder, through which one kv asks the one that follows a server to finish.</summary>
internal sealed class FinishRequest(string folder)
{
    private string Request => Path.Combine(folder, "finish");

    private string Result => Path.Combine(folder, "finish-result");

    public bool IsOpen => File.Exists(Request);

    /// <summary>Removes what an earlier process has left.</summary>
    public void Clear()
    {
        File.Delete(Request);
        File.Delete(Result);
    }

    /// <summary>Makes the request, unless it is open or answered. Returns the result once there is one.</summary>
    public FinishResult? Ask()
    {
        // The result is written before the request is removed, so in this order an answered request is not made again.
        var isOpen = IsOpen;
        if (File.Exists(Result)) return JsonSerializer.Deserialize<FinishResult>(File.ReadAllBytes(Result));
        if (!isOpen) File.WriteAllBytes(Request, []);
        return null;
    }

    public void Answer(FinishResult result)
    {
        File.WriteAllBytes($"{Result}.next", JsonSerializer.SerializeToUtf8Bytes(result));
        File.Move($"{Result}.next", Result, overwrite: true);
        File.Delete(Request);
    }
}
