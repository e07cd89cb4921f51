using KvStore.Transport.Processes;

namespace KvStore.Server;

/// <summary>The process's controlling terminal, regardless of where its output goes.</summary>
internal static class Terminal
{
    /// <summary>The index of tty_nr among the fields after the process name in /proc/PID/stat (proc(5)).</summary>
    private const int Number = 4;

    /// <summary>Whether the process has a controlling terminal. Service managers and kv up start it without one.</summary>
    public static bool IsThere()
    {
        if (!Platform.UsesLinuxCalls) return true;
        var stat = File.ReadAllText("/proc/self/stat");
        return stat[(stat.LastIndexOf(')') + 2)..].Split(' ')[Number] != "0";
    }
}
