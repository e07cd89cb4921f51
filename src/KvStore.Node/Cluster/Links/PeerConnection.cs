using KvStore.Transport.Tls;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// The local end of a link's direct connection. Its messages reach the remote link in order or not at all. Incoming messages
/// reach the local link as <see cref="ConnectionMessage"/>. Owned by the link.
/// <para>Invariant: a message has been copied when <see cref="Send"/> returns, so the link may reuse its bytes.</para>
/// </summary>
internal abstract class PeerConnection : ILinkRoute
{
    /// <summary>The certificates that the peer has presented; null without TLS.</summary>
    public virtual PresentedChain? Chain => null;

    public abstract void Send(IWireMessage message);

    /// <summary>Flushes pending messages and closes the connection.</summary>
    public abstract void End();

    /// <summary>Closes the connection immediately. The link still receives <see cref="ConnectionEvent.Lost"/>.</summary>
    public abstract void Cut();
}

/// <summary>A way to the peer's end of a link: a direct connection, or Akka.Remote.</summary>
internal interface ILinkRoute
{
    void Send(IWireMessage message);
}
