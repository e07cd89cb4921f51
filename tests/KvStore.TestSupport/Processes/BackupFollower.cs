using System.Text.Json;

namespace KvStore.TestSupport.Processes;

/// <summary>A process of <c>kv backup --follow</c>, which disposal kills. Its log is beside the first node's.</summary>
/// <param name="kv">The command line that runs kv.</param>
internal sealed class BackupFollower(NodeGroup cluster, string destination, params string[] kv) : IDisposable
{
    public ChildProcess Process { get; } = new(
        [.. kv, "backup", destination, "--follow", "--node", $"127.0.0.1:{cluster.HttpPort(1)}"],
        Path.Combine(cluster[1].Folder, "follower.log"));

    /// <summary>Returns the last restorable time of which the first node knows, or the minimum.</summary>
    public async Task<DateTimeOffset> RestorableThrough() => (await cluster.Api(1).Get("status")).GetProperty("backups")
        .EnumerateArray().Select(backup => backup.GetProperty("restorable_through"))
        .Where(time => time.ValueKind == JsonValueKind.String).Select(time => time.GetDateTimeOffset()).FirstOrDefault();

    /// <summary>Waits until the time of this call is restorable.</summary>
    public Task CatchUp()
    {
        var now = DateTimeOffset.UtcNow;
        return Waiting.Until(
            async () => Process.HasExited
                ? throw new IOException($"kv backup has ended: {Process.Log}")
                : await RestorableThrough() >= now,
            "the backup has caught up");
    }

    public void Dispose()
    {
        Process.Signal(Posix.SigKill);
        Process.Dispose();
    }
}
