using System.CommandLine;
using System.Diagnostics;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Http.Contracts.Maintenance;
using KvStore.Http.Contracts.Membership;
using NodeRepair = (KvStore.Cli.Nodes.NodeTarget Node, KvStore.Http.Contracts.Maintenance.AntiEntropyResponse? Answer);

namespace KvStore.Cli.Maintenance;

/// <summary>kv repair: scrubs and heals each node, compares its copies with the others, and waits for the result.</summary>
internal static class RepairCommand
{
    private const string StatusPath = "/v1/anti-entropy";

    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>A node retries a failed exchange without end, as with a peer whose disk is full.</summary>
    private static readonly TimeSpan RetriesFor = TimeSpan.FromMinutes(2);

    private static OutputColumn<AntiEntropyResponse>[] Columns =>
    [
        new("pairs", node => node.Pairs),
        new("scrubbed bytes", node => node.ScrubbedBytes),
        new("healed", node => node.Healed),
        new("damaged", node => node.Damaged),
        new("sound logs", node => node.SoundLogs),
        new("unverified logs", node => node.UnverifiedLogs),
    ];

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

    private static async Task<List<NodeRepair>> Run(VerbContext context, bool acceptsRisk)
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
            if (comparing.TrueForAll(node => UncomparedOf(node) == node.Failing)) onlyRetries.Start();
            else onlyRetries.Reset();
            if (onlyRetries.Elapsed > RetriesFor || await IsBlocked(context, nodes)) break;
            if (progress.IsDue) progress.Show($"{ProgressLine.Count(comparing.Sum(UncomparedOf), "pair")} of copies to compare");
            nodes = await Poll(context, nodes, IsComparing);
        }
        return nodes;
    }

    private static async Task<List<NodeRepair>> Start(VerbContext context, bool acceptsRisk)
    {
        var cluster = context.Cluster;
        var first = (await cluster.Covered(context.Cancelled))[0];
        var started = await cluster.AskAll<RepairResponse>(HttpMethod.Post, PathOf, context.Cancelled);
        var progress = started.Any(node => node.Answer is not null) ? await AskLater(context) : [];
        return [.. started.Select(node => (node.Node, node.Answer is null ? null : AnswerOf(node.Node, progress)))];

        // An operator who names a node has not agreed to a loss on the others.
        string PathOf(NodeTarget node) => acceptsRisk && (cluster.Layout is not null || node == first)
            ? "/v1/repair?scrub=true&acceptRisk=true"
            : "/v1/repair?scrub=true";
    }

    /// <summary>A node that misses one poll is not asked again: after a restart, it would seem to have finished.</summary>
    private static async Task<List<NodeRepair>> Poll(
        VerbContext context, List<NodeRepair> nodes, Predicate<AntiEntropyResponse> isBusy)
    {
        var answers = await AskLater(context);
        return nodes.ConvertAll(node =>
            node.Answer is { } last && isBusy(last) ? node with { Answer = AnswerOf(node.Node, answers) } : node);
    }

    private static async Task<IReadOnlyList<NodeRepair>> AskLater(VerbContext context)
    {
        await Task.Delay(PollEvery, context.Cancelled);
        return await context.Cluster.AskAll<AntiEntropyResponse>(HttpMethod.Get, StatusPath, context.Cancelled);
    }

    private static AntiEntropyResponse? AnswerOf(NodeTarget node, IReadOnlyList<NodeRepair> answers) =>
        answers.FirstOrDefault(answer => answer.Node.Id == node.Id).Answer;

    /// <summary>The exchanges with a member wait as long as it is unreachable or damaged.</summary>
    private static async Task<bool> IsBlocked(VerbContext context, List<NodeRepair> nodes)
    {
        if (RepliesIn(nodes).Exists(IsDamaged)) return true;
        var rings = await context.Cluster.AskAll<RingResponse>(HttpMethod.Get, "/v1/ring", context.Cancelled);
        return rings.SelectMany(ring => ring.Answer?.Members ?? [])
            .Any(member => !member.Reachable && member.Status != "removing");
    }

    private static List<AntiEntropyResponse> RepliesIn(IEnumerable<NodeRepair> nodes) =>
        [.. nodes.Select(node => node.Answer).OfType<AntiEntropyResponse>()];

    private static int UncomparedOf(AntiEntropyResponse node) => node.Pairs - node.Equal - node.Differing;

    private static bool IsComparing(AntiEntropyResponse node) => UncomparedOf(node) > 0;

    private static bool IsDamaged(AntiEntropyResponse node) => node.Damaged + node.DamagedPartitions > 0;

    private static bool IsRunning(AntiEntropyResponse node) => node.Repair is "scrubbing" or "healing" or "verifying";

    private static string ProgressOf(List<AntiEntropyResponse> running)
    {
        var bytes = running.Sum(node => node.RemainingBytes);
        return $"{ByteSize.Text(bytes)} to scrub, "
            + $"{ProgressLine.Count(running.Sum(node => node.DamagedPartitions), "partition")} to heal and "
            + $"{ProgressLine.Count(running.Sum(node => node.RemainingLogs), "log")} to verify on "
            + ProgressLine.Count(running.Count, "node");
    }

    private static int Report(VerbContext context, List<NodeRepair> nodes)
    {
        var exitCode = HttpVerb.WriteAll(context, nodes, Columns);
        foreach (var (node, answer) in nodes)
        {
            if (answer is not { } last || ProblemOf(last) is not { } problem) continue;
            HttpVerb.Remark($"Node {node.Name} {problem}");
            exitCode = ExitCode.Failed;
        }
        return exitCode;
    }

    private static string? ProblemOf(AntiEntropyResponse node)
    {
        var pairs = node.Pairs;
        var again = $"Check {Installation.Kv} status, then run this command again.";
        return node.Obstacle is { } why ? $"has damaged data. {why}."
            : IsDamaged(node) ? $"has not finished healing. {again}"
            : node.UnverifiedLogs > 0 ? $"has logs that differ from their copies, or could not be compared. {again}"
            : IsComparing(node)
                ? $"has compared only {pairs - UncomparedOf(node)} of {pairs} pairs of copies. {again}"
            : null;
    }
}
