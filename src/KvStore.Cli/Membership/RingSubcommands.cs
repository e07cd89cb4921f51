using System.CommandLine;
using System.Text.Json;
using KvStore.Cli.Commands;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;

namespace KvStore.Cli.Membership;

/// <summary>Commands that show the ring, and that plan, commit, cancel or clear a ring change.</summary>
internal static class RingSubcommands
{
    public static IEnumerable<Command> Create() =>
    [
        Ring(),
        Plan(),
        Commit(),
        HttpVerb.Create("cancel", "Cancel a ring change whose new primaries are not serving requests yet.", Cancel),
        HttpVerb.Create("clear", "Discard the staged changes.", Clear),
    ];

    /// <summary>Each node has its own staged changes, and a later kv commit would find those of any local node.</summary>
    private static async Task<int> Clear(VerbContext context)
    {
        const string Route = "/v1/ring/clear";
        var cluster = context.Cluster;
        var (endpoint, status) = await cluster.AnyNode(context.Cancelled);
        using (endpoint)
        {
            var answer = await endpoint.Send(HttpMethod.Post, Route, context.Cancelled);
            var members = (await endpoint.Get("/v1/ring", context.Cancelled)).Items("members");
            var others = members.Select(member => member.Text("node_id")).Except([status.Text("node_id")]).ToHashSet();
            foreach (var node in cluster.Nodes)
            {
                // A stopped node has forgotten its staged changes.
                if (node.Local is not { } local || !others.Contains(local.Id) || !NodeProcess.IsRunning(local)) continue;
                if (await cluster.Ask(node, HttpMethod.Post, Route, context.Cancelled) is null)
                    throw new CliException(
                        ExitCode.Unknown,
                        $"node {local.Index} does not answer, and may still have staged changes. Run {Installation.Kv} clear "
                        + "again when it does.");
            }
            foreach (var waiting in cluster.Nodes.Select(node => node.Local).OfType<LocalNode>())
            {
                var isMember = waiting.Id == status.Text("node_id") || others.Contains(waiting.Id);
                if (isMember || !NodeProcess.IsRunning(waiting)) continue;
                HttpVerb.Remark(
                    $"node {waiting.Index} runs and is not a member. If it asks to join, that is staged again within seconds. "
                    + $"{Installation.Kv} play stop {waiting.Index} stops it.");
            }
            return HttpVerb.Say(context, answer, _ => "nothing is staged any more");
        }
    }

    private static Command Ring()
    {
        var partitions = new Option<bool>("--partitions") { Description = "show the nodes of each partition" };
        return HttpVerb.Create("ring", "Show the nodes of the ring, and how many partitions each has.", context =>
        {
            var all = context.Parsed.GetValue(partitions);
            return HttpVerb.Show(context, all ? "/v1/ring?partitions=true" : "/v1/ring", ring =>
            {
                Remark(ring);
                if (all) WritePartitions(context, ring);
                else WriteMembers(context, ring);
            });
        }, partitions);
    }

    private static Command Plan()
    {
        var moves = new Option<bool>("--moves") { Description = "list every partition that moves" };
        return HttpVerb.Create("plan", "Show what the staged changes would move, and whether data is at risk.", async context =>
        {
            using var endpoint = (await context.Cluster.StagingNode(context.Cancelled)).Endpoint;
            var plan = await endpoint.Get("/v1/ring/plan", context.Cancelled);
            if (context.WantsJson)
            {
                Json.Write(plan);
                return ExitCode.Done;
            }
            WritePlan(context, plan, context.Parsed.GetValue(moves));
            foreach (var remark in LostAndNotReplaced(await endpoint.Get("/v1/ring", context.Cancelled), context.Cluster.NameOf))
                HttpVerb.Remark(remark);
            return ExitCode.Done;
        }, moves);
    }

    /// <summary>
    /// Returns hints to use kv replace. A staged join does not remove a lost node, though the operator may have started the new
    /// node for that purpose.
    /// </summary>
    internal static IEnumerable<string> LostAndNotReplaced(JsonElement ring, Func<string, string> nameOf) =>
        from joiningNode in ring.Items("newcomers").Where(node => node.Text("replaces").Length == 0).Take(1)
        from member in ring.Items("members").Where(member => member.Text("reachable") == "no")
        let id = member.Text("node_id")
        where !ring.Items("staged").Any(change => change.ToString().Split(' ').Contains(id[..8]))
        let lost = nameOf(id)
        select $"node {lost} does not answer and stays a member; "
            + $"kv replace {lost} --by {nameOf(joiningNode.Text("node_id"))} replaces it with the new node";

    private static Command Commit()
    {
        var risk = new Option<bool>("--accept-risk")
        {
            Description = "commit even if acknowledged writes may be lost, or a receiving node is unreachable",
        };
        var wait = new Option<bool>("--wait") { Description = "wait until everything has moved" };
        return HttpVerb.Create("commit", "Start the change that kv plan has shown.", async context =>
        {
            using var endpoint = (await context.Cluster.StagingNode(context.Cancelled)).Endpoint;
            return await Commit(context, endpoint, context.Parsed.GetValue(risk), context.Parsed.GetValue(wait));
        }, risk, wait);
    }

    /// <summary>Plans the staged changes, prints the warnings, and commits despite them.</summary>
    internal static async Task<int> CommitAtRisk(VerbContext context, NodeHttpClient endpoint)
    {
        var plan = await endpoint.Get("/v1/ring/plan", context.Cancelled);
        HttpVerb.Remark(string.Join(", ", plan.Items("changes")));
        foreach (var warning in plan.Items("warnings")) HttpVerb.Remark($"warning: {warning}");
        return await Commit(context, endpoint, acceptsRisk: true, waits: false);
    }

    private static async Task<int> Commit(VerbContext context, NodeHttpClient endpoint, bool acceptsRisk, bool waits)
    {
        var path = acceptsRisk ? "/v1/ring/commit?acceptRisk=true" : "/v1/ring/commit";
        var answer = await endpoint.Send(HttpMethod.Post, path, context.Cancelled);
        var committed = await Follow(context, endpoint);
        HttpVerb.Say(context, answer, reply => $"committed: the ring is {reply.Text("epoch")}"
            + (waits ? "" : ". Partitions are moving, kv transfers --watch shows the progress"));
        if (!waits) return ExitCode.Done;
        await TransfersCommand.Watch(context, endpoint);
        var members = (await Follow(context, endpoint)).Items("members").Select(member => member.Text("node_id")).ToHashSet();
        var reversed = committed.Items("members").Where(member => IsReversed(member, members)).ToList();
        if (reversed.Count == 0) return ExitCode.Done;
        var names = reversed.Select(member => context.Cluster.NameOf(member.Text("node_id")));
        HttpVerb.Remark($"the change was reversed for node {string.Join(", ", names)}. See {Installation.Kv} ring.");
        return ExitCode.Failed;
    }

    /// <summary>Whether a member's join or departure was cancelled, given the members after the change.</summary>
    private static bool IsReversed(JsonElement member, HashSet<string> members) => member.Text("status") switch
    {
        "joining" => !members.Contains(member.Text("node_id")),
        "leaving" or "removing" => members.Contains(member.Text("node_id")),
        _ => false,
    };

    private static async Task<int> Cancel(VerbContext context)
    {
        var (endpoint, _) = await context.Cluster.AnyNode(context.Cancelled);
        using (endpoint)
        {
            var answer = await endpoint.Send(HttpMethod.Post, "/v1/ring/cancel", context.Cancelled);
            await Follow(context, endpoint);
            return HttpVerb.Say(
                context, answer,
                reply => $"cancelled: the ring is {reply.Text("epoch")}, and each partition is on its old nodes");
        }
    }

    /// <summary>Returns the ring, and updates a local cluster's layout with the nodes that have joined or are leaving.</summary>
    private static async Task<JsonElement> Follow(VerbContext context, NodeHttpClient endpoint)
    {
        var ring = await endpoint.Get("/v1/ring", context.Cancelled);
        if (context.Cluster.Layout is not null && context.Cluster.Directory.Load() is { } layout)
            LocalRing.Follow(context.Cluster.Directory, layout, ring);
        return ring;
    }

    private static void Remark(JsonElement ring)
    {
        HttpVerb.Remark(
            $"ring {ring.Text("epoch")} of cluster {ring.Text("cluster")}: "
            + $"{ring.Text("partitions")} partitions, up to {ring.Text("replicas")} copies, "
            + $"cluster version {ring.Text("level")}; "
            + (ring.Is("changing")
                ? $"changing: {ring.Text("moved")} moved, {ring.Text("moving")} moving, {ring.Text("waiting")} waiting"
                : "at rest"));
        if (TransfersCommand.AdviceOf(ring) is { } advice) HttpVerb.Remark(advice);
        foreach (var change in ring.Items("staged")) HttpVerb.Remark($"staged there: {change}. kv plan shows what it would move");
    }

    private static void WriteMembers(VerbContext context, JsonElement ring)
    {
        var table = new TextTable("node", "status", "reachable", "owns", "will own", "id", "address", "rack", "weight");
        foreach (var member in ring.Items("members"))
            table.Add(
                context.Cluster.NameOf(member.Text("node_id")), member.Text("status"), member.Text("reachable"),
                member.Text("owns"), member.Text("will_own"), member.Text("node_id"), member.Text("address"), member.Text("rack"),
                member.Text("weight"));
        table.Write(Console.Out);
    }

    private static void WritePartitions(VerbContext context, JsonElement ring)
    {
        var table = new TextTable("partition", "phase", "primaries");
        foreach (var partition in ring.Items("owners"))
            table.Add(partition.Text("partition"), partition.Text("phase"), Names(context, partition.Items("primaries")));
        table.Write(Console.Out);
    }

    private static void WritePlan(VerbContext context, JsonElement plan, bool all)
    {
        HttpVerb.Remark(
            $"{string.Join(", ", plan.Items("changes"))}: {plan.Text("owners_changed")} partitions change their owner, copies of "
            + $"{plan.Items("moves").Count()} move; nothing has moved yet, kv commit starts it");
        foreach (var line in SitesCommand.Describe(plan, "afterwards, ")) HttpVerb.Remark(line);
        foreach (var warning in plan.Items("warnings")) HttpVerb.Remark($"warning: {warning}");
        if (plan.Is("at_risk"))
            HttpVerb.Remark("warning: acknowledged writes may be lost; kv commit requires --accept-risk");
        if (all) WriteMoves(context, plan);
        else WriteFills(context, plan);
    }

    private static void WriteMoves(VerbContext context, JsonElement plan)
    {
        var table = new TextTable("partition", "from", "to", "filled from");
        foreach (var move in plan.Items("moves"))
            table.Add(
                move.Text("partition"), Names(context, move.Items("from")), Names(context, move.Items("to")),
                string.Join("; ", move.Items("fills").Select(fill =>
                    $"{context.Cluster.NameOf(fill.Text("receiver"))} from {Names(context, fill.Items("sources"))}")));
        table.Write(Console.Out);
    }

    /// <summary>Prints the number of partitions that each node receives, grouped by source.</summary>
    private static void WriteFills(VerbContext context, JsonElement plan)
    {
        var table = new TextTable("node", "gets partitions", "from");
        var fills = plan.Items("moves").SelectMany(move => move.Items("fills"))
            .GroupBy(fill => (To: context.Cluster.NameOf(fill.Text("receiver")), From: Names(context, fill.Items("sources"))))
            .OrderBy(group => group.Key);
        foreach (var group in fills) table.Add(group.Key.To, $"{group.Count()}", group.Key.From);
        table.Write(Console.Out);
    }

    private static string Names(VerbContext context, IEnumerable<JsonElement> ids) =>
        string.Join(' ', ids.Select(id => context.Cluster.NameOf(id.GetString()!)));
}
