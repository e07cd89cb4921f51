using KvStore.TestSupport.InProcess;
using KvStore.TestSupport.Redis;

namespace KvStore.EndToEnd;

/// <summary>A Redis cluster of three primaries with one replica each.</summary>
internal sealed class RealRedisCluster : IDisposable
{
    private RealRedisCluster()
    {
    }

    /// <summary>The primaries come first.</summary>
    public List<RedisServer> Nodes { get; } = [];

    public static async Task<RealRedisCluster> Start()
    {
        var cluster = new RealRedisCluster();
        for (var node = 0; node < 6; node++)
            cluster.Nodes.Add(await Migration.StartRedis("--cluster-enabled", "yes", "--cluster-port", $"{FreePorts.Next()}"));
        await Manage(["create", .. cluster.Nodes.Select(node => $"{node.Endpoint}"), "--cluster-replicas", "1"]);
        foreach (var node in cluster.Nodes) await UntilShows(node, "cluster_state:ok", "CLUSTER", "INFO");
        foreach (var replica in cluster.Nodes[3..]) await UntilShows(replica, "master_link_status:up", "INFO");
        return cluster;
    }

    public static async Task<string> Ask(RedisServer node, params string[] command) =>
        (await Programs.Run("redis-cli", ["-c", "-p", $"{node.Port}", .. command])).EnsureSuccess("redis-cli");

    public static Task UntilShows(RedisServer node, string text, params string[] command) =>
        Waiting.Until(async () => (await Ask(node, command)).Contains(text, StringComparison.Ordinal), $"Redis shows {text}");

    /// <summary>Runs a subcommand of redis-cli --cluster.</summary>
    public static async Task Manage(params string[] arguments) =>
        (await Programs.Run("redis-cli", ["--cluster", .. arguments, "--cluster-yes"])).EnsureSuccess("redis-cli --cluster");

    public void Dispose() => Nodes.ForEach(node => node.Dispose());
}
