using KvStore.Redis.Commands.Transactions;

namespace KvStore.Client.Typed;

/// <summary>A read of a typed bucket. Immutable.</summary>
/// <param name="Value">The value; the type's default if there is none.</param>
/// <param name="State">The state that a transaction checks.</param>
internal readonly record struct TypedRead<T>(T? Value, WatchedKey State)
{
    /// <summary>
    /// If the key has several siblings, the expiry of the latest one that the read has returned: in Unix milliseconds, or 0 for
    /// none. Otherwise null.
    /// </summary>
    public long? SiblingExpiry { get; init; }
}
