using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Announcements;

/// <summary>Changes a node's interests at an <see cref="Announcer"/>. Without changes, it is a heartbeat.</summary>
/// <param name="From">The interested node.</param>
/// <param name="Session">Rises whenever that node registers all its interests again.</param>
/// <param name="Sequence">Counts the session's registrations from 1.</param>
/// <param name="Changes">The changes, in order.</param>
/// <param name="Setting">The newest setting that the sender knows.</param>
internal sealed record Registration(
    NodeId From, ulong Session, ulong Sequence, ImmutableArray<InterestChange> Changes, EventSetting Setting)
{
    /// <summary>A registration or a batch of announcements ends with the item that exceeds this size.</summary>
    public const int MaxBytes = 128 * 1024;

    /// <summary>The size of an item without its key, at most.</summary>
    public const int ItemBytes = 128;
}

internal readonly record struct InterestChange(Interest Interest, bool IsAdded);

/// <summary>An <see cref="Announcer"/>'s message to an interested node.</summary>
/// <param name="From">The announcing node.</param>
/// <param name="Session">The session of the receiver's registrations.</param>
/// <param name="Sequence">Counts the session's batches from 1. It is 0 if the sender does not have the session.</param>
/// <param name="Confirmed">The sequence number of the last registration that is in force.</param>
/// <param name="Items">The announcements, in order.</param>
internal sealed record AnnouncementBatch(
    NodeId From, ulong Session, ulong Sequence, ulong Confirmed, ImmutableArray<Announcement> Items);

/// <summary>The classes of keyspace events that a client has selected for the cluster. The later setting wins.</summary>
/// <param name="SetAt">The time of the selection, in milliseconds since 1970 (UTC); 0 if there was none.</param>
/// <param name="Classes">A bit for each class.</param>
internal readonly record struct EventSetting(long SetAt, int Classes)
{
    public bool IsAfter(EventSetting other) => (SetAt, Classes).CompareTo((other.SetAt, other.Classes)) > 0;
}
