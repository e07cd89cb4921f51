using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Latches;

namespace KvStore.Wire;

/// <summary>The message with which nodes order the pipelines of their Redis clients.</summary>
internal static class LatchProtocol
{
    /// <summary>All that one node has to tell another about latches.</summary>
    /// <param name="From">The sender.</param>
    /// <param name="Released">The stamps of the sender's claims that have ended.</param>
    /// <param name="Granted">The stamps of the receiver's claims that the sender grants.</param>
    /// <param name="Claims">The sender's new claims.</param>
    /// <param name="NeedsReply">
    /// Whether the receiver must reply at once, with an update of its own. A grant can take long, and would make it look slow.
    /// </param>
    public sealed record LatchUpdate(
        NodeId From, ImmutableArray<ulong> Released, ImmutableArray<ulong> Granted, ImmutableArray<LatchAnnouncement> Claims,
        bool NeedsReply) : IWireMessage
    {
        /// <summary>The result of the sender's <see cref="LatchStandby.ReportIdle"/>.</summary>
        public ulong IdleAt { get; init; }

        public bool IsEmpty => Released.IsEmpty && Granted.IsEmpty && Claims.IsEmpty && !NeedsReply;

        /// <summary>Returns the reply in the name of a node that cannot give one. No claim waits for such a node.</summary>
        public LatchUpdate GrantedBy(NodeId node) =>
            new(node, Released: [], [.. Claims.Select(static claim => claim.Stamp)], Claims: [], NeedsReply: false);
    }
}
