using System.Text;
using KvStore.Transport.Processes;

namespace KvStore.Server;

/// <summary>
/// Does for a node of kv up what Linux's tools and signals do from outside: it leaves the terminal, appends its output to the
/// file <c>log</c> of its folder, and stops when kv creates the file <c>stop</c> there. Owner: the startup code.
/// </summary>
internal static class DetachedNode
{
    private static readonly TimeSpan LooksEvery = TimeSpan.FromMilliseconds(200);

    /// <summary>Call it before anything is printed. Disposing of the result ends the watch for a stop.</summary>
    public static IDisposable Begin(string folder, StopRequest stop)
    {
        UnixSignals.LeaveTerminal();
        if (OperatingSystem.IsWindows()) OpenLog(folder);
        var request = Path.Combine(folder, "stop");
        return new Timer(Look, null, TimeSpan.Zero, LooksEvery);

        void Look(object? state)
        {
            if (File.Exists(request)) stop.Make();
        }
    }

    /// <summary>On other systems, kv has redirected the output.</summary>
    private static void OpenLog(string folder)
    {
        var file = new FileStream(
            Path.Combine(folder, "log"), FileMode.Append, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete,
            bufferSize: 0);
        var log = TextWriter.Synchronized(new LossyOutput(new StreamWriter(file, new UTF8Encoding(false)) { AutoFlush = true }));
        Console.SetOut(log);
        Console.SetError(log);
        // The runtime reports a crash to the original standard error, which is a hidden console.
        AppDomain.CurrentDomain.UnhandledException += (_, crash) => log.WriteLine($"{crash.ExceptionObject}");
    }
}
