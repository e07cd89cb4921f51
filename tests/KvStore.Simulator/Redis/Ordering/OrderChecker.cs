using KvStore.Core.Calls;

namespace KvStore.Simulator.Redis.Ordering;

/// <summary>
/// Decides whether one Redis server could have given a history's replies: the calls must take effect one at a time, in an order
/// that respects each connection's order and real time. It knows only what the clients saw, and takes histories of any length,
/// with the commands that <see cref="KeyHistory"/> understands.
/// </summary>
internal static class OrderChecker
{
    /// <summary>Returns descriptions of violations, each of which starts with its kind.</summary>
    /// <param name="history">All calls, including those that failed.</param>
    /// <param name="overlapsFault">Selects the calls that may leave their connection's order. They must still be atomic.</param>
    public static List<string> Check(IReadOnlyList<PipelinedCall> history, Predicate<PipelinedCall>? overlapsFault = null)
    {
        var keys = KeyHistory.Of(history);
        List<string> contradictions = [.. keys.SelectMany(key => key.Contradictions())];
        if (contradictions.Count > 0) return contradictions;

        var finished = history.Where(call => call.Result == RequestResult.Done).ToList();
        HashSet<PipelinedCall> effective = [.. finished, .. keys.SelectMany(key => key.Seen)];
        var graph = new DependencyGraph();
        var ordered = new HashSet<PipelinedCall>();
        foreach (var connection in history.Where(KeepsOrder).GroupBy(call => call.Connection))
        {
            var calls = EffectivePrefix(connection, effective);
            for (var i = 1; i < calls.Count; i++) graph.Add(calls[i - 1], calls[i], Dependency.ConnectionOrder);
            ordered.UnionWith(calls);
        }
        effective.UnionWith(ordered);
        foreach (var key in keys) key.AddDependencies(graph, effective, ordered);
        graph.AddRealTime(finished, history.Where(effective.Contains));

        var cycle = graph.FindCycle();
        if (cycle.Count == 0) return [];
        var steps = cycle.Select(step => $"\n  {step.Call}\n    precedes the next call by {step.Reason}");
        return [$"cycle: no order satisfies these calls{string.Concat(steps)}"];

        // The error UNKNOWN says that the call may take effect later, or never.
        bool KeepsOrder(PipelinedCall call) =>
            (call.Result == RequestResult.Done || call.IsUnanswered) && overlapsFault?.Invoke(call) != true;
    }

    /// <summary>If an unanswered call has taken effect, so have those that its connection sent before it.</summary>
    private static List<PipelinedCall> EffectivePrefix(IEnumerable<PipelinedCall> connection, HashSet<PipelinedCall> effective)
    {
        var calls = connection.OrderBy(call => call.Position).ToList();
        return calls[..(calls.FindLastIndex(effective.Contains) + 1)];
    }
}
