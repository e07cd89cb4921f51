namespace KvStore.Transport.Tests.Loop;

/// <summary>A work item that runs a delegate.</summary>
internal sealed class Work(Action action) : IThreadPoolWorkItem
{
    public void Execute() => action();
}
