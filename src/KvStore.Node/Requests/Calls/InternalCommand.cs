using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Node.Calls;

/// <summary>
/// A command that the store itself sends to its node's coordinator, and that may write to an internal bucket. It has no wire
/// format, so no remote client can send it. The reply is that of the wrapped command.
/// </summary>
internal sealed record InternalCommand(ClientProtocol.RunCommand Command) : ILocalMessage
{
    /// <summary>The member of the partition's log that runs it; none for the leader.</summary>
    public NodeId Member { get; init; }
}
