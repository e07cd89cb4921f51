using System.Runtime.InteropServices;
using KvStore.Transport.Processes;

namespace KvStore.Server;

/// <summary>
/// Turns signals into a stop request: SIGTERM, SIGINT (Ctrl-C), SIGQUIT, SIGPWR (lxc-stop), and SIGHUP if the process has a
/// terminal. The handlers are installed at the very start, long before the host installs its own. Without them, a signal would
/// kill a starting node like a crash, and a container's first process would ignore Ctrl-C.
/// <para>SIGUSR1, SIGUSR2, SIGALRM and SIGHUP without a terminal are ignored. They conventionally tell a daemon to reload its
/// settings or reopen its log, and by default would terminate the process. So would SIGXFSZ, which is also ignored: the write
/// that exceeds <c>ulimit -f</c> fails too, and is treated as a full disk.</para>
/// <para>Owner: the startup code. Thread-safe.</para>
/// </summary>
internal sealed class StopRequest : IDisposable
{
    private readonly TaskCompletionSource _made = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<PosixSignalRegistration> _signals = [];
    private volatile bool _isInterrupt;

    /// <param name="hasTerminal">Whether SIGHUP means that the process has lost its terminal.</param>
    public StopRequest(bool hasTerminal)
    {
        foreach (var signal in (PosixSignal[])[PosixSignal.SIGTERM, PosixSignal.SIGINT, PosixSignal.SIGQUIT]) On(signal, Hear);
        On(PosixSignal.SIGHUP, hasTerminal ? Hear : GoOn);
        if (OperatingSystem.IsWindows()) return;
        foreach (var number in (int[])[.. UnixSignals.User, UnixSignals.Alarm, UnixSignals.FileSize])
            On((PosixSignal)number, GoOn);
        foreach (var number in UnixSignals.Power) On((PosixSignal)number, Hear);
    }

    /// <summary>Completes when a stop is requested.</summary>
    public Task Made => _made.Task;

    /// <summary>Whether SIGINT was among the signals. It comes from a person, who does not want the node to wait.</summary>
    public bool IsInterrupt => _isInterrupt;

    public void Make() => _made.TrySetResult();

    public void Dispose() => _signals.ForEach(signal => signal.Dispose());

    private void On(PosixSignal signal, Action<PosixSignalContext> handle) =>
        _signals.Add(PosixSignalRegistration.Create(signal, handle));

    private void Hear(PosixSignalContext signal)
    {
        signal.Cancel = true;
        if (signal.Signal == PosixSignal.SIGINT) _isInterrupt = true;
        Make();
    }

    private static void GoOn(PosixSignalContext signal) => signal.Cancel = true;
}
