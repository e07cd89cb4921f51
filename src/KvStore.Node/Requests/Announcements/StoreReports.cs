using KvStore.Core.Announcements;
using KvStore.Core.Replication;

namespace KvStore.Node.Announcements;

/// <summary>
/// Reports a replica's stores when they are committed, whether they come from a leader, a hint or a repair. Reads return the
/// previous state until then, so an interest that is registered meanwhile must still get the report. Owned by one replica.
/// </summary>
internal sealed class StoreReports(NodeAnnouncements announcements)
{
    private readonly Queue<ReplicaEffect.Store> _uncommitted = new();

    public void OnStore(ReplicaEffect.Store store) => _uncommitted.Enqueue(store);

    /// <summary>Reports the stores up to a ticket.</summary>
    public void OnCommitted(long ticket, long now)
    {
        while (_uncommitted.TryPeek(out var store) && store.Ticket.Value <= ticket)
        {
            _uncommitted.Dequeue();
            if (announcements.IsInUse && StoredVersion.OfChange(store.Key, store.Before, store.Set, now) is { } state)
                announcements.OnStored(state, now);
        }
    }
}
