namespace KvStore.Commands.Codecs;

/// <summary>What a command or an answer that travels may be at most; checked before anything is made of it.</summary>
public static class CommandLimits
{
    /// <summary>A command's name, in bytes.</summary>
    public const int MaxName = 64;

    /// <summary>Arguments of one command, its name not counted: as many as a Redis client may send.</summary>
    public const int MaxArguments = 1024 * 1024;

    /// <summary>A command with all its arguments, or an answer, in bytes: half of the largest message.</summary>
    public const int MaxBytes = 32 * 1024 * 1024;

    /// <summary>What runs at one moment, or what it answers, in bytes: half of what may wait on a link.</summary>
    public const int MaxTogether = 16 * 1024 * 1024;

    /// <summary>How deep lists may lie in lists.</summary>
    public const int MaxDepth = 32;
}
