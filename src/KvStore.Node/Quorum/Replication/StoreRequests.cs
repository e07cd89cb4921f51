using KvStore.Core.Causality;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>Recognizes the writes that a replica accepts on a full disk.</summary>
internal static class StoreRequests
{
    /// <summary>A state without a live value is small, and frees the space of the value that it replaces.</summary>
    public static bool OnlyDeletes(this ReplicaProtocol.StoreReplica store) =>
        store.OnlyRemoves || (IsDeleted(store.Set) && store.Others.All(static other => IsDeleted(other.Set)));

    private static bool IsDeleted(SiblingSet set)
    {
        foreach (var sibling in set.Siblings)
        {
            if (!sibling.IsTombstone && !sibling.IsTotal) return false;
        }
        return true;
    }
}
