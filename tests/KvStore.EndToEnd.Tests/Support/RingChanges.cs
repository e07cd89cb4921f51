using System.Text.Json;

namespace KvStore.EndToEnd;

/// <summary>Changes the ring through one node, as an operator does.</summary>
internal static class RingChanges
{
    /// <summary>Waits until a join request is staged.</summary>
    public static Task UntilStaged(HttpApi node) =>
        Waiting.Until(
            async () => (await node.Get("ring")).GetProperty("staged").GetArrayLength() == 1,
            "a newcomer has asked to be let in");

    /// <summary>Plans what is staged and commits it; returns the plan.</summary>
    public static async Task<JsonElement> Commit(HttpApi node)
    {
        var plan = await node.Get("ring/plan");
        await node.Post("ring/commit");
        return plan;
    }

    /// <summary>Waits until every partition has moved to its place in the latest ring.</summary>
    public static Task UntilSettled(HttpApi node) =>
        Waiting.Until(
            async () =>
                await node.Get("ring") is var ring && !ring.GetProperty("changing").GetBoolean()
                && !ring.GetProperty("proposing").GetBoolean(),
            "the ring has settled");

    /// <summary>Waits until the nodes have the same ring. A change of buckets waits only three seconds for a slow node.</summary>
    public static Task UntilAllHaveOneRing(IEnumerable<HttpApi> nodes) => Waiting.Until(
        async () => (await Task.WhenAll(nodes.Select(node => node.Get("status"))))
            .DistinctBy(status => status.GetProperty("ring_epoch").GetString()).Count() == 1,
        "all nodes have the same ring");

    /// <summary>Returns the primaries of each partition.</summary>
    public static async Task<ILookup<int, string>> PrimariesOf(HttpApi node)
    {
        var primaries = from partition in (await node.Get("ring?partitions=true")).GetProperty("owners").EnumerateArray()
                     from primary in partition.GetProperty("primaries").EnumerateArray()
                     select (Partition: partition.GetProperty("partition").GetInt32(), Node: primary.GetString()!);
        return primaries.ToLookup(primary => primary.Partition, primary => primary.Node);
    }
}
