using System.Runtime.InteropServices;

namespace KvStore.Cli.Demo;

/// <summary>
/// Turns the signals that would end this process into a cancellation, so that it can clean up first. The command line library
/// does not handle SIGHUP, and does not wait for a command that has only just begun. Thread-safe.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    private readonly CancellationTokenSource _received = new();
    private readonly PosixSignalRegistration[] _registrations;
    private volatile bool _isHangUp;

    public StopSignals()
    {
        PosixSignal[] signals = [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP, PosixSignal.SIGQUIT];
        _registrations = [.. signals.Select(signal => PosixSignalRegistration.Create(signal, OnSignal))];
    }

    public CancellationToken Received => _received.Token;

    /// <summary>Whether SIGHUP was received. The terminal may be gone, and then a write to it fails.</summary>
    public bool IsHangUp => _isHangUp;

    public void Dispose()
    {
        foreach (var registration in _registrations) registration.Dispose();
        _received.Dispose();
    }

    private void OnSignal(PosixSignalContext context)
    {
        context.Cancel = true;
        if (context.Signal == PosixSignal.SIGHUP) _isHangUp = true;
        // Asynchronously, so that the cleanup does not run inside the signal handler.
        _ = _received.CancelAsync();
    }
}
