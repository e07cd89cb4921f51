using Akka.Actor;
using Akka.Event;
using KvStore.Transport.Connections;
using KvStore.Transport.Loop;
using KvStore.Transport.Tls;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// A direct connection over our transport. Each message is one frame: its type number, then its bytes. Thread-safe.
/// </summary>
internal sealed class SocketConnection : PeerConnection
{
    private readonly DirectConnection _connection;
    private readonly IActorRef _link;
    private readonly ILoggingAdapter _log;
    private readonly FrameDecoder? _decoder;

    public SocketConnection(DirectConnection connection, IActorRef link, ILoggingAdapter log, EventLoop? loop, int shards)
    {
        _connection = connection;
        _link = link;
        _log = log;
        if (shards > 1) _decoder = new FrameDecoder(link, this, (IWorkQueue?)loop ?? ThreadPoolQueue.Instance, shards);
    }

    public override PresentedChain? Chain => _connection.Channel.Peer.Chain;

    public override void End() => _connection.End();

    public override void Cut() => _connection.Cut();

    /// <summary>
    /// Forwards incoming messages to the link. Call it once, after the link has been notified of the connection.
    /// </summary>
    public async Task Read()
    {
        _connection.Channel.OnDrain = () => _link.Tell(new ConnectionEvent.Outdated(this), ActorRefs.NoSender);
        var lost = new ConnectionEvent.Lost(this, await _connection.Read(OnFrame));
        if (_decoder is null) _link.Tell(lost, ActorRefs.NoSender);
        else _decoder.OnEnd(lost);
    }

    public override void Send(IWireMessage message) => _connection.Send(WireCodec.EncodeTransient(message));

    private void OnFrame(ArraySegment<byte> frame)
    {
        try
        {
            if (_decoder is null) _link.Tell(ConnectionMessage.Decode(this, frame, frame.Array), ActorRefs.NoSender);
            else _decoder.OnFrame(frame, frame.Array);
        }
        catch (WireFormatException problem)
        {
            _log.Warning("A message to {0} was dropped: {1}", _link.Path.Name, problem.Message);
        }
    }
}
