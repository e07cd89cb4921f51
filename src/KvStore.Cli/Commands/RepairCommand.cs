using System.CommandLine;
using System.Text.Json;
using KvStore.Cli.Backups;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;

namespace KvStore.Cli.Commands;

/// <summary>kv repair: starts anti-entropy and a scrub on each node, and can wait until all have verified their logs.</summary>
internal static class RepairCommand
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);
    private static readonly string[] Fields = ["pairs", "scrubbed_bytes", "healed", "damaged", "sound_logs", "unverified_logs"];

    public static Command Create()
    {
        var acceptRisk = new Option<bool>("--accept-risk")
        {
            Description = "Delete unreadable data even if no other node can replace it.",
        };
        var wait = new Option<bool>("--wait") { Description = "Wait for the result, also if the output is not a terminal." };
        return HttpVerb.Create("repair", "Check all data on each node, and repair it from the other copies.", async context =>
        {
            var path = "/v1/repair?scrub=true" + (context.Parsed.GetValue(acceptRisk) ? "&acceptRisk=true" : "");
            // A repair can take hours, and scripts written for earlier releases expect the command to return at once.
            if (!context.Parsed.GetValue(wait) && (Console.IsOutputRedirected || context.WantsJson))
                return await HttpVerb.ShowAll(context, HttpMethod.Post, path, "pairs");
            try
            {
                return Report(context, await Run(context, path));
            }
            catch (OperationCanceledException)
            {
                throw new CliException(
                    ExitCode.Unknown,
                    $"stopped waiting. Repairs that have started continue. {Installation.Kv} anti-entropy shows their progress.");
            }
        }, acceptRisk, wait);
    }

    private static async Task<List<(NodeTarget Node, JsonElement? Answer)>> Run(VerbContext context, string path)
    {
        List<(NodeTarget Node, JsonElement? Answer)> nodes =
            [.. await context.Cluster.AskAll(HttpMethod.Post, path, context.Cancelled)];
        using var progress = new ProgressLine();
        while (nodes.Select(node => node.Answer).Where(IsRunning).OfType<JsonElement>().ToList() is { Count: > 0 } running)
        {
            if (progress.IsDue) progress.Show(ProgressOf(running));
            await Task.Delay(PollEvery, context.Cancelled);
            var answers = await context.Cluster.AskAll(HttpMethod.Get, "/v1/anti-entropy", context.Cancelled);
            // A node that misses one poll is not asked again: after a restart, it would seem to have finished.
            nodes = nodes.ConvertAll(node => IsRunning(node.Answer)
                ? node with { Answer = answers.FirstOrDefault(answer => answer.Node.Name == node.Node.Name).Answer }
                : node);
        }
        return nodes;
    }

    /// <summary>A node of an earlier release only starts anti-entropy, and reports no step.</summary>
    private static bool IsRunning(JsonElement? answer) => answer?.Text("repair") is "scrubbing" or "healing" or "verifying";

    private static string ProgressOf(List<JsonElement> running)
    {
        var bytes = running.Sum(node => node.TryGetProperty("remaining_bytes", out var left) ? left.GetInt64() : 0);
        return $"{ByteSize.Text(bytes)} to scrub, "
            + $"{ProgressLine.Count(running.Sum(node => node.Number("damaged_partitions")), "partition")} to heal and "
            + $"{ProgressLine.Count(running.Sum(node => node.Number("remaining_logs")), "log")} to verify on "
            + ProgressLine.Count(running.Count, "node");
    }

    private static int Report(VerbContext context, List<(NodeTarget Node, JsonElement? Answer)> nodes)
    {
        var exitCode = HttpVerb.WriteAll(context, nodes, Fields);
        foreach (var (node, answer) in nodes)
        {
            if (answer is not { } last || ProblemOf(last) is not { } problem) continue;
            HttpVerb.Remark($"Node {node.Name} {problem}");
            exitCode = ExitCode.Failed;
        }
        return exitCode;
    }

    private static string? ProblemOf(JsonElement node)
    {
        var again = $"Check {Installation.Kv} status, then run this command again.";
        return node.TryGetProperty("obstacle", out var text) && text.GetString() is { } why ? $"has damaged data. {why}."
            : node.Number("damaged") + node.Number("damaged_partitions") > 0 ? $"has not finished healing. {again}"
            : node.Number("unverified_logs") > 0 ? $"has logs that differ from their copies, or could not be compared. {again}"
            : null;
    }
}
