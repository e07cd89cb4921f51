using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using KvStore.Transport.Delays;
using KvStore.Transport.Processes;
using Microsoft.Win32.SafeHandles;

namespace KvStore.Cli.LocalCluster;

/// <summary>Starts, suspends and kills background processes on each system. A process that has exited is ignored.</summary>
internal static partial class ProcessControl
{
    /// <summary>
    /// Starts a .NET program that holds none of this process's streams, and outlives its terminal. macOS has no setsid program,
    /// so the new process must call <see cref="UnixSignals.LeaveTerminal"/>.
    /// </summary>
    /// <param name="arguments">The assembly and its arguments.</param>
    /// <param name="log">The file to which its output is appended, except on Windows; null for none.</param>
    /// <param name="network">The file of the emulated network between sites; null for none.</param>
    public static Process StartDetached(IReadOnlyList<string> arguments, string? log, string? network = null)
    {
        // sh and setsid both exec, so the process id is the program's.
        var script = $"exec {(Platform.UsesLinuxCalls ? "setsid " : "")}\"$@\" >>\"$0\" 2>&1 </dev/null";
        var start = new ProcessStartInfo("/bin/sh", ["-c", script, log ?? "/dev/null", .. DotnetProgram.CommandLine(arguments)])
        {
            // The web UI's playground runs this program.
            Environment = { ["KV_UP_PROGRAM"] = typeof(ProcessControl).Assembly.Location },
        };
        if (network is not null) start.Environment[SiteNetwork.Variable] = network;
        SharedMachine.ShortenWarmUp(start.Environment);
        return OperatingSystem.IsWindows() ? StartHidden(arguments, start.Environment) : Process.Start(start)!;
    }

    public static void Kill(int pid)
    {
        if (OperatingSystem.IsWindows()) With(pid, process => process.Kill());
        else UnixSignals.Send(pid, UnixSignals.Kill);
    }

    public static void Suspend(int pid)
    {
        if (OperatingSystem.IsWindows())
        {
            Resume(pid); // Windows counts suspensions
            With(pid, process => _ = NtSuspendProcess(process.SafeHandle));
        }
        else UnixSignals.Send(pid, UnixSignals.Stop);
    }

    public static void Resume(int pid)
    {
        if (OperatingSystem.IsWindows()) With(pid, process => _ = NtResumeProcess(process.SafeHandle));
        else UnixSignals.Send(pid, UnixSignals.Continue);
    }

    /// <summary>Returns the value of a process's option. Returns null without one, and on systems other than Linux.</summary>
    public static string? OptionOf(int pid, string name)
    {
        try
        {
            var arguments = File.ReadAllText($"/proc/{pid}/cmdline").Split('\0');
            return arguments.SkipWhile(argument => argument != name).ElementAtOrDefault(1);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Returns the values that all processes have for an option. Empty on systems other than Linux.</summary>
    public static List<string> OptionsOfAll(string name)
    {
        if (!OperatingSystem.IsLinux()) return [];
        var values = new List<string>();
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            if (!int.TryParse(Path.GetFileName(folder), out var pid)) continue;
            if (OptionOf(pid, name) is { } value) values.Add(value);
        }
        return values;
    }

    /// <summary>
    /// Uses the Windows shell, which gives the process its own console. A direct start would pass on this process's pipes, and
    /// their reader would wait until the node ends. The shell passes on only this process's own environment.
    /// </summary>
    private static Process StartHidden(IReadOnlyList<string> arguments, IDictionary<string, string?> environment)
    {
        foreach (var (name, value) in environment)
            if (Environment.GetEnvironmentVariable(name) != value) Environment.SetEnvironmentVariable(name, value);
        var start = DotnetProgram.StartInfo(arguments);
        start.UseShellExecute = true;
        start.WindowStyle = ProcessWindowStyle.Hidden;
        return Process.Start(start)!;
    }

    private static void With(int pid, Action<Process> act)
    {
        try
        {
            using var process = Process.GetProcessById(pid);
            act(process);
        }
        catch (Exception gone) when (gone is ArgumentException or InvalidOperationException or Win32Exception)
        {
            // It has exited, or is exiting.
        }
    }

    [LibraryImport("ntdll.dll")]
    private static partial int NtSuspendProcess(SafeProcessHandle process);

    [LibraryImport("ntdll.dll")]
    private static partial int NtResumeProcess(SafeProcessHandle process);
}
