using System.Numerics;
using KvStore.Core.Calls;
using KvStore.Core.Objects;

namespace KvStore.Simulator.Objects;

/// <summary>Checks that the commands on a strong object are linearizable, by the search of Wing and Gong (1993).</summary>
internal static class StrongObjectChecker
{
    public static IEnumerable<string> Check(IEnumerable<ObjectCall> calls) =>
        from call in calls
        where call.Result == RequestResult.Done || (call.Result == RequestResult.Unknown && call.Change.Words.Length > 0)
        group call by call.Key into ofKey
        where !HasOrder([.. ofKey.OrderBy(call => call.Result != RequestResult.Done)], placed: 0, held: [], tried: [])
        select $"not linearizable: {ofKey.Key}: {string.Join(", ", ofKey)}";

    /// <summary>A command with an unknown outcome may run at any time after it was sent, or never.</summary>
    private static bool HasOrder(ObjectCall[] calls, BigInteger placed, Item[] held, HashSet<(BigInteger, string)> tried)
    {
        var open = calls.Index().Where(call => (placed >> call.Index).IsEven).ToList();
        if (open.Where(call => call.Item.Result == RequestResult.Done).Min(call => (TimeSpan?)call.Item.Heard) is not { } due)
            return true;
        var state = TextOf(held);
        return tried.Add((placed, state)) && open.Exists(next =>
            next.Item.Sent <= due && (next.Item.Found is not { } found || TextOf(found) == state)
            && HasOrder(calls, placed | BigInteger.One << next.Index, next.Item.Change.After(held), tried));

        string TextOf(Item[] items) =>
            string.Join(
                ',',
                calls[0].Type == ObjectType.List
                    ? items.AsEnumerable()
                    : items.OrderBy(item => item.Name, StringComparer.Ordinal));
    }
}
