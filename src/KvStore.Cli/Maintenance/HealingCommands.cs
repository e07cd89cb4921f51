using System.CommandLine;
using System.Text.Json;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;

namespace KvStore.Cli.Maintenance;

/// <summary>Commands for the nodes' background work and resource usage: hints, anti-entropy, repair and stats.</summary>
internal static class HealingCommands
{
    public static IEnumerable<Command> Create() =>
    [
        HttpVerb.CreateForEachNode("hints", "Show the hints that each node holds for unreachable nodes.", Hints),
        HttpVerb.CreateForEachNode("anti-entropy", "Show the progress of anti-entropy on each node.", context =>
            HttpVerb.ShowAll(
                context, HttpMethod.Get, "/v1/anti-entropy", "pairs", "equal", "differing", "failing", "done", "failed",
                "keys_sent", "keys_received", "tombstones", "reaped", "repair")),
        RepairCommand.Create(),
        HttpVerb.CreateForEachNode("stats", "Show summary statistics for each node.", context => HttpVerb.ShowAll(
            context, HttpMethod.Get, "/v1/stats", "keys", "bytes", "tables", "requests", "writes", "log_syncs", "remote_messages",
            "remote_items", "redis_connections", "cache_hits", "cache_misses", "damage", "cpu_milliseconds", "memory_bytes",
            "items", "events")),
    ];

    private static async Task<int> Hints(VerbContext context)
    {
        if (context.WantsJson) return await HttpVerb.ShowAll(context, HttpMethod.Get, "/v1/hints");
        var answers = await context.Cluster.AskAll(HttpMethod.Get, "/v1/hints", context.Cancelled);
        var table = new TextTable("node", "state", "hints", "bytes", "delivered", "given up", "for");
        foreach (var (node, answer) in answers)
            if (answer is { } reply)
                table.Add(
                    node.Name, "up", reply.Text("hints"), reply.Text("bytes"), reply.Text("delivered"), reply.Text("given_up"),
                    Owners(context, reply));
            else table.Add(node.Name, "no answer", "", "", "", "", "");
        table.Write(Console.Out);
        return HttpVerb.ExitCodeOf(context, answers);
    }

    private static string Owners(VerbContext context, JsonElement hints) => string.Join(
        ' ',
        hints.Items("owners").Select(primary => $"{context.Cluster.NameOf(primary.Text("node_id"))}:{primary.Text("hints")}"));
}
