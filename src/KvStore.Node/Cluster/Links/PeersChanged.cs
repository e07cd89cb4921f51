using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>Sent when a link has opened or closed, and when the ring has changed.</summary>
internal sealed class PeersChanged : ILocalMessage
{
    public static readonly PeersChanged Instance = new();
}
