using System.CommandLine;
using KvStore.Cli.Commands;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Http.Contracts.Membership;
using KvStore.Http.Contracts.Nodes;
using KvStore.Http.Contracts.Outcomes;

namespace KvStore.Cli.Membership;

/// <summary>Commands that stage a change of the members for kv commit, and kv membership, which automates that.</summary>
internal static class MembershipCommands
{
    private const string Automatic = "automatic";
    private const string NotYet = "nothing moves yet. kv plan shows what would move, kv commit starts it";

    public static IEnumerable<Command> Create() =>
    [
        Join(),
        LeaveCommand.Create(),
        Remove(),
        Replace(),
        Mode(),
        SitesCommand.Create(),
    ];

    public static async Task<int> Stage(VerbContext context, string verb, string node, bool acceptsRisk)
    {
        var (endpoint, _) = await context.Cluster.StagingNode(context.Cancelled);
        using (endpoint)
        {
            var id = context.Cluster.IdOf(node, await endpoint.GetRing(context.Cancelled));
            var answer = await endpoint.Send<ChangeResponse>(HttpMethod.Post, $"/v1/ring/{verb}?id={id}", context.Cancelled);
            if (acceptsRisk) return await RingSubcommands.CommitAtRisk(context, endpoint);
            return HttpVerb.Say(context, answer, _ => $"staged: {verb} {context.Cluster.NameOf(id)} ({id}); {NotYet}");
        }
    }

    /// <summary>Prints why a node's status says that nodes are not admitted or removed yet.</summary>
    public static void RemarkWaits(VerbContext context, NodeStatus status)
    {
        foreach (var wait in status.Waits)
            HttpVerb.Remark(
                $"node {context.Cluster.NameOf(wait.NodeId)} {wait.Why}"
                + (wait.Seconds is { } seconds ? $" Time left: {seconds} s." : ""));
    }

    private static Command Mode()
    {
        var mode = new Argument<string>("mode") { Description = "automatic or manual", Arity = ArgumentArity.ZeroOrOne };
        mode.AcceptOnlyFromAmong(Automatic, "manual");
        return HttpVerb.Create("membership", "Show or set whether nodes join and are removed automatically.", async context =>
        {
            if (context.Parsed.GetValue(mode) is { } chosen)
                return await HttpVerb.Do(
                    context, HttpMethod.Post, $"/v1/ring/membership?mode={chosen}", _ => $"membership is {chosen} now");
            var (endpoint, status) = await context.Cluster.AnyNode(context.Cancelled);
            endpoint.Dispose();
            var membership = status.Membership;
            if (context.WantsJson) Json.Write(new { schema = 1, membership, waits = Json.AsInApi(status.Waits) });
            else
            {
                Console.WriteLine(membership);
                RemarkWaits(context, status);
            }
            return ExitCode.Done;
        }, mode);
    }

    private static Command Remove()
    {
        var node = NodeArgument();
        var risk = new Option<bool>("--accept-risk")
        {
            Description = "commit the staged changes at once, even if acknowledged writes may be lost",
        };
        return HttpVerb.Create(
            "remove", "Remove a lost node. The other nodes rebuild its replicas. Nothing moves before kv commit.",
            context => Stage(context, "remove", context.Parsed.GetValue(node)!, context.Parsed.GetValue(risk)), node, risk);
    }

    private static Command Replace()
    {
        var lost = NodeArgument();
        var by = new Option<string?>("--by") { Description = "the id of the new node (default: one is started on this machine)" };
        return HttpVerb.Create("replace", "Replace a lost node with a new one. Nothing moves before kv commit.", async context =>
        {
            var (endpoint, status) = await context.Cluster.StagingNode(context.Cancelled);
            using (endpoint)
            {
                var ring = await endpoint.GetRing(context.Cancelled);
                var id = context.Cluster.IdOf(context.Parsed.GetValue(lost)!, ring);
                var joiningNode = context.Parsed.GetValue(by) is { } named
                    ? context.Cluster.IdOf(named, ring)
                    : await JoiningNode(context, endpoint, status, ring, id);
                var answer = await endpoint.Send<ChangeResponse>(
                    HttpMethod.Post, $"/v1/ring/replace?id={id}&by={joiningNode}", context.Cancelled);
                return HttpVerb.Say(
                    context, answer, _ => $"staged: replace {context.Cluster.NameOf(id)} ({id}) by {joiningNode}; {NotYet}");
            }
        }, lost, by);
    }

    /// <summary>
    /// Returns the id of the replacement for a lost node. Uses the one already staged, or starts a new node if the replacement is
    /// possible.
    /// </summary>
    private static async Task<string> JoiningNode(
        VerbContext context, NodeHttpClient endpoint, NodeStatus status, RingResponse ring, string lost)
    {
        if (ring.Newcomers.FirstOrDefault(node => node.Replaces == lost) is { } staged) return staged.NodeId;
        if (ring.Members.All(member => member.NodeId != lost))
            throw new CliException(
                ExitCode.Failed,
                $"{context.Cluster.NameOf(lost)} is not a member of the ring; nothing was changed and no node was started. "
                + "kv ring lists the members.");
        if (ring.Changing)
            throw new CliException(
                ExitCode.Failed,
                "a ring change is in progress; nothing was changed and no node was started. If it waits for a lost node, "
                + "run kv remove on that node, kv plan and kv commit --wait. Then add a node with kv join.");
        if (ring.Staged.FirstOrDefault(change => change.EndsWith($" {lost[..8]}", StringComparison.Ordinal)) is { } other)
            throw new CliException(
                ExitCode.Failed,
                $"'{other}' is staged already; nothing was changed and no node was started. "
                + "kv clear discards the staged changes.");
        var site = context.Cluster.Layout?.Nodes.FirstOrDefault(node => node.Id == lost)?.Site;
        return (await StartJoiningNode(context, endpoint, status, site)).Node.Id;
    }

    private static Command Join()
    {
        var site = new Option<string?>("--site") { Description = "the node's site (default: the one with the fewest nodes)" };
        return HttpVerb.Create(
            "join", "Start one more node on this machine. It waits until kv commit adds it.",
            context => Join(context, context.Parsed.GetValue(site)), site);
    }

    private static async Task<int> Join(VerbContext context, string? site)
    {
        var (endpoint, status) = await context.Cluster.StagingNode(context.Cancelled);
        using (endpoint)
        {
            var (node, isMember) = await StartJoiningNode(context, endpoint, status, site);
            if (context.WantsJson)
                Json.Write(new { schema = 1, outcome = "done", node = node.Index, node_id = node.Id, pid = node.Pid });
            else if (isMember) Console.WriteLine($"node {node.Index} ({node.Id}) runs, and its join is already committed");
            else if (status.Membership == Automatic)
                Console.WriteLine($"node {node.Index} ({node.Id}) runs, and joins without kv commit: membership is automatic");
            else Console.WriteLine($"staged: join {node.Index} ({node.Id}), which runs and waits; {NotYet}");
            return ExitCode.Done;
        }
    }

    private static Task<LocalJoin> StartJoiningNode(
        VerbContext context, NodeHttpClient endpoint, NodeStatus status, string? site)
    {
        var directory = context.Cluster.Directory;
        var layout = context.Cluster.Layout is null ? null : directory.Load();
        if (layout is null)
            throw new CliException(
                ExitCode.Usage,
                "kv starts new nodes only for a cluster that kv up made on this machine; nothing was done. "
                + "For other clusters, start the node with kv node --config FILE, "
                + "with the HOST:PORT of a member in kv-store.cluster.seeds. Then run kv plan.");
        return LocalJoin.Start(directory, layout, endpoint, status, site, context.Cancelled);
    }

    public static Argument<string> NodeArgument() =>
        new("node") { Description = "its number in kv status, its id, or four or more digits of the id" };
}
