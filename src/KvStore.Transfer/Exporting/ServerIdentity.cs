using System.Globalization;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Exporting;

/// <summary>What shows that a Redis server may have lost keys that it has confirmed.</summary>
/// <param name="Primaries">Changes when a primary restarts, is replaced, or has been a replica.</param>
/// <param name="Evicted">The number of keys that they have evicted.</param>
internal sealed record ServerIdentity(string Primaries, long Evicted)
{
    /// <param name="server">The server.</param>
    /// <param name="cluster">The ID of the cluster that is exported.</param>
    /// <exception cref="RedisException">The server cannot take the export.</exception>
    public static ServerIdentity Of(RedisSource server, string cluster)
    {
        var infos = server.ReadLayout().Shards.Select(shard => InfoOf(server, shard.Primary, cluster)).ToList();

        // master_replid also changes without a loss, as an hour after the last replica has left.
        var names = infos.Select(static info => $"{info.GetValueOrDefault("run_id")}:{info.GetValueOrDefault("master_replid2")}");
        return new ServerIdentity(
            string.Join(' ', names.Order(StringComparer.Ordinal)),
            infos.Sum(static info => long.Parse(info.GetValueOrDefault("evicted_keys", "0"), CultureInfo.InvariantCulture)));
    }

    private static Dictionary<string, string> InfoOf(RedisSource server, RedisAddress primary, string cluster)
    {
        var info = server.Info(primary, "server", "replication", "stats");

        // The export would write earlier values over later ones, and read its own writes again.
        if (info.GetValueOrDefault("kvstore_cluster") == cluster)
            throw new RedisException($"{primary} is a node of the same cluster. Name the Redis server.", isTemporary: false);
        return info.GetValueOrDefault("role") == "slave"
            ? throw new RedisException($"{primary} is a replica, and the export needs a primary.", isTemporary: true)
            : info;
    }
}
