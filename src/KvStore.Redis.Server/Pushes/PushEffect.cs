namespace KvStore.Redis.Server.Pushes;

/// <summary>
/// What a command does to a connection's pushes. Such a command changes the session before it first waits, so the next one of its
/// kind need not wait for it.
/// </summary>
internal enum PushEffect
{
    None,

    /// <summary>Its reply precedes the pushes that it starts.</summary>
    Starts,

    /// <summary>Its reply follows the pushes that it ends.</summary>
    Ends,
}
