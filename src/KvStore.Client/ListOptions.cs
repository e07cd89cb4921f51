namespace KvStore.Client;

/// <summary>The options of <see cref="IBucket{T}.ListAsync"/>. Immutable.</summary>
public sealed record ListOptions
{
    /// <summary>The start of the keys. With a whole hash tag, as in <c>{tenant7}</c>, only one partition is read.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>The number of keys in a page, from 1 to <see cref="KvClient.MaxBatch"/>.</summary>
    public int Limit { get; init; } = 100;

    /// <summary>The <see cref="BucketPage{T}.Cursor"/> of the previous page; null for the first page.</summary>
    public string? Cursor { get; init; }

    /// <summary>Whether to read the keys' values too.</summary>
    public bool IncludesValues { get; init; }
}

/// <summary>A page of a bucket's keys. Immutable.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed record BucketPage<T>
{
    /// <summary>The keys. Their order is the same in every listing, but is not that of their names.</summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    /// <summary>The values, if they were requested. A collection, or a key that was deleted meanwhile, has none.</summary>
    public IReadOnlyDictionary<string, T> Values { get; init; } = new Dictionary<string, T>();

    /// <summary>The start of the next page; null if this is the last. Any client of the cluster can use it.</summary>
    public string? Cursor { get; init; }
}
