namespace KvStore.Redis.Commands;

/// <summary>The extent to which a command keeps Redis's guarantees in one kind of bucket.</summary>
internal enum RedisCompatibility
{
    /// <summary>
    /// Behaves as in Redis, in a single step: one quorum read or write, or one atomic operation in a strong bucket.
    /// </summary>
    Exact,

    /// <summary>
    /// Behaves as in Redis for one client at a time. It reads and then writes. The key's leader serializes such commands, but on
    /// two sides of a network partition both may take effect, as siblings or with one overwriting the other, without an error.
    /// </summary>
    Eventual,

    /// <summary>Returns an error with the reason.</summary>
    Refused,
}
