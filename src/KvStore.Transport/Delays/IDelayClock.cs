namespace KvStore.Transport.Delays;

/// <summary>The monotonic time of an emulated network. Thread-safe.</summary>
internal interface IDelayClock
{
    TimeSpan Now { get; }

    /// <summary>Completes at the given time, and never earlier. Continuations run on the clock's thread.</summary>
    Task Until(TimeSpan due);
}
