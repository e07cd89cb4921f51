namespace KvStore.Wire;

/// <summary>The size limits of messages. They are checked before any memory is allocated.</summary>
internal static class WireLimits
{
    /// <summary>
    /// One key's state with all its siblings, in bytes. It fits the merge of the largest states that four mutually isolated
    /// coordinators can each create, and is less than a connection's send queue.
    /// </summary>
    public const int MaxState = 25 * 1024 * 1024;

    /// <summary>One value, in bytes, regardless of a node's settings.</summary>
    public const int MaxValue = 16 * 1024 * 1024;

    /// <summary>A command with all its arguments, or its reply, in bytes.</summary>
    public const int MaxCommand = 32 * 1024 * 1024;

    /// <summary>A sealed causal context, in bytes.</summary>
    public const int MaxContext = 64 * 1024;

    /// <summary>A name, address or reason, in UTF-8 bytes.</summary>
    public const int MaxText = 1024;

    /// <summary>Messages in a batch.</summary>
    public const int MaxBatch = 4096;

    /// <summary>Keys, sums or leaves in one step of an exchange, a reap round or a stream.</summary>
    public const int MaxList = 65536;

    /// <summary>Keys in one page of a listing.</summary>
    public const int MaxPage = 1 << 20;

    /// <summary>One message, or one part of a message that is too large for a batch, in bytes.</summary>
    public const int MaxPart = 256 * 1024;

    /// <summary>One message with all its parts, in bytes.</summary>
    public const int MaxMessage = 64 * 1024 * 1024;

    /// <summary>The unknown trailing fields of a message or of a length-prefixed part of one, in bytes.</summary>
    public const int MaxLaterFields = 1024 * 1024;

    /// <summary>The largest writer buffer that is kept for reuse, in bytes.</summary>
    public const int MaxKeptBuffer = 1024 * 1024;

    /// <summary>The longest budget a message may carry.</summary>
    public static readonly TimeSpan MaxBudget = TimeSpan.FromMinutes(1);
}
