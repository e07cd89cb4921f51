using System.Globalization;
using KvStore.Transport.Processes;

namespace KvStore.Cli.LocalCluster;

/// <summary>
/// Slows down a local node or its disk for the playground. Each slowdown has a file in the cluster's directory, which the nodes
/// read: ID.slow identifies a helper process that keeps suspending the node, and ID.slow-disk makes the node delay its syncs.
/// ID.frozen marks a suspended node, because only Linux reports that.
/// <para>Invariant: the helper ends when the node's process does.</para>
/// </summary>
internal static class Slowdowns
{
    /// <summary>The first argument with which kv runs as the helper.</summary>
    public const string HelperArgument = "__stall";

    private static readonly TimeSpan EndsWithin = TimeSpan.FromSeconds(5);

    /// <summary>Suspends a running node for 0.3 s of every 0.5 s.</summary>
    public static void BeginStalls(ClusterDirectory directory, LocalNode node)
    {
        EndStalls(directory, node);
        ForgetFreeze(directory, node);
        using var helper = ProcessControl.StartDetached(
            [typeof(Slowdowns).Assembly.Location, HelperArgument, $"{node.Pid}", $"{node.ProcessStarted}"], log: null);
        if (ProcessIdentity.Of(helper.Id) is not { } identity) return;
        try
        {
            File.WriteAllText(StallFile(directory, node), $"{identity.Pid} {identity.Started}");
        }
        catch
        {
            End(identity, node);
            throw;
        }
    }

    /// <summary>Runs as the helper, until the node has ended.</summary>
    public static int Stall(string pid, string started)
    {
        UnixSignals.LeaveTerminal();
        var node = Parse(pid, started);
        while (node.IsRunning)
        {
            ProcessControl.Suspend(node.Pid);
            Thread.Sleep(300);
            if (node.IsRunning) ProcessControl.Resume(node.Pid);
            Thread.Sleep(200);
        }
        return ExitCode.Done;
    }

    /// <summary>Ends the stalls, if there are any, and resumes the node.</summary>
    public static void EndStalls(ClusterDirectory directory, LocalNode node)
    {
        var file = StallFile(directory, node);
        if (!File.Exists(file)) return;
        // A copied directory refers to the original's processes.
        if (NodeProcess.RunsFrom(directory, node) && File.ReadAllText(file).Split(' ') is [var id, var started]
            && Parse(id, started) is { IsRunning: true } helper)
            End(helper, node);
        File.Delete(file);
    }

    public static void Freeze(ClusterDirectory directory, LocalNode node)
    {
        EndStalls(directory, node);
        File.WriteAllText(FrozenFile(directory, node), "");
        ProcessControl.Suspend(node.Pid);
    }

    public static void Thaw(ClusterDirectory directory, LocalNode node)
    {
        EndStalls(directory, node);
        ProcessControl.Resume(node.Pid);
        ForgetFreeze(directory, node);
    }

    public static void ForgetFreeze(ClusterDirectory directory, LocalNode node) => File.Delete(FrozenFile(directory, node));

    public static void BeginSlowDisk(ClusterDirectory directory, LocalNode node) =>
        File.WriteAllText(DiskFile(directory, node), "");

    public static void EndAll(ClusterDirectory directory, LocalNode node)
    {
        EndStalls(directory, node);
        File.Delete(DiskFile(directory, node));
    }

    private static void End(ProcessIdentity helper, LocalNode node)
    {
        ProcessControl.Kill(helper.Pid);
        SpinWait.SpinUntil(() => !helper.IsRunning, EndsWithin);
        ProcessControl.Resume(node.Pid);
    }

    private static ProcessIdentity Parse(string pid, string started) =>
        int.TryParse(pid, CultureInfo.InvariantCulture, out var id)
        && long.TryParse(started, CultureInfo.InvariantCulture, out var ticks) ? new ProcessIdentity(id, ticks) : default;

    private static string FrozenFile(ClusterDirectory directory, LocalNode node) =>
        Path.Combine(directory.Path, $"{node.Id}.frozen");

    private static string StallFile(ClusterDirectory directory, LocalNode node) =>
        Path.Combine(directory.Path, $"{node.Id}.slow");

    private static string DiskFile(ClusterDirectory directory, LocalNode node) =>
        Path.Combine(directory.Path, $"{node.Id}.slow-disk");
}
