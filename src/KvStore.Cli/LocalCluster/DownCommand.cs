using System.CommandLine;
using KvStore.Cli.Output;

namespace KvStore.Cli.LocalCluster;

/// <summary>kv down: stops the nodes that kv up started, and leaves their data.</summary>
internal static class DownCommand
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    public static Command Create()
    {
        var data = DataOption.Create();
        var json = new Option<bool>("--json") { Description = "print the result as a JSON object" };
        var command = new Command("down", "Stop the local cluster of this folder. Its data is kept.") { data, json };
        command.SetAction(parsed =>
        {
            var directory = ClusterDirectory.At(parsed.GetValue(data));
            var cluster = directory.Load()
                ?? throw new CliException(ExitCode.NothingThere,
                    $"there is no cluster in {directory.Path}; nothing was stopped. {ClusterDirectory.HowToSelect}");
            StopAll(directory, cluster, parsed.GetValue(json));
            return ExitCode.Done;
        });
        return command;
    }

    public static void StopAll(ClusterDirectory directory, ClusterLayout cluster, bool json = false)
    {
        var running = cluster.Nodes.Where(NodeProcess.IsRunning).ToList();
        foreach (var node in running) NodeProcess.AskToStop(node);
        foreach (var node in running)
            if (!NodeProcess.Stop(node, Timeout) && !NodeProcess.IsRunning(node))
                Console.Error.WriteLine($"kv: node {node.Index} did not stop in {Timeout.TotalSeconds} s and was killed.");
        // The layout must keep the process id of a node that still runs, for example as another user.
        if (running.Find(NodeProcess.IsRunning) is { } left)
            throw new CliException(
                ExitCode.Unknown,
                $"node {left.Index} (process {left.Pid}) could not be stopped; other nodes may have stopped. "
                + "Run the command again as the user who started the cluster.");
        directory.Save(cluster.Stopped());
        if (json) Json.Write(new { schema = 1, stopped = running.Count });
        else Console.WriteLine(running.Count == 0 ? "no node was running" : $"{running.Count} nodes stopped");
    }
}
