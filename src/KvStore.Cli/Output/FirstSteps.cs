using KvStore.Cli.LocalCluster;

namespace KvStore.Cli.Output;

/// <summary>Prints suggested first commands for a new cluster. Shown only once, and only on a terminal.</summary>
internal static class FirstSteps
{
    /// <param name="directory">The cluster's directory.</param>
    /// <param name="cluster">The layout of the running cluster.</param>
    /// <param name="data">The value of --data, which the suggested commands must repeat.</param>
    public static void Show(ClusterDirectory directory, ClusterLayout cluster, string? data)
    {
        if (Console.IsErrorRedirected) return;
        var kv = Installation.Kv;
        var there = data is null ? "" : $" --data {data}";
        var redis = cluster.HasTls ? "" : $", or with any Redis client: redis-cli -p {cluster.Nodes[0].RespPort} GET fruit";
        Console.Error.WriteLine($"Try it: {kv} put fruit apple{there}, then {kv} get fruit{there}{redis}");
        Console.Error.WriteLine(
            $"{kv} status{there} shows the nodes, {kv} down{there} stops them; their data is in {directory.Path}");
        if (cluster.Sites is [.., var site])
            Console.Error.WriteLine($"{kv} play cut {site}{there} cuts off a site, {kv} play reconnect {site}{there} ends that");
        Console.Error.WriteLine(
            $"See it in a browser: {directory.KeysOf(cluster).Scheme}://127.0.0.1:{cluster.Nodes[0].HttpPort}/page/");
    }
}
