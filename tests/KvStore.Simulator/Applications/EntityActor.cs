using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace KvStore.Simulator.Applications;

/// <summary>
/// A persistent actor whose state is the list of its events, which are tagged words. It takes snapshots, and stops when the
/// journal fails.
/// </summary>
internal sealed class EntityActor : ReceivePersistentActor
{
    public const string Tag = "all";

    private const int SnapshotEvery = 10;

    private readonly List<string> _events = [];

    public EntityActor(string id)
    {
        PersistenceId = id;
        Recover<SnapshotOffer>(offer => _events.AddRange(((string)offer.Snapshot).Split(' ')));
        Recover<string>(_events.Add);
        Command<string[]>(words =>
        {
            PersistAll(words.Select(word => new Tagged(word, [Tag])), stored =>
            {
                _events.Add((string)stored.Payload);
                if (_events.Count % SnapshotEvery == 0) SaveSnapshot(string.Join(' ', _events));
            });
            DeferAsync(words, _ => Sender.Tell(_events.ToArray()));
        });
    }

    public override string PersistenceId { get; }
}
