namespace KvStore.Node.Accounts;

/// <summary>Why a login failed.</summary>
internal enum LoginFailure : byte
{
    None,

    /// <summary>The client gave no credentials, and the port needs some.</summary>
    Required,

    /// <summary>
    /// The account is unknown or disabled, or the credential is wrong or revoked. The client is not told which.
    /// </summary>
    Wrong,

    /// <summary>There are too many attempts. The credentials were not checked; the client can try again later.</summary>
    Throttled,

    /// <summary>
    /// The node has not confirmed its accounts since it started. The client can try again, or use another node.
    /// </summary>
    Unconfirmed,
}
