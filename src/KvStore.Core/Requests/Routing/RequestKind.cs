namespace KvStore.Core.Routing;

/// <summary>The kinds of request that a node sends to its own coordinator.</summary>
internal enum RequestKind : byte
{
    /// <summary>A get, a put or a listing.</summary>
    Plain,

    /// <summary>A listener's command.</summary>
    Command,

    /// <summary>A step of a transaction across partitions, which the node has already admitted.</summary>
    Step,

    /// <summary>A call on a table whose reply the log records.</summary>
    RecordedTableCall,

    /// <summary>A call on a table that may run any number of times, such as a read.</summary>
    IdempotentTableCall,

    /// <summary>A request whose caller decides on another attempt, such as a .NET client or the writer of a strong key.</summary>
    SingleAttempt,
}
