using System.CommandLine;
using System.Text.Json;
using KvStore.Cli.Commands;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Membership;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;

namespace KvStore.Cli.Maintenance;

/// <summary>
/// kv status: shows the status that each node of the local cluster reports. With --node, shows that node's view of itself and the
/// others. The exit code is 1 if a member does not respond, is unreachable from that node, is not ready, or has damaged
/// data, or if the data is at risk. Standard error has the data's safety. It also has slow nodes and readiness faults, which do
/// not affect the exit code.
/// </summary>
internal static class StatusCommand
{
    private const string AtRisk = "at_risk";

    public static Command Create() => HttpVerb.Create(
        "status", "Show all nodes, and which of them are up.",
        context => context.Cluster.Layout is null ? OfNamed(context) : OfLocal(context));

    private static async Task<int> OfLocal(VerbContext context)
    {
        var answers = await context.Cluster.AskAll(HttpMethod.Get, "/v1/status", context.Cancelled);
        var healthy = answers.All(answer => answer.Answer is { } status ? IsReady(status) : !answer.Node.Local!.IsAdmitted);
        var statuses = answers.Select(answer => answer.Answer).OfType<JsonElement>().ToList();
        var lost = LostMembers(context.Cluster.Layout!, statuses);
        healthy &= lost.Count == 0 && !IsEndangered(statuses);
        if (context.WantsJson)
        {
            var nodes = answers.Select(a => new { index = a.Node.Local!.Index, up = a.Answer is not null, status = a.Answer });
            Json.Write(new { schema = 1, healthy, nodes, slow_nodes = SlowNodesOf(statuses), safety = Worst(statuses) });
            return healthy ? ExitCode.Done : ExitCode.Failed;
        }
        var table = NewTable();
        foreach (var (node, status) in answers)
            if (status is { } s) AddUp(table, node.Name, s);
            else AddDown(table, node.Name, StateOf(node.Local!), node.Local!.Id, $"127.0.0.1:{node.Local.RemotingPort}");
        foreach (var member in lost) AddDown(table, "", "out of reach", member.Text("node_id"), member.Text("address"));
        table.Write(Console.Out);
        foreach (var stranger in context.Cluster.Strangers) HttpVerb.Remark(stranger);
        var reasons = WhyStopped(context.Cluster, answers.Where(one => one.Answer is null).Select(one => one.Node.Local!));
        foreach (var (node, why) in reasons) HttpVerb.Remark($"node {context.Cluster.NameOf(node)} has stopped: {why}");
        var cutOff = context.Cluster.CutOffSites();
        foreach (var site in cutOff) HttpVerb.Remark(DelayText.OfCut(site));
        // The nodes of such a site would advise kv recover, although the others are serving.
        var connected = answers.Where(answer => !cutOff.Contains(answer.Node.Local!.Site));
        Remark(context, [.. connected.Select(answer => answer.Answer).OfType<JsonElement>()], reasons.Keys);
        return healthy ? ExitCode.Done : ExitCode.Failed;
    }

    private static async Task<int> OfNamed(VerbContext context)
    {
        var (endpoint, status) = await context.Cluster.AnyNode(context.Cancelled);
        endpoint.Dispose();
        var reachesAll = status.Items("members").All(member => member.Is("reachable"));
        var healthy = IsReady(status) && reachesAll && !IsEndangered([status]);
        if (context.WantsJson)
        {
            var nodes = new[] { new { node = endpoint.Place, up = true, status } };
            Json.Write(new { schema = 1, healthy, nodes, slow_nodes = SlowNodesOf([status]), safety = Worst([status]) });
            return healthy ? ExitCode.Done : ExitCode.Failed;
        }
        var table = NewTable();
        AddUp(table, endpoint.Place, status);
        foreach (var member in status.Items("members").Where(member => member.Text("node_id") != status.Text("node_id")))
            AddDown(
                table, "", member.Is("reachable") ? "in reach" : "out of reach", member.Text("node_id"), member.Text("address"));
        table.Write(Console.Out);
        Remark(context, [status], explained: []);
        return healthy ? ExitCode.Done : ExitCode.Failed;
    }

    /// <summary>Returns the members that no node reaches, and that have no directory here, as after a partial restore.</summary>
    private static List<JsonElement> LostMembers(ClusterLayout layout, List<JsonElement> statuses) =>
    [
        .. from member in statuses.SelectMany(status => status.Items("members"))
           group member by member.Text("node_id") into views
           where layout.Nodes.All(node => node.Id != views.Key) && !views.Any(view => view.Is("reachable"))
           select views.First(),
    ];

    /// <summary>Copies that are only catching up, as after a start, are degraded and not at risk.</summary>
    private static bool IsEndangered(List<JsonElement> statuses) =>
        Worst(statuses) == AtRisk || CopyProblem.In(statuses).Any(problem => problem.IsDamage);

    private static IEnumerable<object> SlowNodesOf(List<JsonElement> statuses) =>
        SlowNode.In(statuses).Select(node => node.ToJson());

    /// <summary>Returns the worst safety that a node reports, or null if none does.</summary>
    private static string? Worst(List<JsonElement> statuses) =>
        Array.Find<string>([AtRisk, "degraded", "safe"], level => statuses.Exists(status => status.Text("safety") == level));

    /// <summary>Returns the reasons of the local nodes that have refused to start or have stopped by themselves, by id.</summary>
    private static Dictionary<string, string> WhyStopped(ClusterAccess cluster, IEnumerable<LocalNode> silent)
    {
        var reasons = new Dictionary<string, string>();
        foreach (var node in silent.Where(node => !NodeProcess.IsRunning(node)))
        {
            if (NodeProcess.LogOf(cluster.Directory, node).WhyStopped() is { } why) reasons[node.Id] = why;
        }
        return reasons;
    }

    /// <summary>Describes a split of the Akka.NET cluster as its largest group sees it, or returns null.</summary>
    internal static string? DescribeSplit(IEnumerable<JsonElement> statuses, Func<string, string> nameOf)
    {
        const string field = "akka_split";
        var witnesses = statuses.Where(status => status.Items(field).Any()).ToList();
        if (witnesses.Count == 0) return null;
        var witness = witnesses.MinBy(status => status.Items(field).Count());
        var others = witness.Items(field).Select(node => nameOf(node.ToString()));
        return $"the Akka.NET cluster is split: node {nameOf(witness.Text("node_id"))} is not in the same one as "
            + $"node {string.Join(", ", others)}. The data is not affected. Stop the nodes of the smaller group, and start them";
    }

    /// <param name="context">The command.</param>
    /// <param name="statuses">The nodes' statuses.</param>
    /// <param name="explained">The ids of the stopped nodes whose own advice has been printed.</param>
    private static void Remark(VerbContext context, List<JsonElement> statuses, IReadOnlyCollection<string> explained)
    {
        if (statuses.Count == 0) return;
        if (Worst(statuses) is { } worst)
            HttpVerb.Remark(statuses.Find(status => status.Text("safety") == worst).Text("summary"));
        foreach (var problem in CopyProblem.In(statuses).Where(problem => !explained.Contains(problem.Node)))
            HttpVerb.Remark(problem.Describe(context.Cluster.NameOf(problem.Node)));
        if (DescribeSplit(statuses, context.Cluster.NameOf) is { } split) HttpVerb.Remark(split);
        MembershipCommands.RemarkWaits(context, statuses.MaxBy(status => status.Items("waits").Count()));
        foreach (var backup in DescribeBackups(statuses)) HttpVerb.Remark(backup);
        // A node that is cut off would report every other site as down.
        var connected = statuses.MaxBy(status => status.Items("members").Count(member => member.Is("reachable")));
        foreach (var line in SitesCommand.Describe(connected)) HttpVerb.Remark(line);
        RemarkCopies(statuses[0]);
        RemarkVersion(statuses[0]);
        foreach (var node in SlowNode.In(statuses)) HttpVerb.Remark(node.Describe(context.Cluster.NameOf));
        foreach (var status in statuses.Where(status => status.Text("fault").Length > 0))
            HttpVerb.Remark(
                $"node {context.Cluster.NameOf(status.Text("node_id"))} fails its readiness check: {status.Text("fault")}");
    }

    /// <summary>Describes each continuous backup by the node that heard of it last.</summary>
    internal static IEnumerable<string> DescribeBackups(IEnumerable<JsonElement> statuses) =>
        from report in statuses.SelectMany(status => status.Items("backups"))
        group report by report.Text("name") into reports
        let latest = reports.MinBy(one => (one.Text("restorable_through").Length == 0, one.Number("age_seconds")))
        select $"{latest.Text("summary")} {latest.Text("fix")}".TrimEnd();

    /// <summary>Prints the nodes that keep the cluster version from being raised.</summary>
    private static void RemarkVersion(JsonElement status)
    {
        var members = status.Items("members").Select(member => (Id: member.Text("node_id"), Highest: HighestOf(member))).ToList();
        var next = status.Number("level") + 1;
        if (members.TrueForAll(member => member.Highest < next)) return;
        var behind = members.Where(member => member.Highest < next).Select(member => member.Highest == 0
            ? $"{member.Id} (version unknown)" : $"{member.Id} (version {member.Highest})").ToList();
        HttpVerb.Remark(
            $"the cluster version is {next - 1}; it is raised automatically "
            + (behind.Count == 0
                ? "now that every node supports a higher one"
                : $"once these nodes support a higher one: {string.Join(", ", behind)}"));
    }

    private static int HighestOf(JsonElement member) =>
        member.TryGetProperty("highest_level", out var highest) && highest.ValueKind == JsonValueKind.Number
            ? highest.GetInt32()
            : 0;

    /// <summary>Prints the effective quorum if there are fewer nodes than replicas.</summary>
    private static void RemarkCopies(JsonElement status)
    {
        var wanted = status.GetProperty("quorum");
        var now = status.GetProperty("quorum_now");
        if (now.Text("n") == wanted.Text("n")) return;
        HttpVerb.Remark(
            $"copies of each key: {now.Text("n")}, not {wanted.Text("n")}, because there are no more nodes. "
            + $"A read needs {now.Text("r")} of them, a write {now.Text("w")}. Each node that joins adds one");
    }

    private static TextTable NewTable() => new(
        "node", "state", "id", "remoting", "ring epoch", "partitions", "keys", "bytes", "runtime", "version", "level",
        "items", "events");

    private static void AddUp(TextTable table, string name, JsonElement status) => table.Add(
        name, StateOf(status), status.Text("node_id"), status.Text("address"), status.Text("ring_epoch"),
        status.Text("partitions"), status.Text("keys"), status.Text("bytes"), status.Text("runtime"), status.Text("version"),
        status.Text("level"), status.Text("items"), status.Text("events"));

    private static void AddDown(TextTable table, string name, string state, string id, string address) =>
        table.Add(name, state, id, address, "", "", "", "", "", "", "", "", "");

    private static bool IsReady(JsonElement status) => status.Is("ready");

    private static string StateOf(JsonElement status) => IsReady(status) ? "up" : "unheard";

    private static string StateOf(LocalNode node) => !node.IsAdmitted && NodeProcess.IsRunning(node) ? "asks to join" : "down";
}
