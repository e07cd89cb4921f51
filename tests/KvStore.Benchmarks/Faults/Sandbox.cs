using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace KvStore.Benchmarks.Faults;

/// <summary>
/// Runs a benchmark in a child process with a temporary directory. An isolated child also has private network and process
/// namespaces, if the system permits it. Packet filters then cannot affect the machine, and the kernel ends every node when the
/// child ends.
/// </summary>
internal static class Sandbox
{
    private static readonly string[] Unshare = ["--map-root-user", "--net", "--pid", "--mount-proc", "--kill-child"];

    /// <summary>Whether this process is the first of its process namespace, as the child of unshare is.</summary>
    public static bool IsIsolated => Environment.ProcessId == 1;

    /// <param name="childCommand">The child's first argument. The directory and the benchmark's options follow.</param>
    public static int Run(string childCommand, string[] arguments, bool isolate)
    {
        var directory = Directory.CreateTempSubdirectory("kv-bench-");
        string[] command = ["dotnet", typeof(Sandbox).Assembly.Location, childCommand, directory.FullName, .. arguments];
        if (isolate && CanIsolate()) command = ["unshare", .. Unshare, .. command];
        try
        {
            using var child = Process.Start(new ProcessStartInfo(command[0], command[1..]) { RedirectStandardInput = true })!;
            using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
            using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
            child.WaitForExit();
            return child.ExitCode;

            void Stop(PosixSignalContext signal)
            {
                signal.Cancel = true;
                child.StandardInput.Close();
            }
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    /// <summary>Makes the child exit when its input closes, which also happens if the parent is killed.</summary>
    public static void FollowParent()
    {
        Console.CancelKeyPress += (_, key) => key.Cancel = true;
        new Thread(() =>
        {
            Console.OpenStandardInput().CopyTo(Stream.Null);
            Environment.Exit(1);
        }) { IsBackground = true }.Start();
    }

    private static bool CanIsolate()
    {
        try
        {
            Programs.Execute("unshare", [.. Unshare, "ip", "link", "set", "lo", "up"]);
            return true;
        }
        catch (Exception cause) when (cause is IOException or Win32Exception)
        {
            Console.Error.WriteLine($"Network faults cannot run without a private network namespace: {cause.Message.Trim()}");
            return false;
        }
    }
}
