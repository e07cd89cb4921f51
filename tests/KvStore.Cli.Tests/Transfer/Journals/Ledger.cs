using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace KvStore.Cli.Transfer.Journals;

/// <summary>A persistent actor whose state is the text of all its entries.</summary>
internal sealed class Ledger : ReceivePersistentActor
{
    public const string Tag = "entry";

    private string _state = "";
    private IActorRef _asker = ActorRefs.Nobody;

    public Ledger(string id)
    {
        PersistenceId = id;
        Recover<SnapshotOffer>(offer => _state = (string)offer.Snapshot);
        Recover<Entry>(entry => _state += entry.Text);
        Command<Entry>(entry => Persist(new Tagged(entry, (IEnumerable<string>)[Tag, id]), _ =>
        {
            _state += entry.Text;
            Reply(Sender);
        }));
        Command<Compact>(compact =>
        {
            _asker = Sender;
            _state += compact.Note;
            SaveSnapshot(_state);
        });
        Command<SaveSnapshotSuccess>(_ => DeleteSnapshots(new SnapshotSelectionCriteria(LastSequenceNr - 1)));
        Command<DeleteSnapshotsSuccess>(_ => DeleteMessages(LastSequenceNr));
        Command<DeleteMessagesSuccess>(_ => Reply(_asker));
        Command<Read>(_ => Reply(Sender));
    }

    public override string PersistenceId { get; }

    private void Reply(IActorRef to) => to.Tell((_state, LastSequenceNr));

    public sealed record Entry(string Text);

    /// <summary>Replaces all events and snapshots with one snapshot. Only that has the note.</summary>
    public sealed record Compact(string Note);

    public sealed record Read;
}
