using System.Diagnostics;
using System.Globalization;
using KvStore.Cli.LocalCluster;
using KvStore.Transport.Processes;

namespace KvStore.Cli.Demo;

/// <summary>
/// A background process that removes the demo's cluster if the demo dies without doing so, as after SIGKILL. Disposal ends it.
/// </summary>
internal sealed class DemoWatchdog : IDisposable
{
    /// <summary>The first argument with which kv runs as the watchdog.</summary>
    public const string Argument = "__demo-watchdog";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly Process _process;

    public DemoWatchdog(ClusterDirectory directory)
    {
        var demo = ProcessIdentity.Of(Environment.ProcessId)!.Value;
        _process = ProcessControl.StartDetached(
            [typeof(DemoWatchdog).Assembly.Location, Argument, $"{demo.Pid}", $"{demo.Started}", directory.Path], log: null);
    }

    /// <summary>Runs as the watchdog of the process with this id and start time.</summary>
    public static int Watch(string pid, string started, string path)
    {
        var directory = ClusterDirectory.At(path);
        if (!DemoCluster.IsDemoDirectory(directory)) return ExitCode.Usage;
        UnixSignals.LeaveTerminal();
        var demo = new ProcessIdentity(
            int.Parse(pid, CultureInfo.InvariantCulture), long.Parse(started, CultureInfo.InvariantCulture));
        while (demo.IsRunning) Thread.Sleep(PollInterval);
        DemoCluster.Remove(directory, directory.Load()?.Nodes ?? []);
        return ExitCode.Done;
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
