using System.Runtime.InteropServices;
using KvStore.Transport.Processes;

namespace KvStore.Cli.LocalCluster;

/// <summary>
/// Forwards to the child node the signals that would otherwise terminate only this process. Service managers and log rotation
/// know only this process's id. SIGTERM and SIGINT are handled by the command line library.
/// </summary>
internal sealed class SignalForwarder : IDisposable
{
    private readonly List<PosixSignalRegistration> _signals = [];

    public SignalForwarder(int process)
    {
        if (OperatingSystem.IsWindows()) return;
        int[] numbers = [UnixSignals.HangUp, UnixSignals.Quit, UnixSignals.Alarm, .. UnixSignals.User, .. UnixSignals.Power];
        foreach (var number in numbers)
            _signals.Add(PosixSignalRegistration.Create((PosixSignal)number, signal =>
            {
                signal.Cancel = true;
                UnixSignals.Send(process, number);
            }));
    }

    public void Dispose() => _signals.ForEach(signal => signal.Dispose());
}
