namespace KvStore.Core.Links;

/// <summary>Whether a link accepted a message.</summary>
internal enum LinkAdmission : byte
{
    /// <summary>The message was sent or queued.</summary>
    Taken = 0,

    /// <summary>Too much is in flight to this peer. Nothing was sent.</summary>
    Busy = 1,

    /// <summary>The peer has not completed the handshake. Nothing was sent.</summary>
    Unreachable = 2,
}
