using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;

namespace KvStore.Cli.Maintenance;

/// <summary>kv repair: scrubs and heals each node, compares its copies with the others, and waits for the result.</summary>
internal static class RepairCommand
{
    private const string StatusPath = "/v1/anti-entropy";

    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>A node retries a failed exchange without end, as with a peer whose disk is full.</summary>
    private static readonly TimeSpan RetriesFor = TimeSpan.FromMinutes(2);

    private static readonly string[] Fields = ["pairs", "scrubbed_bytes", "healed", "damaged", "sound_logs", "unverified_logs"];

    public static Command Create()
    {
        var acceptRisk = new Option<bool>("--accept-risk")
        {
            Description = "Delete unreadable data even if no other node can replace it. With --node, only on that node.",
        };
        var wait = new Option<bool>("--wait") { Description = "Wait for the result (the default)." };
        const string description = "Check all data on each node, and repair it from the other copies.";
        return HttpVerb.CreateForEachNode("repair", description, async context =>
        {
            try
            {
                return Report(context, await Run(context, context.Parsed.GetValue(acceptRisk)));
            }
            catch (OperationCanceledException)
            {
                throw new CliException(
                    ExitCode.Unknown,
                    $"stopped waiting. Repairs that have started continue. {Installation.Kv} anti-entropy shows their progress.");
            }
        }, acceptRisk, wait);
    }

    private static async Task<List<(NodeTarget Node, JsonElement? Answer)>> Run(VerbContext context, bool acceptsRisk)
    {
        var nodes = await Start(context, acceptsRisk);
        using var progress = new ProgressLine();
        while (RepliesIn(nodes).FindAll(IsRunning) is { Count: > 0 } running)
        {
            if (progress.IsDue) progress.Show(ProgressOf(running));
            nodes = await Poll(context, nodes, IsRunning);
        }
        var onlyRetries = new Stopwatch();
        while (RepliesIn(nodes).FindAll(IsComparing) is { Count: > 0 } comparing)
        {
            if (comparing.TrueForAll(node => UncomparedOf(node) == node.Number("failing"))) onlyRetries.Start();
            else onlyRetries.Reset();
            if (onlyRetries.Elapsed > RetriesFor || await IsBlocked(context, nodes)) break;
            if (progress.IsDue) progress.Show($"{ProgressLine.Count(comparing.Sum(UncomparedOf), "pair")} of copies to compare");
            nodes = await Poll(context, nodes, IsComparing);
        }
        return nodes;
    }

    private static async Task<List<(NodeTarget Node, JsonElement? Answer)>> Start(VerbContext context, bool acceptsRisk)
    {
        var cluster = context.Cluster;
        var first = (await cluster.Covered(context.Cancelled))[0];
        return [.. await cluster.AskAll(HttpMethod.Post, PathOf, context.Cancelled)];

        // An operator who names a node has not agreed to a loss on the others.
        string PathOf(NodeTarget node) => acceptsRisk && (cluster.Layout is not null || node == first)
            ? "/v1/repair?scrub=true&acceptRisk=true"
            : "/v1/repair?scrub=true";
    }

    /// <summary>A node that misses one poll is not asked again: after a restart, it would seem to have finished.</summary>
    private static async Task<List<(NodeTarget Node, JsonElement? Answer)>> Poll(
        VerbContext context, List<(NodeTarget Node, JsonElement? Answer)> nodes, Predicate<JsonElement> isBusy)
    {
        await Task.Delay(PollEvery, context.Cancelled);
        var answers = await context.Cluster.AskAll(HttpMethod.Get, StatusPath, context.Cancelled);
        return nodes.ConvertAll(node => node.Answer is { } last && isBusy(last)
            ? node with { Answer = answers.FirstOrDefault(answer => answer.Node.Id == node.Node.Id).Answer }
            : node);
    }

    /// <summary>The exchanges with a member wait as long as it is unreachable or damaged.</summary>
    private static async Task<bool> IsBlocked(VerbContext context, List<(NodeTarget Node, JsonElement? Answer)> nodes)
    {
        if (RepliesIn(nodes).Exists(IsDamaged)) return true;
        var rings = await context.Cluster.AskAll(HttpMethod.Get, "/v1/ring", context.Cancelled);
        return RepliesIn(rings).SelectMany(ring => ring.Items("members"))
            .Any(member => !member.Is("reachable") && member.Text("status") != "removing");
    }

    private static List<JsonElement> RepliesIn(IEnumerable<(NodeTarget Node, JsonElement? Answer)> nodes) =>
        [.. nodes.Select(node => node.Answer).OfType<JsonElement>()];

    private static int UncomparedOf(JsonElement node) => node.Number("pairs") - node.Number("equal") - node.Number("differing");

    private static bool IsComparing(JsonElement node) => UncomparedOf(node) > 0;

    private static bool IsDamaged(JsonElement node) => node.Number("damaged") + node.Number("damaged_partitions") > 0;

    private static bool IsRunning(JsonElement node) => node.Text("repair") is "scrubbing" or "healing" or "verifying";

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
        var pairs = node.Number("pairs");
        var again = $"Check {Installation.Kv} status, then run this command again.";
        return node.TryGetProperty("obstacle", out var text) && text.GetString() is { } why ? $"has damaged data. {why}."
            : IsDamaged(node) ? $"has not finished healing. {again}"
            : node.Number("unverified_logs") > 0 ? $"has logs that differ from their copies, or could not be compared. {again}"
            : IsComparing(node)
                ? $"has compared only {pairs - UncomparedOf(node)} of {pairs} pairs of copies. {again}"
            : null;
    }
}
