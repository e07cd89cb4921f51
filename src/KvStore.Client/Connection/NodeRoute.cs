using System.Buffers;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Transport.Connections;
using KvStore.Wire;

namespace KvStore.Client.Connection;

/// <summary>
/// The client's route to one node. Messages travel as its <see cref="RouteState"/> decides, and those that arrive on its
/// connection reach the client's actor as <see cref="Replies"/>.
/// <para>Owned by the client's actor, which passes <see cref="Changed"/> to <see cref="On"/>. Only the connection's read loop
/// runs on other threads.</para>
/// <para>Invariant: a request with a deadline is sent on a connection only when the node's clock is known from that
/// connection.</para>
/// </summary>
/// <param name="client">The client's actor.</param>
/// <param name="node">The node's address.</param>
/// <param name="call">The target name to request when connecting.</param>
/// <param name="connections">Opens direct connections; null if the actor system's transport does not support them.</param>
/// <param name="login">Logs in on each new connection.</param>
/// <param name="state">Chooses the route for each message.</param>
/// <param name="clock">The monotonic clock.</param>
/// <param name="byActor">Sends a message through Akka.Remote, or with its deadline to a node in this actor system.</param>
internal sealed class NodeRoute(
    IActorRef client, Address node, string call, Connector? connections, ClientLogin login, RouteState state,
    Func<TimeSpan> clock, Action<IWireMessage, TimeSpan?> byActor)
{
    /// <summary>
    /// The send queue's limit in bytes. It exceeds the largest request; a peer that stops reading is disconnected.
    /// </summary>
    public const int Room = 64 << 20;

    /// <summary>The maximum number of messages that wait for a connection or a pong. Further ones are dropped.</summary>
    private const int MaxWaiting = 4096;

    /// <summary>Gathered frames are sent at once from this size on.</summary>
    private const int GatherBytes = 32 << 10;

    private static readonly TimeSpan LongestRequest = TimeSpan.FromMinutes(1);
    private static readonly ClientProtocol.GetRing AnyRing = new(RingEpoch.None);

    private readonly Queue<object> _waiting = new();
    private DirectConnection? _connection;
    private (DirectConnection Connection, TimeSpan Until)? _replaced;
    private DirectConnection? _unflushed;
    private long _gatheredBytes;
    private RemoteClock _nodeClock = new();
    private Address? _contactPoint;
    private bool _hasEnded;

    public Address Address => node;

    /// <inheritdoc cref="RouteState.IsActive"/>
    public bool IsActive => state.IsActive;

    /// <summary>The reason why the node has refused the last login; null if it has not.</summary>
    public string? Refusal { get; private set; }

    /// <summary>The reason why the last attempt to connect to <see cref="Address"/> has failed; null if it has not.</summary>
    public string? Failure { get; private set; }

    public bool IsConnected => _connection is not null;

    /// <inheritdoc cref="RouteState.UsesRemoting"/>
    public bool UsesRemoting => state.UsesRemoting;

    /// <summary>Whether the present or last connection was opened at a contact point, and not at <see cref="Address"/>.</summary>
    public bool UsesContactPoint => _contactPoint is not null;

    /// <summary>The contact point at which the present connection was opened, if any.</summary>
    public Address? ContactPoint => IsConnected ? _contactPoint : null;

    /// <summary>Uses a connection on which this route's node has answered at a contact point.</summary>
    public void Adopt(DirectConnection connection, Address contactPoint)
    {
        if (_connection is not null) KeepForLateReplies(_connection);
        Refusal = null;
        Use(connection, contactPoint);
        SendWaiting();
    }

    /// <summary>Closes the route permanently.</summary>
    public void End()
    {
        _hasEnded = true;
        Flush();
        _connection?.End();
        KeepForLateReplies(null);
    }

    /// <summary>Sends the frames that have been gathered.</summary>
    public void Flush()
    {
        _unflushed?.Flush();
        _unflushed = null;
        _gatheredBytes = 0;
    }

    /// <summary>Records that the node has replied.</summary>
    public void OnHeard() => state.OnHeard();

    /// <summary>Sends a ping or, if the route has no pings, requests the ring.</summary>
    public void Probe() => Send(new ClientConnectionProtocol.Ping(clock()));

    public void On(Changed change)
    {
        if (change is Changed.Answered answered)
        {
            // The route has adopted a connection during this attempt, whose failure must not discard that one.
            if (IsConnected)
            {
                answered.Answer.DirectConnection?.Abandon();
                return;
            }
            Refusal = answered.Refusal;
            Failure = answered.Answer.DirectConnection is null ? answered.Answer.Reason : null;
        }
        switch (change)
        {
            case Changed.Answered { Refusal: not null }:
                state.OnRefused(clock());
                break;
            case Changed.Refused refused when refused.DirectConnection == _connection:
                _connection.Cut();
                _connection = null;
                Refusal = refused.Reason;
                state.OnRefused(clock());
                break;
            case Changed.Answered { Answer.DirectConnection: { } connection }:
                Use(connection, contactPoint: null);
                break;
            case Changed.Answered { Answer.Unsupported: true }:
                state.OnDirectUnsupported(clock());
                break;
            case Changed.Answered:
                state.OnUnreachable(clock());
                break;
            case Changed.ClockRead read when read.DirectConnection == _connection:
                state.OnHeard();
                _nodeClock.OnReading(read.NodeTime, read.PingedAt, clock());
                break;
            case Changed.Lost lost when lost.DirectConnection == _connection:
                _connection = null;
                state.OnLost(clock());
                return;
            default:
                return;
        }
        SendWaiting();
    }

    public void Send(IWireMessage message)
    {
        if (!_hasEnded) Say(message);
    }

    public void Send(RevocableRequest request)
    {
        if (!_hasEnded) Say(request);
    }

    private void Use(DirectConnection connection, Address? contactPoint)
    {
        if (_hasEnded) connection.End();
        else state.OnConnection();
        _connection = connection;
        _contactPoint = contactPoint;
        _nodeClock = new RemoteClock();
        _ = Read(connection);
    }

    private void SendWaiting()
    {
        // A message may be queued again, to wait for the node's clock.
        for (var left = _waiting.Count; left > 0; left--) Say(_waiting.Dequeue());
    }

    private void Say(object message)
    {
        if (message is RevocableRequest { IsTaken: true }) return;
        if (connections is null)
        {
            SendByRemoting(message);
            return;
        }
        if (_replaced is var (_, until) && until <= clock()) KeepForLateReplies(null);
        switch (state.OnSend(clock(), isAnswered: message is not ClientProtocol.GetRing))
        {
            case RouteStep.OpenConnection:
                if (state.MustAbort) _connection?.Cut();
                else if (_connection is not null) KeepForLateReplies(_connection);
                _connection = null;
                _waiting.Enqueue(message);
                _ = OpenConnection(connections);
                break;
            case RouteStep.Wait:
                Hold(message);
                break;
            case RouteStep.ByConnection:
                SendByConnection(message);
                break;
            case RouteStep.ByDoubtedConnection:
                SendByConnection(message);
                Write(AnyRing);
                break;
            case RouteStep.ByRemoting:
                SendByRemoting(message);
                break;
            default:
                if (Refusal is null || message is not RevocableRequest request) break;
                var id = WireCodec.RequestOf(WireCodec.EncodeNumbered(request.Take()!));
                client.Tell(new NotLoggedIn(this, id, Refusal), ActorRefs.NoSender);
                break;
        }
    }

    /// <summary>
    /// Keeps reading a silent connection, and aborts the one kept before. Its node may only be stalled, and is the only one that
    /// can tell the outcome of the writes that were sent there.
    /// </summary>
    private void KeepForLateReplies(DirectConnection? silent)
    {
        _replaced?.Connection.Cut();
        _replaced = silent is null ? null : (silent, clock() + LongestRequest);
    }

    private void Hold(object message)
    {
        if (_waiting.Count < MaxWaiting) _waiting.Enqueue(message);
    }

    private void SendByConnection(object message)
    {
        if (message is not RevocableRequest { StartBy: { } startBy })
        {
            if (message is RevocableRequest) state.OnSentWithoutDeadline();
            // A ping that waited for the connection would overstate the round trip.
            Write(message is ClientConnectionProtocol.Ping ? new ClientConnectionProtocol.Ping(clock()) : Leaving(message));
            return;
        }
        var now = clock();
        if (_nodeClock.TakePing(now)) Write(new ClientConnectionProtocol.Ping(now));
        if (!_nodeClock.IsKnown(now)) Hold(message);
        else Write(new ClientConnectionProtocol.Timed(_nodeClock.Translate(startBy), WireCodec.EncodeNumbered(Leaving(message))));
    }

    private void SendByRemoting(object message) =>
        byActor(message is ClientConnectionProtocol.Ping ? AnyRing : Leaving(message), (message as RevocableRequest)?.StartBy);

    private static IWireMessage Leaving(object message) =>
        message is RevocableRequest revocable ? revocable.Take()! : (IWireMessage)message;

    /// <summary>The calls that are already in the client's mailbox share one system call, and one batch at the node.</summary>
    private void Write(IWireMessage message)
    {
        var frame = WireCodec.EncodeTransient(message);
        if (_connection!.Gather(frame))
        {
            // A connection that was just replaced may still have frames.
            Flush();
            _unflushed = _connection;
            client.Tell(new Gathered(this), ActorRefs.NoSender);
        }
        if ((_gatheredBytes += frame.Length) >= GatherBytes || message is ClientConnectionProtocol.Ping) Flush();
    }

    private async Task OpenConnection(Connector connector)
    {
        var (result, refusal) = await login.LogIn(await connector.OpenConnection(node, call, Room), node);
        client.Tell(new Changed.Answered(this, result, refusal), ActorRefs.NoSender);
    }

    private async Task Read(DirectConnection connection)
    {
        connection.Channel.DrainsWhenDistrusted = true;
        connection.Channel.OnDrain = () => client.Tell(new Changed.Lost(this, connection), ActorRefs.NoSender);
        var replies = new List<IWireMessage>();
        await connection.Read(frame => Take(connection, frame, replies), () =>
        {
            PassOn(replies);
            return ValueTask.CompletedTask;
        });
        PassOn(replies);
        client.Tell(new Changed.Lost(this, connection), ActorRefs.NoSender);
    }

    private void PassOn(List<IWireMessage> replies)
    {
        if (replies.Count > 0) client.Tell(new Replies(this, [.. replies]), ActorRefs.NoSender);
        replies.Clear();
    }

    private void Take(DirectConnection connection, ArraySegment<byte> frame, List<IWireMessage> replies)
    {
        var bytes = frame.ToArray();
        ArrayPool<byte>.Shared.Return(frame.Array!);
        try
        {
            var message = WireCodec.DecodeNumbered(bytes);
            if (message is ClientProtocol.GetDone or ClientProtocol.PutDone or ClientProtocol.CommandDone
                or ClientProtocol.StrongKeyDone)
            {
                replies.Add(message);
                return;
            }
            PassOn(replies);
            if (message is ClientConnectionProtocol.Pong pong)
                client.Tell(new Changed.ClockRead(this, connection, pong.NodeTime, pong.SentAt), ActorRefs.NoSender);
            else if (message is ClientConnectionProtocol.Expired expired)
                client.Tell(new Changed.ClockRead(this, connection, expired.NodeTime, PingedAt: null), ActorRefs.NoSender);
            if (message is not ClientConnectionProtocol.LoginRefused refused)
                client.Tell(new Replies(this, [message]), ActorRefs.NoSender);
            else if (login.RefusalOf(refused, node) is { } reason)
                client.Tell(new Changed.Refused(this, connection, reason), ActorRefs.NoSender);
            // New requests need a new connection. This one still delivers the replies to earlier ones.
            else client.Tell(new Changed.Lost(this, connection), ActorRefs.NoSender);
        }
        catch (WireFormatException)
        {
            // A message of a later release. The request times out and is retried on another node.
        }
    }

    /// <summary>Messages that one read of the socket has brought.</summary>
    internal sealed record Replies(NodeRoute Route, IWireMessage[] All) : ILocalMessage;

    /// <summary>Asks the client's actor to call <see cref="Flush"/>.</summary>
    internal sealed record Gathered(NodeRoute Route) : ILocalMessage;

    /// <summary>A request was not sent, because the node has refused the login.</summary>
    internal sealed record NotLoggedIn(NodeRoute Route, RequestId Request, string Reason) : ILocalMessage;

    /// <summary>A connection event, sent to the client's actor.</summary>
    internal abstract record Changed(NodeRoute Route) : INoSerializationVerificationNeeded
    {
        public sealed record Answered(NodeRoute Route, ConnectResult Answer, string? Refusal) : Changed(Route);

        /// <summary>The node has refused a connection on which no login was sent.</summary>
        public sealed record Refused(NodeRoute Route, DirectConnection DirectConnection, string Reason) : Changed(Route);

        public sealed record ClockRead(NodeRoute Route, DirectConnection DirectConnection, TimeSpan NodeTime, TimeSpan? PingedAt)
            : Changed(Route);

        public sealed record Lost(NodeRoute Route, DirectConnection DirectConnection) : Changed(Route);
    }
}
