using System.Globalization;
using System.Runtime.InteropServices;

namespace KvStore.Cli;

/// <summary>Lets the commands that accompany background work yield the processor to the nodes on the same machine.</summary>
internal static partial class BackgroundPriority
{
    /// <summary>About a tenth of a busy processor remains.</summary>
    private const int Nice = 10;

    private const string Threads = "/proc/self/task";

    /// <summary>A command that starts nodes must not be listed, because they would inherit its priority.</summary>
    public static void ApplyTo(string[] arguments)
    {
        if (arguments is not ["backup" or "commit" or "transfers", ..] || !OperatingSystem.IsLinux()) return;
        if (GetPriority(0, 0) >= Nice || !Directory.Exists(Threads)) return;
        // On Linux, each thread has its own priority. A failure leaves it unchanged.
        foreach (var thread in Directory.GetDirectories(Threads))
            _ = SetPriority(0, int.Parse(Path.GetFileName(thread), CultureInfo.InvariantCulture), Nice);
    }

    [LibraryImport("libc", EntryPoint = "getpriority")]
    private static partial int GetPriority(int which, int who);

    [LibraryImport("libc", EntryPoint = "setpriority")]
    private static partial int SetPriority(int which, int who, int priority);
}
