namespace KvStore.Core.Replication;

/// <summary>
/// Identifies a request to a replica until it is answered. The replica's driver assigns it and maps it to the requester.
/// </summary>
internal readonly record struct CallId(long Value)
{
    /// <summary>The id of a call that needs no reply.</summary>
    public static readonly CallId None;

    /// <summary>Whether the call needs no reply.</summary>
    public bool IsNone => Value == 0;
}
