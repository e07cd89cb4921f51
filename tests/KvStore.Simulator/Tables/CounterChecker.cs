using KvStore.Core.Calls;

namespace KvStore.Simulator.Tables;

/// <summary>One request on an item with a counter, as its client saw it.</summary>
/// <param name="Key">The item.</param>
/// <param name="Sent">The time of the request.</param>
/// <param name="Done">The time at which the reply arrived or the client gave up.</param>
/// <param name="Increment">Whether it has incremented the counter. A read and a failed condition have not.</param>
/// <param name="Value">The counter in the reply; null without a reply.</param>
internal sealed record CounterCall(string Key, TimeSpan Sent, TimeSpan Done, RequestResult Increment, long? Value);

/// <summary>Checks that the history of counters is linearizable, and that no increment is lost or applied twice.</summary>
internal static class CounterChecker
{
    public static IEnumerable<string> Check(IEnumerable<CounterCall> history)
    {
        foreach (var calls in history.GroupBy(call => call.Key))
        {
            var answered = calls.Where(call => call.Value is not null).ToList();
            foreach (var twice in answered.Where(call => call.Increment == RequestResult.Done).GroupBy(call => call.Value)
                .Where(same => same.Count() > 1))
                yield return $"lost increment: {string.Join(" and ", twice)}";
            foreach (var call in answered)
            {
                // Each value up to this one that no reply has claimed needs an increment of its own with an unknown outcome.
                var unclaimed = call.Value
                    - answered.Count(other => other.Increment == RequestResult.Done && other.Value <= call.Value);
                if (unclaimed > calls.Count(other => other.Increment == RequestResult.Unknown && other.Sent <= call.Done))
                    yield return $"increment made twice: {call}";
                var before = call.Value - (call.Increment == RequestResult.Done ? 1 : 0);
                if (answered.Find(earlier => earlier.Done < call.Sent && earlier.Value > before) is { } newer)
                    yield return $"went back: {newer}, then {call}";
            }
        }
    }
}
