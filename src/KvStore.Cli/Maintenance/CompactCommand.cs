using System.CommandLine;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Http.Contracts.Maintenance;

namespace KvStore.Cli.Maintenance;

/// <summary>kv compact: starts a full compaction on each node, and waits until all have ended.</summary>
internal static class CompactCommand
{
    private const string Path = "/v1/compaction", Done = "done";
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);

    public static Command Create() => HttpVerb.CreateForEachNode(
        "compact", "Rewrite each node's tables now, to free the space of deleted and overwritten data.", async context =>
        {
            try
            {
                return Report(context, await Run(context));
            }
            catch (OperationCanceledException)
            {
                throw new CliException(
                    ExitCode.Unknown,
                    "stopped waiting. Compactions that have started continue on their nodes, and no data is affected. "
                    + $"{Installation.Kv} stats shows the sizes.");
            }
        });

    private static async Task<List<NodeCompaction>> Run(VerbContext context)
    {
        var started = await context.Cluster.AskAll<CompactionResponse>(HttpMethod.Post, Path, context.Cancelled);
        var nodes = started.Select(start => new NodeCompaction(start.Node, start.Answer, start.Answer)).ToList();
        using var progress = new ProgressLine();
        while (nodes.FindAll(node => node.IsRunning) is { Count: > 0 } running)
        {
            if (progress.IsDue) progress.Show(ProgressOf(running));
            await Task.Delay(PollEvery, context.Cancelled);
            var answers = await context.Cluster.AskAll<CompactionResponse>(HttpMethod.Get, Path, context.Cancelled);
            // A node that misses one poll is not asked again: after a restart, it would seem to have finished.
            nodes = nodes.ConvertAll(node => node.IsRunning
                ? node with { Last = answers.FirstOrDefault(answer => answer.Node.Id == node.Target.Id).Answer }
                : node);
        }
        return nodes;
    }

    private static string ProgressOf(List<NodeCompaction> running) =>
        $"{ByteSize.Text(running.Sum(node => node.Last!.RemainingBytes))} left to compact on "
        + ProgressLine.Count(running.Count, "node")
        + (running.Exists(node => node.Last!.DiskFull) ? ". A disk is full: free space if this stalls" : "");

    private static int Report(VerbContext context, List<NodeCompaction> nodes)
    {
        var isWhole = nodes.TrueForAll(node => node.State == Done);
        if (context.WantsJson)
        {
            var rows = nodes.Select(node =>
                new { node = node.Target.Name, state = node.State, bytes_before = node.Before, bytes_after = node.After });
            Json.Write(new { schema = 1, whole = isWhole, nodes = rows });
        }
        else
        {
            var table = new TextTable("node", "state", "before", "after");
            foreach (var node in nodes) table.Add(node.Target.Name, node.State, SizeOf(node.Before), SizeOf(node.After));
            table.Write(Console.Out);
        }
        HttpVerb.RemarkSilent(context, [.. nodes.Where(node => node.Last is null).Select(node => node.Target)]);
        if (!isWhole)
            HttpVerb.Remark(
                $"Not every node has finished; no data is affected. Check the others with {Installation.Kv} status, "
                + "then run this command again.");
        return isWhole ? ExitCode.Done : ExitCode.Failed;
    }

    private static string SizeOf(long? bytes) => bytes is { } known ? ByteSize.Text(known) : "";

    /// <summary>A node's first and latest report. A report is null if the node did not respond.</summary>
    private sealed record NodeCompaction(NodeTarget Target, CompactionResponse? First, CompactionResponse? Last)
    {
        public bool IsRunning => Last?.Running == true;

        public string State => Last is not { } last ? "no answer"
            : !last.Abandoned ? Done
            : last.Damage > 0 ? "damaged" : "no space";

        public long? Before => First?.TableBytes;

        public long? After => Last?.TableBytes;
    }
}
