using System.Diagnostics;
using System.Globalization;

namespace KvStore.Cli.LocalCluster;

/// <summary>
/// Slows down a local node or its disk for the playground. Each slowdown has a file in the cluster's directory, which the nodes
/// read: ID.slow identifies a helper process that keeps suspending the node, and ID.slow-disk makes the node delay its syncs.
/// <para>Invariant: the helper ends when the node's process does.</para>
/// </summary>
internal static class Slowdowns
{
    /// <summary>
    /// The working directory belongs to this one process, even if its id is reused. A process that has exited has no exe.
    /// </summary>
    private const string StallLoop =
        "cd /proc/$0 && while [ -e exe ] && kill -STOP $0; do sleep 0.3; [ -e exe ] && kill -CONT $0; sleep 0.2; done";

    private static readonly TimeSpan EndsWithin = TimeSpan.FromSeconds(5);

    /// <summary>Suspends a running node for 0.3 s of every 0.5 s.</summary>
    public static void BeginStalls(ClusterDirectory directory, LocalNode node)
    {
        EndStalls(directory, node);
        // sh and setsid both exec, so the process id is the helper's.
        using var helper = Process.Start(
            "/bin/sh", ["-c", "exec setsid /bin/sh -c \"$0\" \"$1\" >/dev/null 2>&1 </dev/null", StallLoop, $"{node.Pid}"]);
        try
        {
            File.WriteAllText(StallFile(directory, node), $"{helper.Id} {ProcessStat.Of(helper.Id)?.Started}");
        }
        catch
        {
            End(helper.Id, node);
            throw;
        }
    }

    /// <summary>Ends the stalls, if there are any, and resumes the node.</summary>
    public static void EndStalls(ClusterDirectory directory, LocalNode node)
    {
        var file = StallFile(directory, node);
        if (!File.Exists(file)) return;
        // A copied directory refers to the original's processes.
        if (NodeProcess.RunsFrom(directory, node) && File.ReadAllText(file).Split(' ') is [var id, var started]
            && int.TryParse(id, CultureInfo.InvariantCulture, out var pid)
            && ProcessStat.Of(pid) is { } stat && $"{stat.Started}" == started)
            End(pid, node);
        File.Delete(file);
    }

    public static void BeginSlowDisk(ClusterDirectory directory, LocalNode node) =>
        File.WriteAllText(DiskFile(directory, node), "");

    public static void EndAll(ClusterDirectory directory, LocalNode node)
    {
        EndStalls(directory, node);
        File.Delete(DiskFile(directory, node));
    }

    private static void End(int helper, LocalNode node)
    {
        NodeProcess.Signal(helper, NodeProcess.SigKill);
        SpinWait.SpinUntil(() => ProcessStat.Of(helper) is not { IsZombie: false }, EndsWithin);
        NodeProcess.Signal(node.Pid, NodeProcess.SigCont);
    }

    private static string StallFile(ClusterDirectory directory, LocalNode node) =>
        Path.Combine(directory.Path, $"{node.Id}.slow");

    private static string DiskFile(ClusterDirectory directory, LocalNode node) =>
        Path.Combine(directory.Path, $"{node.Id}.slow-disk");
}
