using KvStore.Cli.LocalCluster;

namespace KvStore.Cli.Output;

/// <summary>What to try with a cluster that has just been made: for a person at a terminal, and once.</summary>
internal static class FirstSteps
{
    /// <param name="directory">Where the cluster is.</param>
    /// <param name="cluster">Its nodes, which serve.</param>
    /// <param name="data">What --data said: every other command needs it too.</param>
    public static void Show(ClusterDirectory directory, ClusterLayout cluster, string? data)
    {
        if (Console.IsErrorRedirected) return;
        var kv = Installation.Kv;
        var there = data is null ? "" : $" --data {data}";
        var redis = cluster.HasTls ? "" : $", or with any Redis client: redis-cli -p {cluster.Nodes[0].RespPort} GET fruit";
        Console.Error.WriteLine($"Try it: {kv} put fruit apple{there}, then {kv} get fruit{there}{redis}");
        Console.Error.WriteLine($"{kv} status{there} shows the nodes, {kv} down{there} stops them; their data is in {directory.Path}");
        Console.Error.WriteLine($"See it in a browser: {directory.KeysOf(cluster).Scheme}://127.0.0.1:{cluster.Nodes[0].HttpPort}/page/");
    }
}
