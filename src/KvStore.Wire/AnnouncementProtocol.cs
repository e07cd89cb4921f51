using System.Collections.Immutable;
using KvStore.Core.Announcements;
using KvStore.Core.Identity;

namespace KvStore.Wire;

/// <summary>The messages that announce changes. Those between nodes are one-way, and have their own sequence numbers.</summary>
internal static class AnnouncementProtocol
{
    public sealed record RegisterInterests(Registration Content) : IWireMessage;

    public sealed record Announced(AnnouncementBatch Content) : IWireMessage;

    /// <summary>
    /// A client's request for the next changes of a watch. The reply is <see cref="Watched"/>, once there is a change, or without
    /// one after <see cref="MaxWait"/>.
    /// </summary>
    /// <param name="Request">The request's id.</param>
    /// <param name="Id">The watch. A node that does not have it begins it.</param>
    /// <param name="Replies">The number of replies that the client has received for the watch.</param>
    /// <param name="Interest">The watched keys.</param>
    /// <param name="Ends">Whether the client ends the watch instead.</param>
    public sealed record Watch(RequestId Request, RequestId Id, ulong Replies, Interest Interest, bool Ends) : IWireMessage
    {
        public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);
    }

    /// <param name="Request">The request's id.</param>
    /// <param name="Node">The node that has the watch.</param>
    /// <param name="Replies">The number to send with the next request.</param>
    /// <param name="LooksAgain">Whether the watch has just begun, or has missed changes.</param>
    /// <param name="Changes">The changes, in order.</param>
    public sealed record Watched(
        RequestId Request, NodeId Node, ulong Replies, bool LooksAgain, ImmutableArray<Announcement> Changes) : IWireMessage;
}
