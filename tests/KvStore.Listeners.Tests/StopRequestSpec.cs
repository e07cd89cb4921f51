using System.Diagnostics;
using System.Globalization;
using KvStore.Server;

namespace KvStore.Listeners.Tests;

/// <summary>Sends real signals to this process, so an unhandled one ends the test run.</summary>
public sealed class StopRequestSpec
{
    private const int Hangup = 1;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task A_hangup_signal_leaves_a_service_running_and_stops_a_node_whose_terminal_is_gone()
    {
        using var service = new StopRequest(hasTerminal: false);
        foreach (var signal in (string[])["HUP", "USR1", "USR2", "ALRM", "XFSZ"]) await Send(signal);
        Assert.False(service.Made.IsCompleted);

        using var atTerminal = new StopRequest(hasTerminal: true);
        await Send("HUP");
        // A process started with nohup must outlive the terminal.
        if (IsIgnored(Hangup)) Assert.False(atTerminal.Made.IsCompleted);
        else await atTerminal.Made.WaitAsync(Timeout);
        Assert.False(service.Made.IsCompleted);
    }

    [Fact]
    public async Task The_stop_signal_of_a_container_stops_its_node()
    {
        using var request = new StopRequest(hasTerminal: false);
        await Send("PWR");
        await request.Made.WaitAsync(Timeout);
    }

    /// <summary>
    /// Whether the signal was ignored when the process started; .NET then leaves it alone. SigIgn in proc(5) has one bit per
    /// signal, starting at 1.
    /// </summary>
    private static bool IsIgnored(int signal)
    {
        const string ignored = "SigIgn:";
        var mask = File.ReadLines("/proc/self/status")
            .First(line => line.StartsWith(ignored, StringComparison.Ordinal))[ignored.Length..];
        return (ulong.Parse(mask, NumberStyles.HexNumber, CultureInfo.InvariantCulture) & (1UL << (signal - 1))) != 0;
    }

    private static async Task Send(string signal)
    {
        // The shell's own kill, because not every system has the program.
        using var kill = Process.Start("bash", ["-c", $"kill -{signal} {Environment.ProcessId}"]);
        await kill.WaitForExitAsync();
        Assert.Equal(0, kill.ExitCode);
    }
}
