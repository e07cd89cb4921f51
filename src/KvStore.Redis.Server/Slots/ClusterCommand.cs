using System.Globalization;
using System.Text;
using KvStore.Core.Placement;

namespace KvStore.Redis.Server.Slots;

/// <summary>
/// CLUSTER on the cluster port, in the formats of Redis 7. Each node is a master. Unreachable nodes are omitted: their slots
/// already have another leader, and clients would wait for them when connecting.
/// </summary>
internal static class ClusterCommand
{
    public const string Summary =
        "Cluster port only: SLOTS, SHARDS, NODES, MYID, KEYSLOT, INFO. The Redis port replies that cluster support is disabled.";

    private static readonly RespReply.Error NoAddress = new("CLUSTERDOWN",
        "this node has no address to advertise to clients; nothing was done. "
        + "If this persists, set kv-store.listeners.resp.cluster.public-address");

    public static RespReply Execute(SlotDirectory directory, IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        var keyword = RespArguments.Keyword(arguments[0]);
        Func<SlotView, RespReply>? reply = keyword switch
        {
            "SLOTS" => Slots,
            "SHARDS" => Shards,
            "NODES" => Nodes,
            "INFO" => Info,
            "MYID" => view => RespReply.OfText(view.Self.Name),
            "KEYSLOT" => _ => RespArguments.Integer(HashSlot.Of(arguments[1].Span)),
            "HELP" => _ => List(new RespReply.Simple($"CLUSTER: {Summary}")),
            _ => null,
        };
        if (reply is null)
            return new RespReply.Error(
                "ERR",
                $"unknown subcommand '{RespArguments.Text(arguments[0])}'. Try CLUSTER HELP. "
                + "Nothing was done. Nodes are added and removed with kv.");
        if (arguments.Count != (keyword == "KEYSLOT" ? 2 : 1)) return RespArguments.WrongNumber($"CLUSTER|{keyword}");
        return directory.View() is { } current ? reply(current) : NoAddress;
    }

    private static RespReply.Array Slots(SlotView view) => List(
        from range in view.Map.Ranges()
        select List(RespArguments.Integer(range.First), RespArguments.Integer(range.Last), Endpoint(view.LeaderOf(range.First))));

    private static RespReply.Array Endpoint(SlotNode node) =>
        List(RespReply.OfText(node.Host), RespArguments.Integer(node.Port), RespReply.OfText(node.Name), Map());

    private static RespReply.Array Shards(SlotView view)
    {
        var ranges = view.Map.Ranges().ToLookup(range => range.Leader);
        return List(view.Nodes.Select(node => Map(
            ("slots",
                List(ranges[node.Id].SelectMany(
                    range => new[] { RespArguments.Integer(range.First), RespArguments.Integer(range.Last) }))),
            ("nodes",
                List(Map(
                    ("id", RespReply.OfText(node.Name)), ("port", RespArguments.Integer(node.Port)),
                    ("ip", RespReply.OfText(node.Host)), ("endpoint", RespReply.OfText(node.Host)),
                    ("role", RespReply.OfText("master")), ("replication-offset", RespReply.Zero),
                    ("health", RespReply.OfText("online"))))))));
    }

    private static RespReply.Verbatim Nodes(SlotView view)
    {
        var ranges = view.Map.Ranges().ToLookup(range => range.Leader);
        var text = new StringBuilder();
        foreach (var node in view.Nodes)
        {
            var flags = node == view.Self ? "myself,master" : "master";
            text.Append(
                CultureInfo.InvariantCulture, $"{node.Name} {node.Address}@0 {flags} - 0 0 {view.Epoch.Number} connected");
            foreach (var range in ranges[node.Id]) text.Append(CultureInfo.InvariantCulture, $" {range.First}-{range.Last}");
            text.Append('\n');
        }
        return new RespReply.Verbatim(text.ToString());
    }

    private static RespReply.Verbatim Info(SlotView view) => new(string.Create(CultureInfo.InvariantCulture, $"""
        cluster_state:ok
        cluster_slots_assigned:{HashSlot.Count}
        cluster_slots_ok:{HashSlot.Count}
        cluster_slots_pfail:0
        cluster_slots_fail:0
        cluster_known_nodes:{view.Nodes.Count}
        cluster_size:{view.Map.Ranges().DistinctBy(range => range.Leader).Count()}
        cluster_current_epoch:{view.Epoch.Number}
        cluster_my_epoch:{view.Epoch.Number}
        cluster_stats_messages_sent:0
        cluster_stats_messages_received:0
        total_cluster_links_buffer_limit_exceeded:0

        """).ReplaceLineEndings("\r\n"));

    private static RespReply.Array List(params IEnumerable<RespReply> items) => new([.. items]);

    private static RespReply.Map Map(params (string Name, RespReply Value)[] entries) =>
        new([.. entries.Select(entry => KeyValuePair.Create(RespReply.OfText(entry.Name), entry.Value))]);
}
