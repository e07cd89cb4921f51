namespace KvStore.Benchmarks.Faults;

/// <summary>The strong bucket of the benchmarks.</summary>
internal static class StrongKeysBucket
{
    public const string Name = "strong";

    /// <summary>Creates the bucket, and waits until every node serves it.</summary>
    public static void CreateIn(NodeGroup cluster)
    {
        cluster.UntilConnected().GetAwaiter().GetResult();
        cluster.Api(1).Put($"buckets/{Name}?policy=strong").GetAwaiter().GetResult();
        Waiting.Until(() => Task.FromResult(cluster.Nodes.All(Serves)), "the strong bucket is served").GetAwaiter().GetResult();
    }

    private static bool Serves(RealNode node)
    {
        using var connection = new RespConnection(node.Ports.RespEndpoint);
        return (connection.Call("KV.USE", Name).Error ?? connection.Call("INCR", "ready").Error) is null;
    }
}
