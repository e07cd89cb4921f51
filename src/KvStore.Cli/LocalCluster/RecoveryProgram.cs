using System.Diagnostics;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Membership;
using KvStore.Transport.Processes;

namespace KvStore.Cli.LocalCluster;

/// <summary>Runs the node's executable on the data of a stopped node, to see its ring or to recover it.</summary>
/// <param name="Place">The settings file or the data directory.</param>
/// <param name="Settings">The arguments that name it.</param>
internal sealed record RecoveryProgram(string Place, string[] Settings)
{
    public static RecoveryProgram OfSettings(string file) => new(file, ["--config", file]);

    /// <summary>Valid settings need a seed, although a recovery contacts no node.</summary>
    public static RecoveryProgram OfDirectory(string path) =>
        new(path, ["--set", $"kv-store.storage.directory={path}", "--set", "kv-store.cluster.seeds=[\"127.0.0.1:4053\"]"]);

    public RecoveryProgram Accepting(bool risk) => risk ? this with { Settings = [.. Settings, "--accept-risk"] } : this;

    /// <exception cref="CliException">The data could not be opened; the message says why, and nothing was changed.</exception>
    public async Task<RecoveryReport> Run(IEnumerable<string> lost, bool confirmed, CancellationToken cancelled)
    {
        string[] confirmation = confirmed ? ["--confirmed"] : [];
        string[] arguments =
        [
            ServerProgram.Path, .. Settings, "--recover", .. lost.SelectMany(id => (string[])["--lost", id]),
            .. confirmation,
        ];
        var start = DotnetProgram.StartInfo(arguments);
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync(cancelled);
        var errors = process.StandardError.ReadToEndAsync(cancelled);
        await process.WaitForExitAsync(cancelled);
        var lastJson = (await output).Split('\n').LastOrDefault(line => line.StartsWith('{'));
        return lastJson is not null
            ? ApiJson.Read<RecoveryReport>(lastJson)
            : throw new CliException(ExitCode.Failed, $"{Place}: {(await errors).Trim()}");
    }
}
