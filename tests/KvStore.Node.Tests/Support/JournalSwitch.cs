using Akka.Actor;
using KvStore.Node.Persistence;

namespace KvStore.Node.Tests;

/// <summary>
/// Takes the place of a node's journal, and forwards to one of two real journals on the node's disk. A test can then make one
/// write time out quickly, while a pause of the machine fails none of the others.
/// </summary>
public sealed class JournalSwitch : UntypedActor
{
    /// <summary>The journal that waits for the disk. It is used from the start.</summary>
    public const string Patient = "akka.persistence.journal.patient";

    /// <summary>The journal that gives up on a write almost at once.</summary>
    public const string Hasty = "akka.persistence.journal.hasty";

    public const string Configuration = """
        akka.persistence.journal {
          kv.class = "KvStore.Node.Tests.JournalSwitch, KvStore.Node.Tests"
          patient { class = "KvStore.Node.Persistence.EngineJournal, KvStore.Node", circuit-breaker.call-timeout = 5m }
          hasty { class = "KvStore.Node.Persistence.EngineJournal, KvStore.Node", circuit-breaker.call-timeout = 200ms }
        }
        """;

    private string _current = Patient;

    /// <summary>Directs the node's later requests to this journal.</summary>
    public static void Use(ActorSystem system, string journal) => JournalOf(system, EngineJournal.PluginId).Tell(journal);

    protected override void OnReceive(object message)
    {
        if (message is string journal) _current = journal;
        else JournalOf(Context.System, _current).Forward(message);
    }

    private static IActorRef JournalOf(ActorSystem system, string id) =>
        Akka.Persistence.Persistence.Instance.Apply(system).JournalFor(id);
}
