namespace KvStore.Client;

/// <summary>A value with the causal context of its read. Immutable.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed record Versioned<T>
{
    /// <summary>Whether the key has a value.</summary>
    public bool Found { get; init; }

    /// <summary>The key's siblings, merged; the default of <typeparamref name="T"/> if it has none.</summary>
    public T? Value { get; init; }

    /// <summary>Identifies the siblings that were read. Pass it to <see cref="IBucket{T}.WriteAsync"/>.</summary>
    public CausalToken Context { get; init; }

    /// <summary>The time at which the last of the siblings expires; null if one of them never does.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }
}
