using System.Diagnostics;
using KvStore.Cli.Nodes;
using KvStore.Http.Contracts.Maintenance;

namespace KvStore.Cli.Transfer;

/// <summary>
/// Waits for the writes that fallbacks have acknowledged. A change feed has them only once they reach a primary.
/// </summary>
internal static class HintedWrites
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns null once no such write can be missing, or else the reason why one can.</summary>
    public static async Task<string?> UntilDelivered(VerbContext context, TimeSpan timeout, Func<bool> isWanted)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            var answers = await context.Cluster.AskAll<HintsResponse>(HttpMethod.Get, "/v1/hints", context.Cancelled);
            var problem = ProblemOf([.. answers.Select(static one => (one.Node.Id, one.Answer))]);
            if (problem is null || !isWanted() || Stopwatch.GetElapsedTime(began) >= timeout) return problem;
            await Task.Delay(LookEvery, context.Cancelled);
        }
    }

    /// <summary>One node may be down, because each of its writes is on a running primary too, or is a hint for one.</summary>
    public static string? ProblemOf(IReadOnlyList<(string? Id, HintsResponse? Hints)> nodes)
    {
        var silent = nodes.Where(static node => node.Hints is null).Select(static node => node.Id).ToList();
        if (silent.Count > 1) return $"{silent.Count} nodes do not answer at their HTTP ports, and may have writes. Start them.";
        var held = nodes.SelectMany(static node => node.Hints?.Owners ?? []).Where(owner => !silent.Contains(owner.NodeId));
        return held.Any(static owner => owner.Hints > 0) ? "Nodes still hold writes for other nodes, as kv hints shows." : null;
    }
}
