using System.CommandLine;
using KvStore.Cli.Commands;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Http.Contracts.Membership;
using KvStore.Http.Contracts.Outcomes;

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
            var answer = await endpoint.Send<ChangeResponse>(HttpMethod.Post, Route, context.Cancelled);
            var members = (await endpoint.GetRing(context.Cancelled)).Members;
            var others = members.Select(member => member.NodeId).Except([status.NodeId]).ToHashSet();
            foreach (var node in cluster.Nodes)
            {
                // A stopped node has forgotten its staged changes.
                if (node.Local is not { } local || !others.Contains(local.Id) || !NodeProcess.IsRunning(local)) continue;
                if (await cluster.Ask<ChangeResponse>(node, HttpMethod.Post, Route, context.Cancelled) is null)
                    throw new CliException(
                        ExitCode.Unknown,
                        $"node {local.Index} does not answer, and may still have staged changes. Run {Installation.Kv} clear "
                        + "again when it does.");
            }
            foreach (var waiting in cluster.Nodes.Select(node => node.Local).OfType<LocalNode>())
            {
                var isMember = waiting.Id == status.NodeId || others.Contains(waiting.Id);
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
            return HttpVerb.Show<RingResponse>(context, all ? "/v1/ring?partitions=true" : "/v1/ring", ring =>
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
            var plan = await endpoint.Get<PlanResponse>("/v1/ring/plan", context.Cancelled);
            if (context.WantsJson)
            {
                Json.Write(Json.AsReceived(plan));
                return ExitCode.Done;
            }
            WritePlan(context, plan, context.Parsed.GetValue(moves));
            foreach (var remark in LostAndNotReplaced(await endpoint.GetRing(context.Cancelled), context.Cluster.NameOf))
                HttpVerb.Remark(remark);
            return ExitCode.Done;
        }, moves);
    }

    /// <summary>
    /// Returns hints to use kv replace. A staged join does not remove a lost node, though the operator may have started the new
    /// node for that purpose.
    /// </summary>
    internal static IEnumerable<string> LostAndNotReplaced(RingResponse ring, Func<string, string> nameOf) =>
        from joiningNode in ring.Newcomers.Where(node => node.Replaces.Length == 0).Take(1)
        from member in ring.Members.Where(member => !member.Reachable)
        let id = member.NodeId
        where !ring.Staged.Any(change => change.Split(' ').Contains(id[..8]))
        let lost = nameOf(id)
        select $"node {lost} does not answer and stays a member; "
            + $"kv replace {lost} --by {nameOf(joiningNode.NodeId)} replaces it with the new node";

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
        var plan = await endpoint.Get<PlanResponse>("/v1/ring/plan", context.Cancelled);
        HttpVerb.Remark(string.Join(", ", plan.Changes));
        foreach (var warning in plan.Warnings) HttpVerb.Remark($"warning: {warning}");
        return await Commit(context, endpoint, acceptsRisk: true, waits: false);
    }

    private static async Task<int> Commit(VerbContext context, NodeHttpClient endpoint, bool acceptsRisk, bool waits)
    {
        var path = acceptsRisk ? "/v1/ring/commit?acceptRisk=true" : "/v1/ring/commit";
        var answer = await endpoint.Send<ChangeResponse>(HttpMethod.Post, path, context.Cancelled);
        var committed = await Follow(context, endpoint);
        HttpVerb.Say(context, answer, reply => $"committed: the ring is {reply.Epoch}"
            + (waits ? "" : ". Partitions are moving, kv transfers --watch shows the progress"));
        if (!waits) return ExitCode.Done;
        await TransfersCommand.Watch(context, endpoint);
        var members = (await Follow(context, endpoint)).Members.Select(member => member.NodeId).ToHashSet();
        var reversed = committed.Members.Where(member => IsReversed(member, members)).ToList();
        if (reversed.Count == 0) return ExitCode.Done;
        var names = reversed.Select(member => context.Cluster.NameOf(member.NodeId));
        HttpVerb.Remark($"the change was reversed for node {string.Join(", ", names)}. See {Installation.Kv} ring.");
        return ExitCode.Failed;
    }

    /// <summary>Whether a member's join or departure was cancelled, given the members after the change.</summary>
    private static bool IsReversed(RingResponse.Member member, HashSet<string> members) => member.Status switch
    {
        "joining" => !members.Contains(member.NodeId),
        "leaving" or "removing" => members.Contains(member.NodeId),
        _ => false,
    };

    private static async Task<int> Cancel(VerbContext context)
    {
        var (endpoint, _) = await context.Cluster.AnyNode(context.Cancelled);
        using (endpoint)
        {
            var answer = await endpoint.Send<ChangeResponse>(HttpMethod.Post, "/v1/ring/cancel", context.Cancelled);
            await Follow(context, endpoint);
            return HttpVerb.Say(
                context, answer,
                reply => $"cancelled: the ring is {reply.Epoch}, and each partition is on its old nodes");
        }
    }

    /// <summary>Returns the ring, and updates a local cluster's layout with the nodes that have joined or are leaving.</summary>
    private static async Task<RingResponse> Follow(VerbContext context, NodeHttpClient endpoint)
    {
        var ring = await endpoint.GetRing(context.Cancelled);
        if (context.Cluster.Layout is not null && context.Cluster.Directory.Load() is { } layout)
            LocalRing.Follow(context.Cluster.Directory, layout, ring);
        return ring;
    }

    private static void Remark(RingResponse ring)
    {
        HttpVerb.Remark(
            $"ring {ring.Epoch} of cluster {ring.Cluster}: "
            + $"{ring.Partitions} partitions, up to {ring.Replicas} copies, "
            + $"cluster version {ring.Level}; "
            + (ring.Changing
                ? $"changing: {ring.Moved} moved, {ring.Moving} moving, {ring.Waiting} waiting"
                : "at rest"));
        if (ring.Advice is { } advice) HttpVerb.Remark(advice);
        foreach (var change in ring.Staged) HttpVerb.Remark($"staged there: {change}. kv plan shows what it would move");
    }

    private static void WriteMembers(VerbContext context, RingResponse ring)
    {
        var table = new TextTable("node", "status", "reachable", "owns", "will own", "id", "address", "rack", "weight");
        foreach (var member in ring.Members)
            table.AddValues(
                context.Cluster.NameOf(member.NodeId), member.Status, member.Reachable,
                member.Owns, member.WillOwn, member.NodeId, member.Address, member.Rack,
                member.Weight);
        table.Write(Console.Out);
    }

    private static void WritePartitions(VerbContext context, RingResponse ring)
    {
        var table = new TextTable("partition", "phase", "primaries");
        foreach (var partition in ring.Owners ?? [])
            table.AddValues(partition.Partition, partition.Phase, Names(context, partition.Primaries));
        table.Write(Console.Out);
    }

    private static void WritePlan(VerbContext context, PlanResponse plan, bool all)
    {
        HttpVerb.Remark(
            $"{string.Join(", ", plan.Changes)}: {plan.OwnersChanged} partitions change their owner, copies of "
            + $"{plan.Moves.Count} move; nothing has moved yet, kv commit starts it");
        foreach (var line in SitesCommand.Describe(plan.Sites, "afterwards, ")) HttpVerb.Remark(line);
        foreach (var warning in plan.Warnings) HttpVerb.Remark($"warning: {warning}");
        if (plan.AtRisk)
            HttpVerb.Remark("warning: acknowledged writes may be lost; kv commit requires --accept-risk");
        if (all) WriteMoves(context, plan);
        else WriteFills(context, plan);
    }

    private static void WriteMoves(VerbContext context, PlanResponse plan)
    {
        var table = new TextTable("partition", "from", "to", "filled from");
        foreach (var move in plan.Moves)
            table.AddValues(
                move.Partition, Names(context, move.From), Names(context, move.To),
                string.Join("; ", move.Fills.Select(fill =>
                    $"{context.Cluster.NameOf(fill.Receiver)} from {Names(context, fill.Sources)}")));
        table.Write(Console.Out);
    }

    /// <summary>Prints the number of partitions that each node receives, grouped by source.</summary>
    private static void WriteFills(VerbContext context, PlanResponse plan)
    {
        var table = new TextTable("node", "gets partitions", "from");
        var fills = plan.Moves.SelectMany(move => move.Fills)
            .GroupBy(fill => (To: context.Cluster.NameOf(fill.Receiver), From: Names(context, fill.Sources)))
            .OrderBy(group => group.Key);
        foreach (var group in fills) table.Add(group.Key.To, $"{group.Count()}", group.Key.From);
        table.Write(Console.Out);
    }

    private static string Names(VerbContext context, IEnumerable<string> ids) =>
        string.Join(' ', ids.Select(context.Cluster.NameOf));
}
