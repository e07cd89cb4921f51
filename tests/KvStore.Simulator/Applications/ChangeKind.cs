namespace KvStore.Simulator.Applications;

/// <summary>The client's changes that differ in how they are retried.</summary>
internal enum ChangeKind
{
    Put,
    Increment,
    StrongIncrement,
    CompareAndSet,
}
