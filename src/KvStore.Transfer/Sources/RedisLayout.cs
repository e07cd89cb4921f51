using System.Globalization;
using KvStore.Core.Placement;

namespace KvStore.Transfer.Sources;

/// <summary>A primary with its replicas.</summary>
/// <param name="Primary">The primary's address.</param>
/// <param name="PrimaryId">Its node ID in a cluster; empty for a standalone server.</param>
/// <param name="ReplicaIds">The node IDs of its replicas.</param>
internal sealed record RedisShard(RedisAddress Primary, string PrimaryId, IReadOnlyList<string> ReplicaIds);

/// <summary>The shards of a Redis cluster and their slots. A standalone server is one shard with all slots. Immutable.</summary>
internal sealed class RedisLayout
{
    private readonly List<RedisShard> _shards = [];
    private readonly List<RedisAddress> _nodes = [];
    private readonly int[] _owners = new int[HashSlot.Count];

    private RedisLayout()
    {
    }

    public IReadOnlyList<RedisShard> Shards => _shards;

    /// <summary>The addresses of all nodes, including the replicas.</summary>
    public IReadOnlyList<RedisAddress> Nodes => _nodes;

    public static RedisLayout Standalone(RedisAddress server) => new() { _shards = { new RedisShard(server, "", []) } };

    /// <summary>Parses the reply to <c>CLUSTER NODES</c>.</summary>
    /// <param name="text">The reply.</param>
    /// <param name="asked">The node that has sent it, whose credentials apply to all.</param>
    public static RedisLayout OfCluster(string text, RedisAddress asked)
    {
        var layout = new RedisLayout();
        var nodes = text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(line => new NodeLine(line.Split(' ')))
            .Where(node => !node.Has("handshake") && !node.Has("noaddr"))
            .OrderBy(node => node.Id, StringComparer.Ordinal).ToList();
        layout._nodes.AddRange(nodes.Select(node => node.AddressWith(asked)));
        foreach (var primary in nodes.Where(node => node.Has("master")))
        {
            // After a failover, the former primary keeps its flag until it returns.
            var isReplaced = !primary.Slots.Any() && !primary.IsConnected;
            if (isReplaced) continue;
            foreach (var slot in primary.Slots) layout._owners[slot] = layout._shards.Count;
            string[] replicas = [.. nodes.Where(node => node.PrimaryId == primary.Id).Select(node => node.Id)];
            layout._shards.Add(new RedisShard(primary.AddressWith(asked), primary.Id, replicas));
        }
        return layout;
    }

    public RedisShard OwnerOf(ReadOnlySpan<byte> key) => _shards[_owners[HashSlot.Of(key)]];

    public bool HasSameOwners(RedisLayout other) => Enumerable.Range(0, HashSlot.Count)
        .All(slot => _shards[_owners[slot]].PrimaryId == other._shards[other._owners[slot]].PrimaryId);

    /// <summary><c>id ip:port@cport[,hostname] flags primary ping pong epoch link slots...</c></summary>
    private sealed class NodeLine(string[] fields)
    {
        public string Id => fields[0];

        public string PrimaryId => fields[3];

        public bool IsConnected => fields[7] == "connected";

        /// <summary>A slot in brackets is being migrated, and is listed with its owner too.</summary>
        public IEnumerable<int> Slots =>
            from range in fields.Skip(8)
            where !range.StartsWith('[')
            let ends = Array.ConvertAll(range.Split('-'), NumberOf)
            from slot in Enumerable.Range(ends[0], ends[^1] - ends[0] + 1)
            select slot;

        public bool Has(string flag) => fields[2].Split(',').Contains(flag);

        /// <summary>A node that has met no other does not know its IP address.</summary>
        public RedisAddress AddressWith(RedisAddress asked)
        {
            var place = fields[1].Split('@')[0];
            var colon = place.LastIndexOf(':');
            var address = asked with { Host = colon > 0 ? place[..colon] : asked.Host, Port = NumberOf(place[(colon + 1)..]) };
            if (fields[1].Split(',') is not [_, { Length: > 0 } name, ..]) return address;
            return address with { Host = name, TlsName = asked.TlsName is null ? null : name };
        }

        private static int NumberOf(string text) => int.Parse(text, CultureInfo.InvariantCulture);
    }
}
