using System.Buffers;
using Akka.Actor;
using Akka.Event;
using KvStore.Node.Coordination;
using KvStore.Transport.Connections;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// The node's end of a client's direct connection. Forwards requests to the coordinator, and sends messages told to this ref back
/// to the client. Thread-safe.
/// </summary>
/// <param name="connection">The connection.</param>
/// <param name="coordinator">The actor that handles the requests.</param>
/// <param name="accepts">Selects the messages that are allowed on this connection.</param>
/// <param name="log">The node's log.</param>
internal sealed class ClientConnection(
    DirectConnection connection, IActorRef coordinator, Func<IWireMessage, bool> accepts, ILoggingAdapter log)
    : MinimalActorRef
{
    public override ActorPath Path { get; } = coordinator.Path / "line";

    public override IActorRefProvider Provider => ((IInternalActorRef)coordinator).Provider;

    /// <summary>Reads requests until either side closes the connection.</summary>
    public async Task Read() => log.Debug("A client connection has closed: {0}", await connection.Read(OnFrame));

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is IWireMessage reply) WireCodec.EncodeNumbered(reply, connection.Send);
    }

    /// <summary>Decodes a copy of the pooled frame, because a written value stays in memory for a long time.</summary>
    private void OnFrame(ArraySegment<byte> frame)
    {
        var bytes = frame.ToArray();
        ArrayPool<byte>.Shared.Return(frame.Array!);
        try
        {
            var request = WireCodec.DecodeNumbered(bytes);
            if (accepts(request)) coordinator.Tell(request, this);
            else log.Warning("A client has sent {0}, which is not a request. It was dropped", request.GetType().Name);
        }
        catch (WireFormatException problem)
        {
            if (ClientFilter.NotUnderstood(bytes) is { } reply) Tell(reply, ActorRefs.NoSender);
            else log.Warning("A client's message was dropped: {0}", problem.Message);
        }
    }
}
