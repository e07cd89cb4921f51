namespace KvStore.Transport.Tests;

/// <summary>The transport that a system uses.</summary>
public enum Kind
{
    /// <summary>As in a standalone node: on an event loop, where the platform has one.</summary>
    Ours,

    /// <summary>As in a client or an embedded node.</summary>
    OursOnThreadPool,

    DotNetty,
}
