using Akka.Event;
using KvStore.Node.Membership;

namespace KvStore.Node.Persistence;

/// <summary>
/// Warns once when a persistent actor other than the ring's uses a plugin. The plugins look like part of the replicated store,
/// but an actor that moves to another node recovers with no events and no error. Thread-safe.
/// </summary>
internal sealed class NotReplicatedWarning(ILoggingAdapter log, string pluginId)
{
    private int _hasWarned;

    public void OnUsedBy(string persistenceId)
    {
        if (persistenceId == RingRecord.Journal || Interlocked.Exchange(ref _hasWarned, 1) == 1) return;
        log.Warning(
            "The persistent actor '{PersistenceId}' uses {Plugin}, which is not replicated: its data is on this node only. "
            + "On another node, as with cluster sharding or a singleton, the actor recovers with empty state. "
            + "Use another plugin for your own actors. This warning is logged once",
            persistenceId, pluginId);
    }
}
