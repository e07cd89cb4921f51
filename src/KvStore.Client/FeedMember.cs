namespace KvStore.Client;

/// <summary>A member of a collection, in an event of a change feed.</summary>
/// <param name="Name">
/// Identifies it in its collection: a hash's field, a set's or sorted set's member, a stream entry's ID, or an array's index. In
/// a list, it is a sequence of bytes by which the elements are ordered.
/// </param>
public sealed record FeedMember(KvValue Name)
{
    /// <summary>The value of a hash's field, or the element of a list or an array.</summary>
    public KvValue Value { get; init; }

    /// <summary>The score in a sorted set.</summary>
    public double Score { get; init; }

    /// <summary>The fields of a stream's entry.</summary>
    public IReadOnlyList<KeyValuePair<KvValue, KvValue>> Fields { get; init; } = [];

    /// <summary>The expiry of a hash's field; null for none.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }
}
