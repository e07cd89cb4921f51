namespace KvStore.Client;

/// <summary>The options of a <see cref="Bucket{T}"/>. Immutable.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed record BucketOptions<T>
{
    internal static readonly BucketOptions<T> Default = new();

    /// <summary>
    /// The serializer. By default, strings are stored as UTF-8, byte arrays as they are, and other types as JSON.
    /// </summary>
    public IValueSerializer<T>? Serializer { get; init; }

    /// <summary>
    /// Combines two concurrent values of a key, and receives the earlier one first. By default, the later one wins. Only a
    /// bucket with the policy <c>siblings</c> keeps such values, so with any other, the handle's calls throw.
    /// </summary>
    public Func<T, T, T>? Merge { get; init; }

    /// <summary>The time after each write at which the value expires; null uses the bucket's time to live.</summary>
    public TimeSpan? TimeToLive { get; init; }

    /// <summary>How long an update or a transaction is repeated while other writers keep changing its keys.</summary>
    public TimeSpan ConflictTimeout { get; init; } = TimeSpan.FromSeconds(30);
}
