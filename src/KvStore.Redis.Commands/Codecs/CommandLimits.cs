namespace KvStore.Redis.Commands.Codecs;

/// <summary>The limits on encoded commands and replies, checked before decoding allocates anything.</summary>
internal static class CommandLimits
{
    /// <summary>The maximum length of a command name, in bytes.</summary>
    public const int MaxName = 64;

    /// <summary>The maximum number of arguments, excluding the name. It equals the limit for Redis clients.</summary>
    public const int MaxArguments = 1024 * 1024;

    /// <summary>The maximum size of a command or a reply, in bytes: half of the largest message.</summary>
    public const int MaxBytes = 32 * 1024 * 1024;

    /// <summary>The maximum size of an atomic operation or its reply, in bytes: half of a link's queue limit.</summary>
    public const int MaxAtomicBytes = 16 * 1024 * 1024;

    /// <summary>The maximum total size of the values in a reply that a listener gathers from several nodes, in bytes.</summary>
    public const int MaxGathered = 64 * 1024 * 1024;

    /// <summary>The maximum nesting depth of lists.</summary>
    public const int MaxDepth = 32;
}
