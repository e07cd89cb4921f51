using Akka.Actor;
using Akka.Persistence;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Membership;
using KvStore.Node.Persistence;
using KvStore.Wire;

namespace KvStore.Node.RingOwner;

/// <summary>
/// Replaces the ring owner on a stopped node: reads its journal and appends the first ring of a new generation. It never votes or
/// contacts other nodes.
/// </summary>
internal sealed class RingRecoveryActor : ReceivePersistentActor
{
    private Ring? _ring;
    private IActorRef? _requester;

    public RingRecoveryActor()
    {
        JournalPluginId = EngineJournal.PluginId;
        SnapshotPluginId = EngineSnapshotStore.PluginId;
        Recover<SnapshotOffer>(offer => Replay((RingRecord)offer.Snapshot));
        Recover<RingRecord>(Replay);
        Command<GetRing>(_ => Sender.Tell(new Found(_ring)));
        Command<Begin>(begin =>
        {
            _requester = Sender;
            Persist(new RingRecord.Decided(begin.Ring), _ => Sender.Tell(new Found(begin.Ring)));
        });
    }

    public override string PersistenceId => RingRecord.Journal;

    public static Props Props() => LocalProps.Of(() => new RingRecoveryActor());

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) =>
        _requester?.Tell(new Status.Failure(cause));

    private void Replay(RingRecord record)
    {
        if (record is RingRecord.Decided decided) _ring = decided.Ring;
    }

    /// <summary>Requests the newest ring. The reply is <see cref="Found"/>.</summary>
    public sealed class GetRing : ILocalMessage
    {
        public static readonly GetRing Instance = new();
    }

    /// <summary>Persists a ring. The reply, <see cref="Found"/>, is sent when it is on disk.</summary>
    public sealed record Begin(Ring Ring) : ILocalMessage;

    /// <summary>The newest ring of the journal; null when there is none.</summary>
    public sealed record Found(Ring? Ring) : ILocalMessage;
}
