using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>
/// The request ids of the writes that a replica has recently coordinated, merged or superseded. They prevent a retry from being
/// applied again after its version is gone. Owned by one replica; not thread-safe.
/// </summary>
internal sealed class RecentRequests(RequestTable table)
{
    private long _owner = table.NewOwner();
    private TimeSpan _clearedAt = -RequestTable.KeepFor;

    /// <summary>The dot of an operation's write, if remembered.</summary>
    public bool TryFind(RequestId request, out Dot dot)
    {
        dot = default;
        return !request.IsNone && table.TryFind(_owner, request, out dot);
    }

    /// <summary>Clears all entries, because their writes may not have been stored.</summary>
    public void Clear() => _owner = table.NewOwner();

    /// <summary>Clears all entries although their writes were stored.</summary>
    public void Forget(TimeSpan now)
    {
        Clear();
        _clearedAt = now;
    }

    /// <summary>Returns the time for which no entry has been evicted or forgotten.</summary>
    public TimeSpan IntactFor(TimeSpan now) => now - TimeSpan.FromTicks(Math.Max(_clearedAt.Ticks, table.EvictedUpTo.Ticks));

    public void Add(RequestId request, Dot dot, TimeSpan now) => table.Add(_owner, request, dot, now);

    public void Remove(RequestId request) => table.Remove(_owner, request);

    /// <summary>Remembers the operations of all versions in a state.</summary>
    public void Remember(SiblingSet set, TimeSpan now) => table.Add(_owner, [set], now);

    /// <summary>The same for a state and its successor.</summary>
    public void Remember(SiblingSet held, SiblingSet next, TimeSpan now)
    {
        // The writes of commands have no ids of clients, and need not take the table's lock.
        if (HasRequest(next) || HasRequest(held)) table.Add(_owner, [held, next], now);
    }

    private static bool HasRequest(SiblingSet state)
    {
        foreach (var sibling in state.Siblings)
        {
            if (sibling.Request.IsOfClient) return true;
        }

        return false;
    }
}
