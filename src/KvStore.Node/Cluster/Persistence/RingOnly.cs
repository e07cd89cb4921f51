using KvStore.Node.Membership;

namespace KvStore.Node.Persistence;

/// <summary>
/// Keeps every persistent actor but the ring's out of the node's own plugins. They look like part of the replicated store, but an
/// actor that moved to another node would recover with no events and no error.
/// </summary>
internal static class RingOnly
{
    /// <summary>Fails the recovery with which every persistent actor starts.</summary>
    public static void Require(string persistenceId, string pluginId)
    {
        if (persistenceId == RingRecord.Journal) return;
        throw new NotSupportedException(
            $"The persistent actor '{persistenceId}' cannot use {pluginId}, which is not replicated and stores only the ring. "
            + $"Nothing was read or written. Use {pluginId}store from the package KvStore.Persistence.");
    }
}
