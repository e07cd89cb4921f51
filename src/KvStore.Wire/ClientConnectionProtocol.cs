using KvStore.Core.Health;
using KvStore.Core.Identity;

namespace KvStore.Wire;

/// <summary>
/// The messages that the two ends of a client's direct connection exchange. They log the client in, and give each request a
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

    /// <summary>
    /// The optional first message of a connection. The reply is <see cref="LoggedIn"/> or <see cref="LoginRefused"/>.
    /// </summary>
    /// <param name="Request">Any id, for the reply to a message that the node cannot read.</param>
    /// <param name="User">The account's name.</param>
    /// <param name="Password">Empty to log in with the connection's certificate.</param>
    public sealed record Login(RequestId Request, string User, string Password) : IWireMessage
    {
        public const byte Number = 134;

        public override string ToString() => $"Login {{ User = {User} }}";
    }

    public sealed record LoggedIn(string Account) : IWireMessage;

    /// <summary>The first message after the login on a connection to <see cref="ClientHandshake.ForAnyNodeOf"/>.</summary>
    public sealed record ServedBy(NodeId Node) : IWireMessage;

    /// <summary>The node runs no further request of this connection, and closes it.</summary>
    /// <param name="IsTemporary">Whether a new login may succeed: this one was not checked, or has been revoked.</param>
    /// <param name="Reason">What happened and what to do.</param>
    public sealed record LoginRefused(bool IsTemporary, string Reason) : IWireMessage;
}
