using System.Globalization;

namespace KvStore.Transfer.Sources;

/// <summary>A standalone Redis server or a cluster, with a connection to each node that is used. Not thread-safe.</summary>
internal sealed class RedisSource(RedisAddress address, CancellationToken cancelled) : IDisposable
{
    /// <summary>Earlier versions send relative expiries to their replicas, and cannot tell the absolute ones.</summary>
    private const int FirstVersion = 7;

    private readonly Dictionary<RedisAddress, RedisConnection> _connections = [];
    private List<RedisAddress> _contacts = [address];

    /// <summary>Asks the first node that responds, because the one that the user has named may be down by now.</summary>
    public RedisLayout ReadLayout()
    {
        for (var i = 0; ; i++)
        {
            try
            {
                var layout = Use(_contacts[i], LayoutAt);
                _contacts = [.. layout.Nodes.Prepend(_contacts[i]).Append(address).Distinct()];
                return layout;
            }
            catch (RedisException problem) when (problem.IsTemporary && i + 1 < _contacts.Count)
            {
                // The last node's failure is reported.
            }
        }
    }

    /// <summary>Whether a primary of a cluster is sending the keys of a slot to another. Only the two know.</summary>
    public bool IsMigrating(RedisLayout layout) => layout.Shards.Count > 1 && layout.Shards.Any(shard =>
        Use(shard.Primary, static node => node.CallForText("CLUSTER", "NODES")).Contains("->-", StringComparison.Ordinal));

    /// <summary>Returns the numbers of the databases that have keys.</summary>
    public IEnumerable<int> DatabasesOf(RedisAddress server) =>
        Info(server, "keyspace").Keys.Select(static name => int.Parse(name["db".Length..], CultureInfo.InvariantCulture));

    /// <summary>Returns the numbers of the databases that have keys in any shard.</summary>
    public List<int> DatabasesOf(RedisLayout layout) =>
        [.. layout.Shards.SelectMany(shard => DatabasesOf(shard.Primary)).Distinct()];

    /// <summary>Returns the fields of sections of INFO.</summary>
    public Dictionary<string, string> Info(RedisAddress server, params string[] sections) =>
        Use(server, connection => FieldsOf(connection.CallForText("INFO", sections)));

    /// <summary>Runs commands on a node. After a failure the connection is closed, because replies may be left in it.</summary>
    public T Use<T>(RedisAddress server, Func<RedisConnection, T> work)
    {
        if (!_connections.TryGetValue(server, out var connection))
        {
            connection = RedisConnection.Open(server, cancelled);
            _connections[server] = connection;
        }
        try
        {
            return work(connection);
        }
        catch
        {
            _connections.Remove(server);
            connection.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        foreach (var connection in _connections.Values) connection.Dispose();
    }

    private static Dictionary<string, string> FieldsOf(string info)
    {
        Dictionary<string, string> fields = [];
        foreach (var line in info.Split('\n', StringSplitOptions.TrimEntries))
        {
            if (line.Split(':', count: 2) is [var name, var value]) fields[name] = value;
        }
        return fields;
    }

    private static RedisLayout LayoutAt(RedisConnection node)
    {
        var info = FieldsOf(node.CallForText("INFO", "server"));
        if (!Version.TryParse(info.GetValueOrDefault("redis_version"), out var version)) throw node.Unexpected("INFO");
        if (version.Major < FirstVersion)
            throw new RedisException(
                $"{node.Server} is Redis {version}, and this command needs Redis {FirstVersion} or later. Import an RDB file.",
                isTemporary: false);
        var mode = info.GetValueOrDefault("redis_mode") ?? info.GetValueOrDefault("server_mode");
        if (mode == "sentinel")
            throw new RedisException($"{node.Server} is a Sentinel. Name the server that has the data.", isTemporary: false);
        if (mode != "cluster") return RedisLayout.Standalone(node.Server);

        // A primary that has just restarted may have been replaced, and reports this state until it can know.
        if (FieldsOf(node.CallForText("CLUSTER", "INFO")).GetValueOrDefault("cluster_state") != "ok")
            throw new RedisException($"{node.Server} reports that its cluster is down.", isTemporary: true);
        return RedisLayout.OfCluster(node.CallForText("CLUSTER", "NODES"), node.Server);
    }
}
