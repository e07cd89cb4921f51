using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using KvStore.Cli.Backups.Restore;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Cli.Upgrades;
using KvStore.Core.Buckets;
using KvStore.Http.Contracts.Nodes;
using KvStore.Transport.Delays;

namespace KvStore.Cli.LocalCluster;

/// <summary>kv up: a cluster of node processes on this machine.</summary>
internal static class UpCommand
{
    public const string Name = "up";
    public const int MaxNodes = 20;

    private const int DefaultNodes = 3;
    private static readonly TimeSpan ConnectedWithin = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan StopsWithin = TimeSpan.FromSeconds(5);

    public static Command Create()
    {
        var nodes = new Option<int?>("--nodes") { Description = "number of nodes of a new cluster (default: 3)" };
        RequireRange(nodes, 1, MaxNodes);
        var offset = new Option<int>("--port-offset")
        {
            Description = "added to every port, for a second cluster on this machine",
        };
        RequireRange(offset, 0, 50_000);
        var data = DataOption.Create();
        var detach = new Option<bool>("--detach")
        {
            Description = $"run the cluster in the background. {Installation.Kv} down stops it",
        };
        var tls = new Option<bool>("--tls") { Description = "use TLS in a new cluster. The certificates are made in DIR/tls" };
        var policy = Choice(
            "--policy", "policy of a new cluster's default bucket: siblings (the default), lww or strong",
            [.. Enum.GetValues<BucketPolicy>().Select(PolicyNames.Of)], PolicyNames.All);
        var placement = Choice(
            "--placement", "key placement of a new cluster's default bucket: tag (the default), key or together",
            [.. Enum.GetValues<KeyPlacement>().Select(PlacementNames.Of)], PlacementNames.All);
        var json = new Option<bool>("--json") { Description = "print the addresses as a JSON object" };
        var sites = new SiteOptions();
        var command = new Command(Name, "Start a cluster on this machine, or restart its stopped nodes.")
        {
            nodes, offset, data, detach, tls, policy, placement, sites.Count, sites.Delay, sites.Jitter, json,
        };
        var restore = new UpRestoreOptions();
        restore.AddTo(command, excluded: [nodes, policy, placement, sites.Count]);
        command.SetAction(async (parsed, cancelled) =>
        {
            var directory = ClusterDirectory.At(parsed.GetValue(data));
            var size = parsed.GetValue(nodes) ?? Math.Max(DefaultNodes, sites.CountIn(parsed));
            var cluster = await restore.Prepare(parsed, directory, parsed.GetValue(offset), parsed.GetValue(tls), cancelled);
            cluster ??= directory.Load() is { } known
                ? await LocalRing.Follow(directory, known, cancelled)
                : ClusterLayout.New(size, parsed.GetValue(offset), parsed.GetValue(tls)).InSites(sites.CountIn(parsed))
                    with { Policy = parsed.GetValue(policy), Placement = parsed.GetValue(placement) };
            RequireSame(directory, policy, parsed, cluster.Policy ?? PolicyNames.Of(BucketPolicy.Siblings));
            RequireSame(directory, placement, parsed, cluster.Placement ?? PlacementNames.Of(KeyPlacement.Tag));
            if (parsed.GetValue(tls) && !cluster.HasTls)
                throw new CliException(
                    ExitCode.Failed, $"the cluster in {directory.Path} has no TLS; nothing was started. Use another --data.");
            var wanted = parsed.GetValue(offset);
            var isOtherOffset = wanted != 0 && wanted != cluster.PortOffset;
            if (isOtherOffset)
                HttpVerb.Remark($"warning: the cluster in {directory.Path} keeps its port offset, {cluster.PortOffset}");
            var call = new Call(
                parsed.GetValue(nodes) ?? cluster.Active.Count(), parsed.GetValue(detach), parsed.GetValue(json),
                parsed.GetValue(data), sites.NetworkOf(directory, cluster, parsed));
            return await Run(directory, cluster, call, cancelled);
        });
        return command;
    }

    /// <summary>Reads the text, because asking for the value throws in a validator if the text is no number.</summary>
    private static void RequireRange(Option option, int least, int most) => option.Validators.Add(result =>
    {
        if (result.Tokens is not [var given]) return;
        var isNumber = int.TryParse(given.Value, CultureInfo.InvariantCulture, out var number);
        if (!isNumber || number < least || number > most) result.AddError($"{option.Name} must be {least} to {most}.");
    });

    private static Option<string?> Choice(string name, string description, string[] values, string listed)
    {
        var option = new Option<string?>(name) { Description = description };
        option.CompletionSources.Add(values);
        option.Validators.Add(result =>
        {
            if (!values.Contains(result.GetValueOrDefault<string?>())) result.AddError($"{name} must be {listed}.");
        });
        return option;
    }

    /// <summary>Refuses an option that differs from the value with which the cluster was created.</summary>
    private static void RequireSame(ClusterDirectory directory, Option<string?> option, ParseResult parsed, string has)
    {
        if ((parsed.GetValue(option) ?? has) == has) return;
        throw new CliException(
            ExitCode.Failed,
            $"the cluster in {directory.Path} has the {option.Name[2..]} {has}, which cannot change; nothing was started. "
            + $"Leave out {option.Name}, or use another --data.");
    }

    private static async Task<int> Run(ClusterDirectory directory, ClusterLayout cluster, Call call, CancellationToken cancelled)
    {
        var has = cluster.Active.Count();
        if (has != call.Nodes)
            throw new CliException(ExitCode.Failed,
                $"the cluster in {directory.Path} has {has} nodes, not {call.Nodes}; nothing was started. "
                + $"Leave out --nodes, or use another --data. {Installation.Kv} join adds a node.");

        if (directory.Load() is not null) await TwinNodes.RequireNone(directory, cluster, cancelled);
        var missing = cluster.Active.Where(node => !NodeProcess.IsRunning(node)).ToList();
        // Beside running nodes, each one that can start is needed, because it may give them their majority back.
        if (missing.Count == has)
            LocalPorts.RequireFree(missing, directory.Load() is null ? LocalPorts.StopOrMove : LocalPorts.StopTheOther);
        if (call.Network is not null) directory.Save(call.Network);
        var isFirst = !cluster.IsFounded;

        // The start deletes the plan. A kv up that continues an interrupted restore finds the warnings there too.
        var plan = cluster.IsRestoring ? PhysicalPlanning.TryRead(directory.RestorePlanFile) : null;
        if (missing.Count == 0)
            await Console.Error.WriteLineAsync(
                $"the cluster in {directory.Path} is already running; nothing was started", CancellationToken.None);
        else cluster = await Start(directory, cluster, missing, cancelled);

        var network = directory.NetworkOf(cluster);
        var isAsRequested = network is { CutOff.Count: > 0 } || await UntilConnected(directory, cluster, cancelled);
        RequireRunning(directory, cluster);
        Print(cluster, directory.KeysOf(cluster).Scheme, call.WantsJson);
        if (network is not null) await Console.Error.WriteLineAsync(DelayText.Of(network), CancellationToken.None);
        foreach (var site in network?.CutOff ?? [])
            await Console.Error.WriteLineAsync(DelayText.OfCut(site), CancellationToken.None);
        if (cluster.HasTls)
            await Console.Error.WriteLineAsync(
                $"redis-cli --tls and curl need --cacert {Path.Combine(directory.CertificateFolder, "ca.pem")}",
                CancellationToken.None);
        if (isFirst) FirstSteps.Show(directory, cluster, call.Data);
        if (!isAsRequested)
            HttpVerb.Remark(
                "the nodes are running, but cannot all reach each other, so requests may fail. "
                + $"{Installation.Kv} status shows their state.");
        var ofRestore = plan is null ? ExitCode.Done : UpRestoreOptions.Report(plan);
        if (call.Detach) return isAsRequested ? ofRestore : ExitCode.Unknown;
        await Console.Error.WriteLineAsync("Ctrl-C stops the cluster.", CancellationToken.None);
        // Closing the terminal stops the cluster, as Ctrl-C does.
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        using var disconnect = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
        {
            signal.Cancel = true;
            stop.Cancel();
        });
        await StaysUntilCancelled(directory, cluster, stop.Token);
        // Reload the layout, because nodes may have joined since the start.
        DownCommand.StopAll(directory, directory.Load() ?? cluster);
        return ofRestore;
    }

    private static async Task<ClusterLayout> Start(
        ClusterDirectory directory, ClusterLayout cluster, List<LocalNode> missing, CancellationToken cancelled)
    {
        var started = new List<LocalNode>();
        var areOthersRunning = missing.Count < cluster.Active.Count();
        try
        {
            directory.WriteNodeFiles(cluster);
            if (!areOthersRunning) directory.HealNetworkPartition();
            if (!areOthersRunning && !cluster.IsConverted) DirectoryUpgrade.RunIfNeeded(missing.Select(directory.DataFolder));
            foreach (var node in missing)
            {
                var running = NodeProcess.Start(directory, node, init: !cluster.IsFounded);
                started.Add(running);
                cluster = cluster.With(running);
                directory.Save(cluster);
            }
            cluster = await UntilReady(directory, cluster, started, cancelled);
        }
        catch (CliException problem) when (areOthersRunning && cluster.IsFounded)
        {
            // A node that has started may be the one that gives the running nodes their majority back.
            throw new CliException(
                problem.ExitCode,
                $"{problem.Message.TrimEnd()}\nThe other nodes keep running; {Installation.Kv} status shows their state.");
        }
        catch
        {
            // Stop the nodes started here, so that no partial cluster remains.
            foreach (var node in started)
            {
                NodeProcess.Stop(node, StopsWithin);
                cluster = cluster.With(node with { Pid = 0, ProcessStarted = 0 });
            }
            directory.Save(cluster);
            throw;
        }

        var wasRestoring = cluster.IsRestoring;
        cluster = cluster with { IsFounded = true, IsRestoring = false, IsConverted = cluster.IsConverted || !areOthersRunning };
        directory.Save(cluster);
        if (wasRestoring) directory.EndRestore(cluster);
        return cluster;
    }

    /// <summary>
    /// Waits until the members are ready. A node may have left the ring without the local layout recording it. Such a node exits,
    /// or becomes ready with its old ring if it was stopped before it learned of the change. The other nodes' ring distinguishes
    /// both cases from a failure.
    /// </summary>
    private static async Task<ClusterLayout> UntilReady(
        ClusterDirectory directory, ClusterLayout cluster, List<LocalNode> started, CancellationToken cancelled)
    {
        var ended = new List<(LocalNode Node, CliException Problem)>();
        // Do not wait for a node that has not been admitted to the ring yet.
        foreach (var node in started.Where(node => node.IsAdmitted))
        {
            try
            {
                await NodeProcess.WaitUntilReady(directory, node, directory.KeysOf(cluster), cancelled);
                await Console.Error.WriteLineAsync($"node {node.Index} is ready", CancellationToken.None);
            }
            catch (CliException problem) when (NodeProcess.HasEndedInOrder(node))
            {
                ended.Add((node, problem));
            }
            catch (CliException problem)
            {
                // The cause may be another node's refusal to start.
                var others = NodeProcess.LogsOfStopped(directory, started.Where(other => other.Id != node.Id));
                throw new CliException(problem.ExitCode, problem.Message + others);
            }
        }
        if (ended.Count == 0 && !cluster.IsFounded) return cluster;
        cluster = await LocalRing.FollowNewest(directory, cluster, cancelled);
        var members = cluster.Active.Select(node => node.Id).ToHashSet();
        if (ended.Find(end => members.Contains(end.Node.Id)).Problem is { } failure) throw failure;
        foreach (var node in started.Where(node => !members.Contains(node.Id)))
        {
            if (NodeProcess.IsRunning(node)) NodeProcess.Stop(node, StopsWithin);
            await Console.Error.WriteLineAsync(
                $"node {node.Index} has left the ring and was not started; its data was not changed", CancellationToken.None);
        }
        return cluster;
    }

    /// <summary>
    /// Waits until the nodes can reach each other, which writes require and which happens shortly after they are ready. Returns
    /// false if a running node is still reported as unreachable after the timeout.
    /// </summary>
    private static async Task<bool> UntilConnected(ClusterDirectory directory, ClusterLayout cluster, CancellationToken cancelled)
    {
        var nodes = ClusterAccess.Local(directory);
        try
        {
            for (var waited = Stopwatch.StartNew(); waited.Elapsed < ConnectedWithin; await Task.Delay(50, cancelled))
            {
                var answers = await nodes.AskAll<NodeStatus>(HttpMethod.Get, "/v1/status", cancelled);
                var running = cluster.Active.Where(node => node.IsAdmitted && NodeProcess.IsRunning(node))
                    .Select(node => node.Id).ToHashSet();
                var members = answers.SelectMany(answer => answer.Answer?.Members ?? []);
                if (members.All(member => member.Reachable || !running.Contains(member.NodeId))) return true;
            }
            return false;
        }
        catch (CliException refused)
        {
            HttpVerb.Remark($"warning: the nodes are running, but their status cannot be read: {refused.Message}");
            return true;
        }
    }

    /// <summary>A node can be ready before it meets the peer that rejects it.</summary>
    private static void RequireRunning(ClusterDirectory directory, ClusterLayout cluster)
    {
        var stopped = cluster.Active.Where(node => node.IsAdmitted && !NodeProcess.IsRunning(node));
        if (stopped.FirstOrDefault(node => !NodeProcess.HasEndedInOrder(node)) is not { } failed) return;
        throw new CliException(
            ExitCode.Failed,
            $"node {failed.Index} has stopped. Its log:\n{NodeProcess.LogTail(directory, failed)}"
            + NodeProcess.LogsOfStopped(directory, stopped.Where(node => node.Id != failed.Id))
            + $"\nThe other nodes keep running; {Installation.Kv} status shows their state.");
    }

    private static void Print(ClusterLayout cluster, string scheme, bool json)
    {
        if (json)
        {
            Json.Write(new
            {
                schema = 1,
                nodes = cluster.Active.Select(node => new
                {
                    node = node.Index,
                    node_id = node.Id,
                    redis = $"127.0.0.1:{node.RespPort}",
                    http = $"{scheme}://127.0.0.1:{node.HttpPort}",
                    console = $"127.0.0.1:{node.ConsolePort}",
                    remoting = $"127.0.0.1:{node.RemotingPort}",
                    pid = node.Pid,
                    dynamodb = DynamoDbOf(node),
                    site = node.Site,
                }),
            });
            return;
        }
        var table = new TextTable(["node", "redis", "http", "console", "remoting", "pid", "dynamodb", .. IfSites("site")]);
        foreach (var node in cluster.Active)
            table.Add([$"{node.Index}", $"127.0.0.1:{node.RespPort}", $"{scheme}://127.0.0.1:{node.HttpPort}",
                $"127.0.0.1:{node.ConsolePort}", $"127.0.0.1:{node.RemotingPort}", $"{node.Pid}", DynamoDbOf(node) ?? "-",
                .. IfSites($"{node.Site}")]);
        table.Write(Console.Out);

        string[] IfSites(string cell) => cluster.Sites is null ? [] : [cell];

        string? DynamoDbOf(LocalNode node) => node.ServesDynamoDb ? $"{scheme}://127.0.0.1:{node.DynamoDbPort}" : null;
    }

    private static async Task StaysUntilCancelled(ClusterDirectory directory, ClusterLayout cluster, CancellationToken cancelled)
    {
        var dead = new HashSet<int>();
        while (!cancelled.IsCancellationRequested)
        {
            foreach (var node in cluster.Active.Where(node => !NodeProcess.IsRunning(node) && dead.Add(node.Index)))
                await Console.Error.WriteLineAsync(
                    $"kv: node {node.Index} has stopped. The reason is in its log: {node.Index}/log. "
                    + $"{Installation.Kv} up --detach starts it again.", CancellationToken.None);
            // Another process may have restarted nodes, so reload the layout.
            if (dead.Count == cluster.Active.Count() && !(directory.Load() ?? cluster).Active.Any(NodeProcess.IsRunning))
                throw new CliException(ExitCode.Failed, "all nodes have stopped; the reasons are in their logs.");
            await Task.WhenAny(Task.Delay(TimeSpan.FromSeconds(1), cancelled));
        }
    }

    private sealed record Call(int Nodes, bool Detach, bool WantsJson, string? Data, NetworkConditions? Network);
}
