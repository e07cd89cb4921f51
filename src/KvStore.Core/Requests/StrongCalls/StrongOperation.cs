namespace KvStore.Core.StrongCalls;

/// <summary>
/// A client's operation on a strong key that holds a string or is absent. Any other type yields a <see cref="TypeMismatch"/>.
/// </summary>
internal abstract record StrongOperation
{
    private StrongOperation()
    {
    }

    /// <summary>The expiry of the written value, in milliseconds since 1970 (UTC); 0 for never.</summary>
    public long ExpiresAt { get; init; }

    /// <summary>Reads the key.</summary>
    public sealed record Get : StrongOperation;

    /// <summary>Sets the key unconditionally.</summary>
    public sealed record Put(ReadOnlyMemory<byte> Data) : StrongOperation;

    /// <summary>Deletes the key unconditionally.</summary>
    public sealed record Delete : StrongOperation;

    /// <summary>Sets the key, or deletes it for null, if it matches the expectation.</summary>
    public sealed record CompareAndSet(StrongExpectation Expected, ReadOnlyMemory<byte>? Data) : StrongOperation;

    /// <summary>The data that the command writes; null for none.</summary>
    internal ReadOnlyMemory<byte>? NewData => this switch
    {
        Put put => put.Data,
        CompareAndSet set => set.Data,
        _ => default(ReadOnlyMemory<byte>?),
    };
}
