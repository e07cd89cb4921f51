using System.CommandLine;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Membership;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;

namespace KvStore.Cli.Demo;

/// <summary>
/// kv play: the actions of the web UI's playground. A node runs this command instead of sending signals itself, so that
/// only kv manages the files and processes of a local cluster.
/// </summary>
internal static class PlayCommand
{
    public static Command Create()
    {
        var action = new Argument<string>("action")
        {
            Description = "stop kills the node, freeze suspends it, start and thaw undo these. "
                + "slow keeps stalling it, slow-disk delays its syncs, speed-up undoes both. "
                + "join starts a new node with this one as its seed. "
                + "cut cuts off a site, reconnect undoes that, and delay sets the round trip between sites",
        };
        action.AcceptOnlyFromAmong(
            "stop", "start", "freeze", "thaw", "slow", "slow-disk", "speed-up", "join", "cut", "reconnect", "delay");
        var target = new Argument<string>("target")
        {
            Description = "a node's number in kv status; a site for cut, reconnect, stop or start; a time such as 40ms for delay",
        };
        var data = DataOption.Create();
        var json = new Option<bool>("--json") { Description = "print the result as a JSON object" };
        var command = new Command(
            "play", "Stop, freeze or slow down a node on this machine, or cut off a site, as the web UI's playground does.")
        {
            action, target, data, json,
        };
        command.SetAction(async (parsed, cancelled) =>
        {
            var directory = ClusterDirectory.At(parsed.GetValue(data));
            var cluster = directory.Load()
                ?? throw new CliException(
                    ExitCode.NothingThere,
                    $"there is no cluster in {directory.Path}; nothing was done. {ClusterDirectory.HowToSelect}");
            var chosen = parsed.GetRequiredValue(action);
            var named = parsed.GetRequiredValue(target);
            var message = chosen switch
            {
                "cut" or "reconnect" => await SetCut(directory, cluster, named, isCut: chosen == "cut"),
                "delay" => await SetDelay(directory, cluster, named),
                "stop" or "start" when cluster.Sites?.Contains(named) == true =>
                    await OnSite(directory, cluster, chosen, named, cancelled),
                _ => await OnNode(directory, cluster, chosen, named, cancelled),
            };
            if (parsed.GetValue(json)) Json.Write(new { schema = 1, outcome = "done", message });
            else Console.WriteLine(message);
            return ExitCode.Done;
        });
        return command;
    }

    private static async Task<string> OnNode(
        ClusterDirectory directory, ClusterLayout cluster, string action, string number, CancellationToken cancelled)
    {
        var node = cluster.Active.FirstOrDefault(node => $"{node.Index}" == number)
            ?? throw new CliException(
                ExitCode.Usage,
                $"there is no node {number}; nothing was done. {Installation.Kv} status shows the nodes.");
        if (action is "start" or "join") await TwinNodes.RequireNone(directory, cluster, cancelled);
        return action switch
        {
            "start" => Start(directory, cluster, node),
            "join" => await Join(directory, cluster, node, cancelled),
            "freeze" => Apply(directory, node, Slowdowns.Freeze, "is frozen"),
            "thaw" => Apply(directory, node, Slowdowns.Thaw, "runs again"),
            "slow" => Apply(directory, node, Slowdowns.BeginStalls, "is suspended for 0.3 s of every 0.5 s"),
            "slow-disk" => Apply(directory, node, Slowdowns.BeginSlowDisk, "has a slow disk; writes will reveal it"),
            "speed-up" => Apply(directory, node, Slowdowns.EndAll, "is no longer slowed down"),
            _ => Apply(directory, node, Kill, "was killed; its data stays"),
        };
    }

    /// <summary>Stops the running nodes of a site, or starts the stopped ones.</summary>
    private static async Task<string> OnSite(
        ClusterDirectory directory, ClusterLayout cluster, string action, string site, CancellationToken cancelled)
    {
        var results = new List<string>();
        foreach (var node in cluster.Active.Where(node => node.Site == site && NodeProcess.IsRunning(node) == (action == "stop")))
            results.Add(await OnNode(directory, directory.Load() ?? cluster, action, $"{node.Index}", cancelled));
        return results.Count > 0 ? string.Join('\n', results) : throw new CliException(
            ExitCode.Failed, $"site {site} has no node to {action}; nothing was done. {Installation.Kv} status shows the nodes.");
    }

    private static async Task<string> SetCut(ClusterDirectory directory, ClusterLayout cluster, string site, bool isCut)
    {
        cluster.RequireSites(site);
        var network = directory.NetworkOf(cluster)!;
        var others = network.CutOff.Except([site]);
        await (network with { CutOff = isCut ? [.. others, site] : [.. others] }).Apply(directory.NetworkFile);
        return isCut ? $"site {site} is cut off from the other sites; clients still reach it" : $"site {site} is reconnected";
    }

    private static async Task<string> SetDelay(ClusterDirectory directory, ClusterLayout cluster, string delay)
    {
        cluster.RequireSites();
        var network = directory.NetworkOf(cluster)!;
        network = network with { RoundTripsMs = DelayText.RoundTrips(delay, network) };
        await network.Apply(directory.NetworkFile);
        return DelayText.Of(network);
    }

    private static string Start(ClusterDirectory directory, ClusterLayout cluster, LocalNode node)
    {
        if (NodeProcess.IsRunning(node))
            throw new CliException(
                ExitCode.Failed, $"node {node.Index} is already running; nothing was started. If it is frozen, thaw it.");
        LocalPorts.RequireFree([node], LocalPorts.StopTheOther);
        directory.Save(cluster.With(NodeProcess.Start(directory, node, init: false)));
        return $"node {node.Index} is starting; its log is {node.Index}/log";
    }

    private static void Kill(ClusterDirectory directory, LocalNode node)
    {
        Slowdowns.EndStalls(directory, node);
        NodeProcess.Kill(node);
    }

    private static string Apply(
        ClusterDirectory directory, LocalNode node, Action<ClusterDirectory, LocalNode> change, string result)
    {
        RequireRunning(directory, node);
        change(directory, node);
        return $"node {node.Index} {result}";
    }

    private static void RequireRunning(ClusterDirectory directory, LocalNode node)
    {
        if (!NodeProcess.RunsFrom(directory, node))
            throw new CliException(
                ExitCode.Failed, $"node {node.Index} does not run from {directory.Path}; nothing was done. Start it first.");
    }

    private static async Task<string> Join(
        ClusterDirectory directory, ClusterLayout cluster, LocalNode seed, CancellationToken cancelled)
    {
        if (cluster.Nodes.Count(NodeProcess.IsRunning) >= UpCommand.MaxNodes)
            throw new CliException(
                ExitCode.Failed, $"{UpCommand.MaxNodes} nodes are already running; nothing was started. Remove one first.");
        using var endpoint = new NodeHttpClient($"127.0.0.1:{seed.HttpPort}", directory.KeysOf(cluster).For(directory, seed));
        var (joiningNode, _) = await LocalJoin.Start(
            directory, cluster, endpoint, await endpoint.GetStatus(cancelled), site: null, cancelled);
        return $"node {joiningNode.Index} runs and waits; nothing moves before the plan is committed on node {seed.Index}";
    }
}
