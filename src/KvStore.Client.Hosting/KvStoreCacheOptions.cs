namespace KvStore.Hosting;

/// <summary>
/// The options of <see cref="KvStoreServiceExtensions.AddKvStoreDistributedCache"/>. They can be bound to configuration.
/// </summary>
public sealed class KvStoreCacheOptions
{
    /// <summary>
    /// The bucket of the entries. If it does not exist, the first write creates it with the policy <c>lww</c> and no size limit.
    /// </summary>
    public string Bucket { get; set; } = "cache";

    /// <summary>The text before each key, which separates applications that share the bucket.</summary>
    public string KeyPrefix { get; set; } = "";

    /// <summary>
    /// The name of a client of <see cref="KvStoreServiceExtensions.AddKeyedKvStoreClient"/>; null for the client without a key.
    /// </summary>
    public string? ClientName { get; set; }
}
