using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace KvStore.Transport.Processes;

/// <summary>One process of this machine, even if its id is reused.</summary>
/// <param name="Pid">Its id, or 0 for no process.</param>
/// <param name="Started">Its start: Linux's clock ticks since boot, or in portable code the ticks of a UTC date.</param>
internal readonly record struct ProcessIdentity(int Pid, long Started)
{
    /// <summary>On Linux, each .NET process derives start dates from its own estimate of the boot time.</summary>
    private static readonly long Tolerance = OperatingSystem.IsLinux() ? TimeSpan.TicksPerSecond : 0;

    public bool IsRunning => Pid != 0 && (IsPortable
        ? StartDateOf(Pid) is { } date && Math.Abs(date - Started) <= Tolerance
        : StatOf(Pid) is (not ("Z" or "X"), var ticks) && ticks == Started);

    /// <summary>Whether the process is suspended; null in portable code, which cannot tell.</summary>
    public bool? IsSuspended => IsPortable ? null : StatOf(Pid) is ("T", _);

    private bool IsPortable => !OperatingSystem.IsLinux() || Started > DateTime.UnixEpoch.Ticks;

    /// <summary>Returns null if there is no such process.</summary>
    public static ProcessIdentity? Of(int pid) => Of(pid, isPortable: !Platform.UsesLinuxCalls);

    internal static ProcessIdentity? Of(int pid, bool isPortable) =>
        (isPortable ? StartDateOf(pid) : StatOf(pid)?.Ticks) is { } started ? new ProcessIdentity(pid, started) : null;

    private static long? StartDateOf(int pid)
    {
        // On Linux, .NET counts a process as running until it is reaped.
        if (OperatingSystem.IsLinux() && StatOf(pid) is ("Z" or "X", _)) return null;
        try
        {
            using var process = Process.GetProcessById(pid);
            return process.HasExited ? null : process.StartTime.ToUniversalTime().Ticks;
        }
        catch (Exception gone) when (gone is ArgumentException or InvalidOperationException or Win32Exception)
        {
            return null;
        }
    }

    /// <summary>Reads the state and the start time, which are fields 3 and 22 in proc(5).</summary>
    private static (string State, long Ticks)? StatOf(int pid)
    {
        var file = $"/proc/{pid}/stat";
        if (!File.Exists(file)) return null;
        try
        {
            var stat = File.ReadAllText(file);
            // The name in parentheses may contain any character.
            var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
            return (fields[0], long.Parse(fields[19], CultureInfo.InvariantCulture));
        }
        catch (IOException)
        {
            return null;
        }
    }
}
