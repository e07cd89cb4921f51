using System.Diagnostics;
using System.Runtime.ExceptionServices;
using KvStore.Core;

namespace KvStore.Simulator;

/// <summary>
/// Detects exceptions that only a bug throws. Otherwise a supervisor would restart the actor or stop the node, and the other
/// nodes would mask the failure.
/// </summary>
internal sealed class BugExceptionMonitor : IDisposable
{
    private readonly int _thread = Environment.CurrentManagedThreadId;

    public BugExceptionMonitor() => AppDomain.CurrentDomain.FirstChanceException += OnThrown;

    /// <summary>The first such exception on the thread that created the monitor, with its stack trace.</summary>
    public string? First { get; private set; }

    public void Dispose() => AppDomain.CurrentDomain.FirstChanceException -= OnThrown;

    private void OnThrown(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (Environment.CurrentManagedThreadId == _thread
            && thrown.Exception is InvariantViolationException or NullReferenceException or KeyNotFoundException
                or IndexOutOfRangeException or ArgumentException or OverflowException or UnreachableException
                or KvStore.Storage.Invariants.InvariantViolationException)
            First ??= $"{thrown.Exception.GetType().Name}: {thrown.Exception.Message}\n"
                + $"{new StackTrace(skipFrames: 1, fNeedFileInfo: true)}";
    }
}
