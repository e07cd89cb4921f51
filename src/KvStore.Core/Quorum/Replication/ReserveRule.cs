using System.Collections.Immutable;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;

namespace KvStore.Core.Replication;

/// <summary>Recognizes the merges that may use the reserve of a full disk. Pure.</summary>
internal static class ReserveRule
{
    public static bool Allows(SiblingSet set, Replicated? from) => from is { UsesReserve: true } || IsDeleted(set);

    public static bool Allows(ImmutableArray<KeyState> states, Replicated from) =>
        from.UsesReserve || states.All(static state => IsDeleted(state.Set));

    /// <summary>A state without a live value is small, and frees the space of the value that it replaces.</summary>
    private static bool IsDeleted(SiblingSet set)
    {
        foreach (var sibling in set.Siblings)
        {
            if (!sibling.IsTombstone && !sibling.IsTotal)
                return false;
        }

        return true;
    }
}
