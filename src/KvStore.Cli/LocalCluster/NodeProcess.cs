using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using KvStore.Cli.Nodes;
using KvStore.Core.Health;
using KvStore.Transport.Processes;

namespace KvStore.Cli.LocalCluster;

/// <summary>Starts, watches and stops the process of one local node.</summary>
internal static class NodeProcess
{
    private static readonly TimeSpan ReadyWithin = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan KilledWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AnswersWithin = TimeSpan.FromSeconds(20);

    /// <summary>The processes started by this command. Only the parent process can read an exit code.</summary>
    private static readonly ConcurrentDictionary<int, Process> Started = new();

    /// <summary>The logs of those starts, by file name.</summary>
    private static readonly ConcurrentDictionary<string, StartLog> Logs = new();

    /// <summary>Starts the node in its own session, so that it outlives the terminal. Its output goes to its log.</summary>
    /// <param name="init">Whether the cluster is new, so that an empty data directory counts as complete.</param>
    public static LocalNode Start(ClusterDirectory directory, LocalNode node, bool init)
    {
        Slowdowns.EndAll(directory, node);
        Slowdowns.ForgetFreeze(directory, node);
        if (File.Exists(directory.StopFile(node))) File.Delete(directory.StopFile(node));
        node = node with { ServesDynamoDb = LocalPorts.IsFree(node.DynamoDbPort) };
        if (!node.ServesDynamoDb)
            Console.Error.WriteLine(
                $"kv: node {node.Index} starts without its DynamoDB port, because another program uses port {node.DynamoDbPort}. "
                + "To open it, stop that program and restart the node.");
        List<string> arguments = [ServerProgram.Path, "--config", directory.ConfigFile(node)];
        if (init) arguments.Add("--init");
        if (!node.ServesDynamoDb) arguments.AddRange(["--set", "kv-store.listeners.dynamodb.enabled=off"]);
        node = node with { StopFile = Platform.UsesLinuxCalls ? null : directory.StopFile(node) };
        if (node.StopFile is not null) arguments.Add("--detached");
        Logs[directory.LogFile(node)] = StartLog.FromEndOf(directory.LogFile(node));
        var process = ProcessControl.StartDetached(
            arguments, directory.LogFile(node), node.Site is null ? null : directory.NetworkFile);
        Started[process.Id] = process;
        var identity = ProcessIdentity.Of(process.Id)
            ?? throw new CliException(
                ExitCode.Failed, $"node {node.Index} stopped at once. Its log:\n{LogTail(directory, node)}");
        return node with { Pid = process.Id, ProcessStarted = identity.Started };
    }

    public static bool IsRunning(LocalNode node) => node.Process.IsRunning;

    /// <summary>
    /// Returns whether the node runs from this directory. A copied directory refers to the original's processes.
    /// </summary>
    public static bool RunsFrom(ClusterDirectory directory, LocalNode node) =>
        IsRunning(node) && (node.StopFile is { } file
            ? Path.GetRelativePath(file, directory.StopFile(node)) == "." // ignores case where the system does
            : ProcessControl.OptionOf(node.Pid, "--config") == directory.ConfigFile(node));

    /// <summary>
    /// Returns whether a node started by this command exited with code 0: it was stopped or is no longer a member. Its main
    /// thread is a zombie before the other threads have ended, so the exit code may take a moment.
    /// </summary>
    public static bool HasEndedInOrder(LocalNode node) =>
        Started.TryGetValue(node.Pid, out var process) && !IsRunning(node) && process.WaitForExit(ReadyWithin)
        && process.ExitCode == 0;

    /// <summary>Waits for a node that this command has started, for as long as <see cref="StartWait"/> allows.</summary>
    public static async Task WaitUntilReady(
        ClusterDirectory directory, LocalNode node, ClientCredentials keys, CancellationToken cancelled)
    {
        using var http = keys.For(directory, node).NewClient($"127.0.0.1:{node.HttpPort}", AnswersWithin);
        var address = new Uri("/health/ready", UriKind.Relative);
        var wait = WaitFor(directory, node);
        var waited = Stopwatch.StartNew();
        while (true)
        {
            if (!IsRunning(node))
                throw new CliException(ExitCode.Failed,
                    $"node {node.Index} stopped before it was ready. Its log:\n{LogTail(directory, node)}");
            if (await WhyNotReady(http, address, cancelled) is not { } reason) return;
            // Such a node serves, and its wait may take hours or depend on nodes that stay down.
            if (reason is StartupCheck.Alone or StartupCheck.Joining or StartupCheck.CatchingUp) return;
            if (wait.IsOver(waited.Elapsed, reason))
                throw new CliException(ExitCode.Failed,
                    $"node {node.Index} was not ready in {StartWait.Limit.TotalSeconds} s and was stopped. "
                    + $"{reason.Trim()} Its log:\n{LogTail(directory, node)}".TrimStart());
            await Task.Delay(50, cancelled);
        }
    }

    public static StartWait WaitFor(ClusterDirectory directory, LocalNode node) =>
        new(LogOf(directory, node), clause => Console.Error.WriteLine($"node {node.Index} {clause}"));

    public static void AskToStop(LocalNode node)
    {
        if (!IsRunning(node)) return;
        try
        {
            if (node.StopFile is { } file) File.WriteAllText(file, "");
            else UnixSignals.Send(node.Pid, UnixSignals.Terminate);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            // Its folder was moved, or its disk is full. On Windows, Stop kills the node in the end.
            if (!OperatingSystem.IsWindows()) UnixSignals.Send(node.Pid, UnixSignals.Terminate);
        }
        ProcessControl.Resume(node.Pid); // a suspended process would not notice
    }

    /// <summary>Stops the node. Returns false if it had to be killed.</summary>
    public static bool Stop(LocalNode node, TimeSpan maxWait)
    {
        AskToStop(node);
        var waited = Stopwatch.StartNew();
        while (IsRunning(node) && waited.Elapsed < maxWait) Thread.Sleep(20);
        if (!IsRunning(node)) return true;
        Kill(node);
        return false;
    }

    /// <summary>
    /// Kills the node, and waits for its exit. Only the parent process sees when the last thread has ended, which releases the
    /// node's ports and files.
    /// </summary>
    public static void Kill(LocalNode node)
    {
        if (IsRunning(node)) ProcessControl.Kill(node.Pid);
        if (Started.TryGetValue(node.Pid, out var process)) process.WaitForExit(ReadyWithin);
        else SpinWait.SpinUntil(() => !IsRunning(node), KilledWithin);
    }

    /// <summary>Returns null if the node is ready, and an empty text if it does not respond, or another one does.</summary>
    private static async Task<string?> WhyNotReady(HttpClient http, Uri address, CancellationToken cancelled)
    {
        try
        {
            using var answer = await http.GetAsync(address, cancelled);
            if (answer.StatusCode == HttpStatusCode.MisdirectedRequest) return "";
            return answer.IsSuccessStatusCode ? null : await answer.Content.ReadAsStringAsync(cancelled);
        }
        catch (HttpRequestException)
        {
            return "";
        }
        catch (OperationCanceledException) when (!cancelled.IsCancellationRequested)
        {
            return "";
        }
    }

    public static string LogTail(ClusterDirectory directory, LocalNode node) => LogOf(directory, node).Tail();

    /// <summary>Returns the logs of those nodes that have stopped, each after a line break.</summary>
    public static string LogsOfStopped(ClusterDirectory directory, IEnumerable<LocalNode> nodes) => string.Concat(
        nodes.Where(node => !IsRunning(node))
            .Select(node => $"\nNode {node.Index} has stopped. Its log:\n{LogTail(directory, node)}"));

    /// <summary>Returns the log since this command has started the node, or else all of it.</summary>
    public static StartLog LogOf(ClusterDirectory directory, LocalNode node) =>
        Logs.GetValueOrDefault(directory.LogFile(node)) ?? new StartLog(directory.LogFile(node));
}
