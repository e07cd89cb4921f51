namespace KvStore.Transport;

/// <summary>
/// Keeps a library's continuations off the caller's <see cref="SynchronizationContext"/>. By default they run on that context: a
/// UI thread, a classic ASP.NET request, or the thread of some test runners. A caller that blocks that thread on the result would
/// deadlock.
/// </summary>
internal static class CallerContext
{
    /// <summary>Starts work on this thread. Outside a <see cref="BlockingCall"/>, it continues on any thread.</summary>
    public static T Without<T>(Func<T> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        var callers = SynchronizationContext.Current;
        if (callers is null or BlockingCall) return work();
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            return work();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(callers);
        }
    }
}
