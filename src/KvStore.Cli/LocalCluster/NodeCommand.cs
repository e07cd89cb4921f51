using System.CommandLine;
using System.Diagnostics;
using KvStore.Transport.Processes;

namespace KvStore.Cli.LocalCluster;

/// <summary>kv node: runs one node in the foreground, logging to the terminal.</summary>
internal static class NodeCommand
{
    public const string Name = "node";

    /// <summary>A timeout that exceeds a node's longest shutdown.</summary>
    public static readonly TimeSpan StopsWithin = TimeSpan.FromMinutes(1);

    public static Command Create()
    {
        var config = new Option<FileInfo>("--config")
        {
            Description = "the settings file (default: none, all settings come from the environment)",
        };
        config.AcceptExistingOnly();
        var set = new Option<string[]>("--set")
        {
            Description = "PATH=VALUE: a setting. It overrides the file and the environment",
        };
        var init = new Option<bool>("--init")
        {
            Description = "accept an empty data directory. Use only at a new cluster's first start",
        };
        var command = new Command(Name, "Run one node in the foreground.") { config, set, init };
        command.SetAction(async (parsed, cancelled) =>
        {
            string[] file = parsed.GetValue(config) is { } given ? ["--config", given.FullName] : [];
            string[] flag = parsed.GetValue(init) ? ["--init"] : [];
            var settings = (parsed.GetValue(set) ?? []).SelectMany(setting => (string[])["--set", setting]);
            using var process = Process.Start(DotnetProgram.StartInfo([ServerProgram.Path, .. file, .. settings, .. flag]))!;
            // The node shares the terminal and receives Ctrl-C directly, but SIGTERM must be forwarded. Windows has no SIGTERM.
            await using var handOn = cancelled.Register(() =>
            {
                if (!OperatingSystem.IsWindows()) UnixSignals.Send(process.Id, UnixSignals.Terminate);
            });
            using var others = new SignalForwarder(process.Id);
            await process.WaitForExitAsync(CancellationToken.None);
            return process.ExitCode;
        });
        return command;
    }
}
