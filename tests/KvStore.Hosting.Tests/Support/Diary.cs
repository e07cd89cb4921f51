using Akka.Actor;
using Akka.Persistence;

namespace KvStore.Hosting.Tests;

/// <summary>A persistent actor that runs one command, and replies with the snapshot and the events that it has.</summary>
public sealed class Diary : ReceivePersistentActor
{
    public const string Read = "read", Snapshot = "snapshot";

    private readonly List<string> _entries = [];
    private IActorRef _asker = ActorRefs.Nobody;

    public Diary(string journal, string snapshots)
    {
        JournalPluginId = journal;
        SnapshotPluginId = snapshots;
        Recover<string>(entry => _entries.Add(entry));
        Recover<SnapshotOffer>(offer => _entries.Add($"[{offer.Snapshot}]"));
        Command<SaveSnapshotSuccess>(_ => Reply());
        Command<string>(command =>
        {
            _asker = Sender;
            if (command == Read) Reply();
            else if (command == Snapshot) SaveSnapshot(string.Join(' ', _entries));
            else Persist(command, _ => Reply());
        });
    }

    public override string PersistenceId => "diary";

    private void Reply() => _asker.Tell(string.Join(' ', _entries));
}

internal static class DiaryCalls
{
    /// <summary>Recovers a new actor, by default from the default plugins. Any other text than a command is persisted.</summary>
    public static Task<string> AskDiary(this TestHost host, string command, KvStorePersistenceOptions? plugins = null) =>
        host.System.ActorOf(Props.Create<Diary>(plugins?.JournalPluginId ?? "", plugins?.SnapshotPluginId ?? ""))
            .Ask<string>(command, HangGuard.Timeout);
}
