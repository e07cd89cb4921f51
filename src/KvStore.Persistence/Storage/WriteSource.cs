using KvStore.Core.Journals;

namespace KvStore.Persistence.Storage;

/// <summary>
/// Identifies an actor system as the writer of persistence ids. All its plugins share one, because an actor's snapshot store may
/// reach the journal through another plugin than its events do. Thread-safe.
/// </summary>
/// <param name="id">A random number.</param>
internal sealed class WriteSource(ulong id)
{
    private ulong _writes;

    public ulong Id => id;

    public UniqueId Next() => new(id, Interlocked.Increment(ref _writes));
}
