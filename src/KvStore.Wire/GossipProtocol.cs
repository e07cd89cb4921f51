using KvStore.Core.Clocks;
using KvStore.Core.Gossip;
using KvStore.Core.Identity;

namespace KvStore.Wire;

/// <summary>The messages between gossip actors.</summary>
internal static class GossipProtocol
{
    /// <summary>
    /// One message of a push-pull exchange, with its sender. It has no direct reply: the gossip table decides what to send next.
    /// </summary>
    public sealed record Gossip(NodeId From, GossipMessage Message) : IWireMessage
    {
        /// <summary>The sender's clock, or null.</summary>
        public ClockStamp? Clock { get; init; }
    }
}
