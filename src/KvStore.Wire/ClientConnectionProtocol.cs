using KvStore.Core.Health;
using KvStore.Core.Identity;

namespace KvStore.Wire;

/// <summary>
/// The messages that the two ends of a client's direct connection exchange, from cluster version 4. They give each request a
/// deadline on the node's monotonic clock, so the two clocks need not agree.
/// </summary>
internal static class ClientConnectionProtocol
{
    /// <summary>Requests a <see cref="Pong"/>. <paramref name="SentAt"/> is on the client's monotonic clock.</summary>
    public sealed record Ping(TimeSpan SentAt) : IWireMessage;

    /// <summary>Echoes the ping's time, and reports the node's monotonic clock and the state of its storage.</summary>
    public sealed record Pong(TimeSpan SentAt, TimeSpan NodeTime, StorageHealth Storage) : IWireMessage;

    /// <summary>A request with a deadline. The reply is that of the inner request, or <see cref="Expired"/>.</summary>
    /// <param name="StartBy">The time on the node's monotonic clock from which the request must not start.</param>
    /// <param name="Request">The request, encoded by <see cref="WireCodec.EncodeNumbered(IWireMessage)"/>.</param>
    public sealed record Timed(TimeSpan StartBy, ReadOnlyMemory<byte> Request) : IWireMessage;

    /// <summary>The node read the request at <paramref name="NodeTime"/>, after its deadline. Nothing was done.</summary>
    public sealed record Expired(RequestId Request, TimeSpan NodeTime) : IWireMessage;
}
