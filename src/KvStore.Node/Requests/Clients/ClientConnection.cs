using System.Buffers;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Health;
using KvStore.Node.Calls;
using KvStore.Node.Coordination;
using KvStore.Node.Memory;
using KvStore.Transport;
using KvStore.Transport.Connections;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>
/// The node's end of a client's direct connection. It passes requests to the client's session, and sends the replies back
/// to the client. It answers pings itself, and refuses the requests that it reads after their deadline. It reads a large request
/// only when the node has memory for it. Thread-safe.
/// </summary>
/// <param name="connection">The connection.</param>
/// <param name="session">Runs the requests.</param>
/// <param name="accepts">Selects the messages that are allowed on this connection.</param>
/// <param name="time">The node's clock and timers.</param>
/// <param name="storage">Returns the state of the node's storage.</param>
/// <param name="memory">The node's memory for requests.</param>
/// <param name="log">The node's log.</param>
internal sealed class ClientConnection(
    DirectConnection connection, ClientSession session, Func<IWireMessage, bool> accepts, IScheduler time,
    Func<StorageHealth> storage, RequestMemory memory, ILoggingAdapter log)
    : IClientChannel
{
    /// <summary>The shared pool would keep larger arrays for each thread, outside any budget.</summary>
    private const int MaxPooledBytes = 1 << 20;

    private readonly ClientMemory _memory = new(memory.Open(), time.Advanced, connection.Cut);
    private bool _hasWarned;

    /// <summary>Reads requests until either side closes the connection.</summary>
    public async Task Read()
    {
        connection.ReportSent(_memory.OnSent);
        var reason = await connection.Read(OnFrame, () => _memory.WaitForRoom(connection.ArrivingBytes));
        log.Debug("A client connection has closed: {0}", reason);
        _memory.Close();
    }

    public bool Deliver(object reply)
    {
        try
        {
            return reply is IWireMessage message && Queue(message);
        }
        catch (Exception failure)
        {
            // This runs in the actor that replies, whose failure would affect the requests of other clients.
            connection.Fail(failure);
            return false;
        }
    }

    private bool Queue(IWireMessage reply)
    {
        var frame = WireCodec.EncodeTransient(reply);
        var read = frame.Length > RequestMemory.SmallBytes ? reply as ClientProtocol.GetDone : null;
        var fits = _memory.TryQueue(FrameReader.PrefixBytes + frame.Length, mayWithhold: read is not null);
        if (fits) connection.SendSoon(frame);
        else
        {
            RequestCounters.OnRefused("busy");
            Reply(new ClientProtocol.Busy(read!.Request));
        }
        return fits;
    }

    private void Reply(IWireMessage reply) => connection.Send(WireCodec.EncodeTransient(reply));

    /// <summary>Decodes a copy of a pooled frame, because a written value stays in memory for a long time.</summary>
    private void OnFrame(ArraySegment<byte> frame)
    {
        ReadOnlyMemory<byte> bytes = frame;
        if (frame.Count <= MaxPooledBytes)
        {
            bytes = frame.ToArray();
            ArrayPool<byte>.Shared.Return(frame.Array!);
        }
        try
        {
            var message = WireCodec.DecodeNumbered(bytes);
            var timed = message as ClientConnectionProtocol.Timed;
            if (timed is not null) message = WireCodec.DecodeNumbered(bytes = timed.Request);
            var now = time.MonotonicClock;
            if (message is ClientConnectionProtocol.Ping ping)
                Reply(new ClientConnectionProtocol.Pong(ping.SentAt, now, storage()));
            else if (!accepts(message)) Drop($"{message.GetType().Name} is not a request");
            else if (timed is null) session.Submit(message, this, _memory.Charge(bytes.Length));
            else if (now < timed.StartBy)
                session.Submit(ClientDeadline.Apply(message, timed.StartBy, now), this, _memory.Charge(bytes.Length));
            else
            {
                RequestCounters.OnRefused("expired");
                session.CountExpired(message);
                Reply(new ClientConnectionProtocol.Expired(WireCodec.RequestOf(bytes), now));
            }
        }
        catch (WireFormatException problem)
        {
            if (ClientFilter.NotUnderstood(bytes) is { } reply) Reply(reply);
            else Drop(problem.Message);
        }
        _memory.OnFrameHandled();
    }

    /// <summary>Warns once for each connection, so that a client cannot fill the log.</summary>
    private void Drop(string reason)
    {
        if (!_hasWarned) log.Warning("A message of the client at {0} was dropped: {1}", connection.Channel.Remote, reason);
        _hasWarned = true;
    }
}
