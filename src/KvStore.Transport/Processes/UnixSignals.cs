using System.Runtime.InteropServices;

namespace KvStore.Transport.Processes;

/// <summary>The signals of Linux and macOS, whose numbers partly differ. Windows has none.</summary>
internal static partial class UnixSignals
{
    public const int HangUp = 1, Quit = 3, Kill = 9, Alarm = 14, Terminate = 15, FileSize = 25;

    public static int Stop => OperatingSystem.IsMacOS() ? 17 : 19;

    public static int Continue => OperatingSystem.IsMacOS() ? 19 : 18;

    /// <summary>SIGUSR1 and SIGUSR2.</summary>
    public static int[] User => OperatingSystem.IsMacOS() ? [30, 31] : [10, 12];

    /// <summary>SIGPWR, where it exists.</summary>
    public static int[] Power => Platform.UsesLinuxCalls ? [30] : [];

    /// <summary>Sends a signal. The result is ignored, because the process may already have exited.</summary>
    public static void Send(int pid, int signal) => _ = SendSignal(pid, signal);

    /// <summary>Leaves the terminal's session, so that its signals no longer reach this process.</summary>
    public static void LeaveTerminal()
    {
        // The call fails if the process already leads a session.
        if (!OperatingSystem.IsWindows()) _ = NewSession();
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int SendSignal(int pid, int signal);

    [LibraryImport("libc", EntryPoint = "setsid")]
    private static partial int NewSession();
}
