using KvStore.Redis.Commands.Transactions;

namespace KvStore.Client.Typed;

/// <summary>A key's values before they are deserialized. Immutable.</summary>
/// <param name="Siblings">The values, the latest last; none if the key is absent.</param>
/// <param name="State">The state that a transaction checks.</param>
internal sealed record StoredValues(IReadOnlyList<ReadOnlyMemory<byte>> Siblings, WatchedKey State)
{
    /// <summary>Empty in a strong bucket.</summary>
    public CausalToken Context { get; init; }

    /// <summary>The time at which the last value expires, in Unix milliseconds; 0 for never, and in a strong bucket.</summary>
    public long ExpiresAt { get; init; }

    /// <summary>If the key has several versions, the expiry of the latest value, or 0 for none. Otherwise null.</summary>
    public long? SiblingExpiry { get; init; }
}
