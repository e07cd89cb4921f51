using Akka.Actor;
using KvStore.Core.Announcements;
using KvStore.Core.Identity;
using KvStore.Node.PubSub;
using KvStore.Redis.Commands.Keys;
using KvStore.Wire;

namespace KvStore.Node.Announcements;

/// <summary>
/// A node's access to announcements: the write path reports changes here, and readers register their interests. It passes both to
/// the <see cref="AnnouncementsActor"/>. While nobody listens, a report costs one read of a field. Thread-safe.
/// </summary>
/// <param name="events">The node's keyspace events; null for none.</param>
internal sealed class NodeAnnouncements(KeyspaceEvents? events = null)
{
    private volatile IActorRef _actor = ActorRefs.Nobody;
    private volatile IPlaceReader? _placeReader;

    /// <summary>Set by the node supervisor before any request runs.</summary>
    public IActorRef Actor
    {
        get => _actor;
        set => _actor = value;
    }

    /// <summary>Set by the Redis listener, before or after the actor starts.</summary>
    public IPlaceReader? PlaceReader
    {
        get => _placeReader;
        set => _placeReader = value;
    }

    public InterestFilter Filter { get; } = new();

    public KeyspaceEvents Events { get; } = events ?? new KeyspaceEvents(new PubSubHub(), EventClasses.None);

    /// <summary>Whether changes must be reported at all.</summary>
    public bool IsInUse => !Filter.IsEmpty || Events.IncludesExpiries;

    public bool WatchesExpiries => Filter.HasExpiries || Events.IncludesExpiries;

    /// <summary>Reports a change that this node has acknowledged as the leader. It must precede the reply.</summary>
    public void OnAcknowledged(BucketKey key, bool exists, ulong version, RequestId author)
    {
        if (!Filter.MayContain(key) && (exists || !Events.IncludesExpiries)) return;
        var kind = exists ? AnnouncementKind.Written : AnnouncementKind.Deleted;
        Tell(new Acknowledged(new Announcement(key, kind, version) { Author = author }));
    }

    /// <summary>Reports a state that is stored here, once reads return it.</summary>
    /// <param name="state">The state.</param>
    /// <param name="now">The time, in milliseconds since 1970 (UTC).</param>
    public void OnStored(in StoredVersion state, long now)
    {
        if (Filter.MayContain(state.Key) || (WatchesExpiries && ExpirySchedule.IsNear(state.ExpiresAt, now)))
            Tell(new Stored(state));
    }

    /// <summary>Adds or removes a reader's interest. A reader must order its own calls.</summary>
    public void Register(IChangeReader reader, Interest interest, bool isAdded) => Tell(new Change(reader, interest, isAdded));

    /// <summary>
    /// Calls back from the actor when the earlier registrations are in force, and the changes that were acknowledged before have
    /// been delivered. That takes a round trip to every member that answers.
    /// </summary>
    public void Confirm(Action confirmed) => Tell(new Confirmation(confirmed));

    /// <summary>Like <see cref="Confirm(Action)"/>, for a caller that awaits it.</summary>
    public Task Confirm()
    {
        var confirmed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Confirm(confirmed.SetResult);
        return confirmed.Task;
    }

    /// <summary>Selects the keyspace events of the cluster. Completes when the members that answer have the setting.</summary>
    public Task SelectEvents(EventClasses classes)
    {
        Tell(new Selection(classes));
        return Confirm();
    }

    private void Tell(ILocalMessage message) => _actor.Tell(message, ActorRefs.NoSender);

    public sealed record Acknowledged(Announcement Announcement) : ILocalMessage;

    public sealed record Stored(StoredVersion State) : ILocalMessage;

    public sealed record Change(IChangeReader Reader, Interest Interest, bool IsAdded) : ILocalMessage;

    public sealed record Confirmation(Action Confirmed) : ILocalMessage;

    public sealed record Selection(EventClasses Classes) : ILocalMessage;
}
