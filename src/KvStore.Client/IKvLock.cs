namespace KvStore.Client;

/// <summary>A lock that is held, and renews itself. Disposing it releases the lock, and never throws. Thread-safe.</summary>
public interface IKvLock : IAsyncDisposable
{
    /// <summary>The lock's name.</summary>
    string Name { get; }

    /// <summary>
    /// A number that is higher for each new holder. A paused process can lose a lock without noticing, so pass it to the
    /// protected resource, which should refuse a token below the highest that it has seen.
    /// </summary>
    ulong FencingToken { get; }

    /// <summary>Whether the lock was renewed recently enough that no other client can have taken it.</summary>
    bool IsHeld { get; }

    /// <summary>Canceled when the lock is lost or released.</summary>
    CancellationToken Lost { get; }
}
