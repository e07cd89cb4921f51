using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// Simulates a network partition: the supervisor's links drop all traffic to and from these nodes. An empty set ends the
/// partition. Only the web UI's playground sends it. There is no reply.
/// </summary>
internal sealed record BlockPeers(IReadOnlySet<NodeId> From) : ILocalMessage;
