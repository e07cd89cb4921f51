using KvStore.Redis.Commands.Transactions;

namespace KvStore.Client.Typed;

/// <summary>A key's values before they are deserialized. Immutable.</summary>
/// <param name="Siblings">The values, the latest last; none if the key is absent.</param>
/// <param name="State">The state that a transaction checks.</param>
internal sealed record StoredValues(IReadOnlyList<ReadOnlyMemory<byte>> Siblings, WatchedKey State)
{
    /// <summary>Empty in a strong bucket.</summary>
    public CausalToken Context { get; init; }

    /// <summary>The expiry of the latest value, in Unix milliseconds; 0 for none, and in a strong bucket.</summary>
    public long ExpiresAt { get; init; }

    /// <summary><see cref="ExpiresAt"/> if the key has several versions, of which commands see only the latest.</summary>
    public long? SiblingExpiry { get; init; }
}
