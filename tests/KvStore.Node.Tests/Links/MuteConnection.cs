using KvStore.Node.Links;
using KvStore.Wire;

namespace KvStore.Node.Tests.Links;

/// <summary>A connection that only identifies itself.</summary>
internal sealed class MuteConnection : PeerConnection
{
    public override void Send(IWireMessage message) => throw new NotSupportedException();

    public override void End() => throw new NotSupportedException();

    public override void Cut() => throw new NotSupportedException();
}
