namespace KvStore.Core.Calls;

/// <summary>The limits of a batch of commands, under either kind of replication.</summary>
internal static class BatchLimits
{
    /// <summary>The maximum number of keys that one command declares.</summary>
    public const int MaxKeys = 4096;

    /// <summary>The maximum number of keys that one command uses, including undeclared keys and absent ones.</summary>
    public const int MaxUsedKeys = 100_000;

    /// <summary>The maximum number of keys that one command changes. One message has at most 65,536 states.</summary>
    public const int MaxChangedKeys = 50_000;

    /// <summary>The maximum bytes of keys and values that a batch writes. They are sent in one message.</summary>
    public const int MaxWrittenBytes = 16 * 1024 * 1024;

    /// <summary>The maximum bytes of values or pages that a batch reads.</summary>
    public const int MaxRead = 64 * 1024 * 1024;
}
