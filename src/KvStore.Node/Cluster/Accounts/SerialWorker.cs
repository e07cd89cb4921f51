namespace KvStore.Node.Accounts;

/// <summary>
/// Runs slow or blocking work one item at a time, in order, on the thread pool. Unlike an actor on its own dispatcher, it costs
/// nothing in a node that never uses it.
/// </summary>
internal static class SerialWorker
{
    public static TaskFactory New() => new(
        default, TaskCreationOptions.RunContinuationsAsynchronously | TaskCreationOptions.HideScheduler, default,
        new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);
}
