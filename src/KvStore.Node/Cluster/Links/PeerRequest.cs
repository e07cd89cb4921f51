using KvStore.Core.Calls;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// From a link to the coordinator or the images actor: a message of another node. It has no wire format, so no client can claim a
/// node's rights.
/// </summary>
internal sealed record PeerRequest(RequestOrigin Origin, IWireMessage Message) : ILocalMessage;
