namespace KvStore.Core.Calls;

/// <summary>The reason that a command was not done, or that its outcome is unknown.</summary>
internal enum CommandFailure : byte
{
    /// <summary>It was done.</summary>
    None = 0,

    /// <summary>Too few primaries of the key are reachable or replied in time.</summary>
    TooFewPrimaries = 1,

    /// <summary>Competing rounds on the same key interrupted this one until the deadline.</summary>
    Contention = 2,

    /// <summary>The ring has just changed; retry.</summary>
    StaleRing = 3,

    /// <summary>The leader is unreachable or aborted the command; a retry selects a leader again.</summary>
    Unreachable = 4,

    /// <summary>The command is a retry whose earlier outcome is no longer known. It was not run again.</summary>
    Forgotten = 5,

    /// <summary>The key's stored state would be too large.</summary>
    TooLarge = 6,

    /// <summary>The values of its keys exceed the read or write limit of a batch.</summary>
    OverBudget = 7,

    /// <summary>
    /// The node is shutting down; send it no more commands. Sent only to a link, which reports it as <see cref="Unreachable"/>.
    /// </summary>
    Stopping = 8,
}
