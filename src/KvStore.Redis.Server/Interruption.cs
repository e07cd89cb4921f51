namespace KvStore.Redis.Server;

/// <summary>Why a <see cref="BlockingCommand"/> must stop waiting.</summary>
internal enum Interruption
{
    None,

    /// <summary>CLIENT UNBLOCK with TIMEOUT.</summary>
    Timeout,

    /// <summary>CLIENT UNBLOCK with ERROR.</summary>
    Error,

    /// <summary>The client has disconnected or closed its sending side, or the node is stopping.</summary>
    Closed,
}
