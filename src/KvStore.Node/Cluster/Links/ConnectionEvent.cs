using Akka.Actor;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>The events that a link receives about its connections. A closed set.</summary>
internal abstract record ConnectionEvent : INoSerializationVerificationNeeded, ILocalMessage
{
    private ConnectionEvent()
    {
    }

    /// <summary>The outbound connection is established.</summary>
    public sealed record Connected(PeerConnection DirectConnection) : ConnectionEvent;

    /// <summary>The system at the peer's address, or this one, does not support direct connections.</summary>
    public sealed record Unsupported : ConnectionEvent
    {
        public static readonly Unsupported Instance = new();
    }

    /// <summary>The peer's address cannot be reached.</summary>
    public sealed record Unreachable(string Reason) : ConnectionEvent;

    /// <summary>An inbound connection was accepted. Its handshake will identify the caller.</summary>
    public sealed record Accepted(PeerConnection DirectConnection) : ConnectionEvent;

    /// <summary>The connection began with this node's previous certificate, and must be replaced.</summary>
    public sealed record Outdated(PeerConnection DirectConnection) : ConnectionEvent;

    /// <summary>Either side closed the connection. No more messages arrive from it.</summary>
    public sealed record Lost(PeerConnection DirectConnection, string Reason) : ConnectionEvent;
}
