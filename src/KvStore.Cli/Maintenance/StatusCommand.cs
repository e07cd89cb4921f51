using System.CommandLine;
using KvStore.Cli.Commands;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Membership;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Http.Contracts.Nodes;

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
        var answers = await context.Cluster.AskAll<NodeStatus>(HttpMethod.Get, "/v1/status", context.Cancelled);
        var healthy = answers.All(answer => answer.Answer is { } status ? status.Ready : !answer.Node.Local!.IsAdmitted);
        var statuses = answers.Select(answer => answer.Answer).OfType<NodeStatus>().ToList();
        var lost = LostMembers(context.Cluster.Layout!, statuses);
        healthy &= lost.Count == 0 && !IsEndangered(statuses);
        if (context.WantsJson)
        {
            var nodes = answers.Select(one =>
                new { index = one.Node.Local!.Index, up = one.Answer is not null, status = Json.AsReceived(one.Answer) });
            Json.Write(new { schema = 1, healthy, nodes, slow_nodes = SlowNodesOf(statuses), safety = Worst(statuses) });
            return healthy ? ExitCode.Done : ExitCode.Failed;
        }
        var table = NewTable();
        foreach (var (node, status) in answers)
            if (status is { } s) AddUp(table, node.Name, s);
            else AddDown(table, node.Name, StateOf(node.Local!), node.Local!.Id, $"127.0.0.1:{node.Local.RemotingPort}");
        foreach (var member in lost) AddDown(table, "", "out of reach", member.NodeId, member.Address);
        table.Write(Console.Out);
        foreach (var stranger in context.Cluster.Strangers) HttpVerb.Remark(stranger);
        var reasons = WhyStopped(context.Cluster, answers.Where(one => one.Answer is null).Select(one => one.Node.Local!));
        foreach (var (node, why) in reasons) HttpVerb.Remark($"node {context.Cluster.NameOf(node)} has stopped: {why}");
        var cutOff = context.Cluster.CutOffSites();
        foreach (var site in cutOff) HttpVerb.Remark(DelayText.OfCut(site));
        // The nodes of such a site would advise kv recover, although the others are serving.
        var connected = answers.Where(answer => !cutOff.Contains(answer.Node.Local!.Site));
        Remark(context, [.. connected.Select(answer => answer.Answer).OfType<NodeStatus>()], reasons.Keys);
        return healthy ? ExitCode.Done : ExitCode.Failed;
    }

    private static async Task<int> OfNamed(VerbContext context)
    {
        var (endpoint, status) = await context.Cluster.AnyNode(context.Cancelled);
        endpoint.Dispose();
        var reachesAll = status.Members.All(member => member.Reachable);
        var healthy = status.Ready && reachesAll && !IsEndangered([status]);
        if (context.WantsJson)
        {
            var nodes = new[] { new { node = endpoint.Place, up = true, status = Json.AsReceived(status) } };
            Json.Write(new { schema = 1, healthy, nodes, slow_nodes = SlowNodesOf([status]), safety = Worst([status]) });
            return healthy ? ExitCode.Done : ExitCode.Failed;
        }
        var table = NewTable();
        AddUp(table, endpoint.Place, status);
        foreach (var member in status.Members.Where(member => member.NodeId != status.NodeId))
            AddDown(table, "", member.Reachable ? "in reach" : "out of reach", member.NodeId, member.Address);
        table.Write(Console.Out);
        Remark(context, [status], explained: []);
        return healthy ? ExitCode.Done : ExitCode.Failed;
    }

    /// <summary>Returns the members that no node reaches, and that have no directory here, as after a partial restore.</summary>
    private static List<NodeStatus.Member> LostMembers(ClusterLayout layout, List<NodeStatus> statuses) =>
    [
        .. from member in statuses.SelectMany(status => status.Members)
           group member by member.NodeId into views
           where layout.Nodes.All(node => node.Id != views.Key) && !views.Any(view => view.Reachable)
           select views.First(),
    ];

    /// <summary>Copies that are only catching up, as after a start, are degraded and not at risk.</summary>
    private static bool IsEndangered(List<NodeStatus> statuses) =>
        Worst(statuses) == AtRisk || CopyProblem.In(statuses).Any(problem => problem.IsDamage);

    private static IEnumerable<object> SlowNodesOf(List<NodeStatus> statuses) =>
        SlowNode.In(statuses).Select(node => node.ToJson());

    /// <summary>Returns the worst safety that a node reports, or null if none does.</summary>
    private static string? Worst(List<NodeStatus> statuses) =>
        Array.Find<string>([AtRisk, "degraded", "safe"], level => statuses.Exists(status => status.Safety == level));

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
    internal static string? DescribeSplit(IEnumerable<NodeStatus> statuses, Func<string, string> nameOf)
    {
        var witnesses = statuses.Where(status => status.AkkaSplit.Count > 0).ToList();
        if (witnesses.Count == 0) return null;
        var witness = witnesses.MinBy(status => status.AkkaSplit.Count)!;
        var others = witness.AkkaSplit.Select(nameOf);
        return $"the Akka.NET cluster is split: node {nameOf(witness.NodeId)} is not in the same one as "
            + $"node {string.Join(", ", others)}. The data is not affected. Stop the nodes of the smaller group, and start them";
    }

    /// <param name="context">The command.</param>
    /// <param name="statuses">The nodes' statuses.</param>
    /// <param name="explained">The ids of the stopped nodes whose own advice has been printed.</param>
    private static void Remark(VerbContext context, List<NodeStatus> statuses, IReadOnlyCollection<string> explained)
    {
        if (statuses.Count == 0) return;
        if (Worst(statuses) is { } worst)
            HttpVerb.Remark(statuses.First(status => status.Safety == worst).Summary);
        foreach (var problem in CopyProblem.In(statuses).Where(problem => !explained.Contains(problem.Node)))
            HttpVerb.Remark(problem.Describe(context.Cluster.NameOf(problem.Node)));
        if (DescribeSplit(statuses, context.Cluster.NameOf) is { } split) HttpVerb.Remark(split);
        MembershipCommands.RemarkWaits(context, statuses.MaxBy(status => status.Waits.Count)!);
        foreach (var backup in DescribeBackups(statuses)) HttpVerb.Remark(backup);
        // A node that is cut off would report every other site as down.
        var connected = statuses.MaxBy(status => status.Members.Count(member => member.Reachable))!;
        foreach (var line in SitesCommand.Describe(connected.Sites)) HttpVerb.Remark(line);
        SitesCommand.RemarkWarnings(connected.SiteWarnings);
        RemarkCopies(statuses[0]);
        RemarkVersion(statuses[0]);
        foreach (var node in SlowNode.In(statuses)) HttpVerb.Remark(node.Describe(context.Cluster.NameOf));
        foreach (var status in statuses.Where(status => status.Fault is not null))
            HttpVerb.Remark($"node {context.Cluster.NameOf(status.NodeId)} fails its readiness check: {status.Fault}");
    }

    /// <summary>Describes each continuous backup by the node that heard of it last.</summary>
    internal static IEnumerable<string> DescribeBackups(IEnumerable<NodeStatus> statuses) =>
        from report in statuses.SelectMany(status => status.Backups)
        group report by report.Name into reports
        let latest = reports.MinBy(one => (one.RestorableThrough is null, one.AgeSeconds))
        select $"{latest.Summary} {latest.Fix}".TrimEnd();

    /// <summary>Prints the nodes that keep the cluster version from being raised.</summary>
    private static void RemarkVersion(NodeStatus status)
    {
        var members = status.Members.Select(member => (Id: member.NodeId, Highest: member.HighestLevel ?? 0)).ToList();
        var next = status.Level + 1;
        if (members.TrueForAll(member => member.Highest < next)) return;
        var behind = members.Where(member => member.Highest < next).Select(member => member.Highest == 0
            ? $"{member.Id} (version unknown)" : $"{member.Id} (version {member.Highest})").ToList();
        HttpVerb.Remark(
            $"the cluster version is {next - 1}; it is raised automatically "
            + (behind.Count == 0
                ? "now that every node supports a higher one"
                : $"once these nodes support a higher one: {string.Join(", ", behind)}"));
    }

    /// <summary>Prints the effective quorum if there are fewer nodes than replicas.</summary>
    private static void RemarkCopies(NodeStatus status)
    {
        var wanted = status.Quorum;
        var now = status.QuorumNow;
        if (now.N == wanted.N) return;
        HttpVerb.Remark(
            $"copies of each key: {now.N}, not {wanted.N}, because there are no more nodes. "
            + $"A read needs {now.R} of them, a write {now.W}. Each node that joins adds one");
    }

    private static TextTable NewTable() => new(
        "node", "state", "id", "remoting", "ring epoch", "partitions", "keys", "bytes", "runtime", "version", "level",
        "items", "events");

    private static void AddUp(TextTable table, string name, NodeStatus status) => table.AddValues(
        name, StateOf(status), status.NodeId, status.Address, status.RingEpoch,
        status.Partitions, status.Keys, status.Bytes, status.Runtime, status.Version,
        status.Level, status.Items, status.Events);

    private static void AddDown(TextTable table, string name, string state, string id, string address) =>
        table.Add(name, state, id, address, "", "", "", "", "", "", "", "", "");

    private static string StateOf(NodeStatus status) => status.Ready ? "up" : "unheard";

    private static string StateOf(LocalNode node) => !node.IsAdmitted && NodeProcess.IsRunning(node) ? "asks to join" : "down";
}
