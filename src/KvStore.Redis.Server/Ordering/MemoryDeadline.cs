using KvStore.Core.PartitionLogs;

namespace KvStore.Redis.Server.Ordering;

/// <summary>The time after which a command is refused instead of waiting for the memory of its reply. Immutable.</summary>
/// <param name="time">The clock.</param>
/// <param name="within">The time from now.</param>
internal sealed class MemoryDeadline(TimeProvider time, TimeSpan within)
{
    private readonly long _began = time.GetTimestamp();

    /// <summary>Calls back at the deadline, or soon if it has passed.</summary>
    public ITimer Watch(Action passed)
    {
        var left = Times.Longest(within - time.GetElapsedTime(_began), TimeSpan.Zero);
        return time.CreateTimer(_ => passed(), state: null, left, Timeout.InfiniteTimeSpan);
    }
}
