namespace KvStore.Client.Connection;

/// <summary>The action to take for a message to a node.</summary>
internal enum RouteStep
{
    /// <summary>Queue the message and connect, replacing any existing connection.</summary>
    OpenConnection,

    /// <summary>Queue the message until the current connection attempt ends.</summary>
    Wait,

    ByConnection,

    /// <summary>Send the message, followed by a probe that any node replies to immediately.</summary>
    ByDoubtedConnection,

    ByRemoting,

    /// <summary>Drop the message, because the node is unreachable or has refused the login.</summary>
    Drop,
}
