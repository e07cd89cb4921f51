using System.Buffers;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Transport.Connections;
using KvStore.Wire;

namespace KvStore.Client.Connection;

/// <summary>
/// The client's route to one node, exposed as an actor reference. Messages sent to it travel as its <see cref="RouteState"/>
/// decides, and the node's replies reach the client's actor with this reference as their sender.
/// <para>Owned by the client's actor, which passes <see cref="Changed"/> to <see cref="On"/>. Only the connection's read loop
/// runs on other threads.</para>
/// </summary>
/// <param name="client">The client's actor.</param>
/// <param name="node">The path of the node's coordinator.</param>
/// <param name="call">The target name to request when connecting.</param>
/// <param name="connections">Opens direct connections; null if the actor system's transport does not support them.</param>
/// <param name="state">Chooses the route for each message.</param>
/// <param name="clock">The monotonic clock.</param>
/// <param name="byRemoting">Sends a message through Akka.Remote.</param>
internal sealed class NodeRoute(
    IActorRef client, ActorPath node, string call, Connector? connections, RouteState state, Func<TimeSpan> clock,
    Action<IWireMessage> byRemoting)
        : MinimalActorRef
{
    /// <summary>
    /// The send queue's limit in bytes. It exceeds the largest request; a peer that stops reading is disconnected.
    /// </summary>
    private const int Room = 64 << 20;

    /// <summary>The maximum number of messages that wait for a connection attempt. Further ones are dropped.</summary>
    private const int MaxWaiting = 4096;

    private readonly Queue<object> _waiting = new();
    private DirectConnection? _connection;
    private bool _hasEnded;

    public override ActorPath Path => node;

    public override IActorRefProvider Provider => ((IInternalActorRef)client).Provider;

    /// <summary>Closes the route permanently.</summary>
    public void End()
    {
        _hasEnded = true;
        _connection?.End();
    }

    /// <summary>Records that the node has replied.</summary>
    public void OnHeard() => state.OnHeard();

    public void On(Changed change)
    {
        switch (change)
        {
            case Changed.Answered { Answer.DirectConnection: { } connection }:
                if (_hasEnded) connection.End();
                else state.OnConnection();
                _connection = connection;
                _ = Read(connection);
                break;
            case Changed.Answered { Answer.Unsupported: true }:
                state.OnDirectUnsupported(clock());
                break;
            case Changed.Answered:
                state.OnUnreachable(clock());
                break;
            case Changed.Lost lost when lost.DirectConnection == _connection:
                _connection = null;
                state.OnLost(clock());
                return;
            default:
                return;
        }
        while (_waiting.TryDequeue(out var message)) Say(message);
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is IWireMessage or RevocableRequest && !_hasEnded) Say(message);
    }

    private static IWireMessage? Leaving(object message) =>
        message is RevocableRequest revocable ? revocable.Take() : (IWireMessage)message;

    private void Say(object message)
    {
        if (connections is null)
        {
            if (Leaving(message) is { } said) byRemoting(said);
            return;
        }
        switch (state.OnSend(clock(), isAnswered: message is not ClientProtocol.GetRing))
        {
            case RouteStep.OpenConnection:
                _connection?.Cut();
                _connection = null;
                _waiting.Enqueue(message);
                _ = OpenConnection(connections);
                break;
            case RouteStep.Wait:
                if (_waiting.Count < MaxWaiting) _waiting.Enqueue(message);
                break;
            case RouteStep.ByConnection when Leaving(message) is { } said:
                WireCodec.EncodeNumbered(said, _connection!.Send);
                break;
            case RouteStep.ByDoubtedConnection:
                if (Leaving(message) is { } doubted) WireCodec.EncodeNumbered(doubted, _connection!.Send);
                WireCodec.EncodeNumbered(new ClientProtocol.GetRing(RingEpoch.None), _connection!.Send);
                break;
            case RouteStep.ByRemoting when Leaving(message) is { } said:
                byRemoting(said);
                break;
            default:
                break;
        }
    }

    private async Task OpenConnection(Connector connector) =>
        client.Tell(new Changed.Answered(this, await connector.OpenConnection(node.Address, call, Room)), ActorRefs.NoSender);

    private async Task Read(DirectConnection connection)
    {
        await connection.Read(Take);
        client.Tell(new Changed.Lost(this, connection), ActorRefs.NoSender);
    }

    private void Take(ArraySegment<byte> frame)
    {
        var bytes = frame.ToArray();
        ArrayPool<byte>.Shared.Return(frame.Array!);
        try
        {
            client.Tell(WireCodec.DecodeNumbered(bytes), this);
        }
        catch (WireFormatException)
        {
            // A message of a later release. The request times out and is retried on another node.
        }
    }

    /// <summary>A connection event, sent to the client's actor.</summary>
    internal abstract record Changed(NodeRoute Route) : INoSerializationVerificationNeeded
    {
        public sealed record Answered(NodeRoute Route, ConnectResult Answer) : Changed(Route);

        public sealed record Lost(NodeRoute Route, DirectConnection DirectConnection) : Changed(Route);
    }
}
