namespace KvStore.Simulator.Expectations;

/// <summary>
/// Checks what clients were told against what a bucket with the default quorums promises them:
/// <list type="number">
/// <item>A request that reaches a majority of a key's complete primaries sees, or replaces, every write that a majority
/// acknowledged before it began.</item>
/// <item>A side without that majority serves possibly stale reads, and accepts unconditional puts and deletes with a
/// context, which merge when the network heals. It refuses the other writes.</item>
/// <item>Only another write, a delete or expiry discards an acknowledged write.</item>
/// </list>
/// A write from a side without the majority counts once healing has delivered it, and one with an unknown outcome may take
/// effect once, at any later time. A client that passes a causal context replaces what it has seen.
/// <para>Pure. Invariant: it knows only the calls and the injected faults, and nothing of how the store works.</para>
/// </summary>
internal static class UserChecker
{
    private const int WritesShown = 8;

    /// <summary>Returns the first violation of each key. Its first words name its kind.</summary>
    /// <param name="calls">All calls to the keys, which did not exist before.</param>
    /// <param name="faults">The injected faults.</param>
    /// <param name="isLastWriterWins">Whether the bucket's policy is <c>lww</c> instead of <c>siblings</c>.</param>
    public static IReadOnlyList<string> Check(IEnumerable<UserCall> calls, FaultLog faults, bool isLastWriterWins = false)
    {
        var violations = new List<string>();
        foreach (var key in calls.GroupBy(call => call.Request.Key))
        {
            UserCall[] ordered = [.. key.OrderBy(call => call.Ended)];
            var violation = ordered[0].Request.IsOnCounter
                ? CounterChecker.Check(ordered, faults)
                : new ValueChecker(ordered, faults, isLastWriterWins).Check();
            if (violation is not null) violations.Add(Describe(violation, ordered, faults));
        }
        return violations;
    }

    private static string Describe(Violation violation, UserCall[] calls, FaultLog faults)
    {
        var writes = calls
            .Where(call => call.Request.Verb is not (Verb.Get or Verb.GetCounter or Verb.GetField))
            .Where(call => call.Began <= violation.Witness.Ended && !call.IsRefused)
            .TakeLast(WritesShown);
        var shown = writes.Union([.. violation.Causes, violation.Witness]).OrderBy(call => call.Began);
        return $"{violation.Kind}: {violation.Witness.Request.Key} {violation.Text}\n{string.Join('\n', shown.Select(LineOf))}";

        string LineOf(UserCall call)
        {
            var mark = call == violation.Witness || violation.Causes.Contains(call) ? '>' : ' ';
            return $"  {mark} {call}{(faults.HadMajority(call) ? "" : ", perhaps without the majority")}";
        }
    }
}
