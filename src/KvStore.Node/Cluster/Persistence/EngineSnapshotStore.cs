using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Snapshot;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;

namespace KvStore.Node.Persistence;

/// <summary>
/// An Akka.Persistence snapshot store in the node's engine (<c>akka.persistence.snapshot-store.kv</c>). Like the journal, it is
/// local to this node.
/// </summary>
internal sealed class EngineSnapshotStore : SnapshotStore
{
    /// <summary>The path of the plugin's configuration.</summary>
    public const string PluginId = "akka.persistence.snapshot-store.kv";

    private readonly ActorSystem _system = Context.System;
    private readonly LsmStore _store;
    private readonly EngineWrites _writes;

    public EngineSnapshotStore()
    {
        _store = NodeDisk.Get(_system).Store;
        _writes = new EngineWrites(NodeDisk.Get(_system), Self, "store the ring");
    }

    protected override Task<SelectedSnapshot> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        RingOnly.Require(persistenceId, PluginId);
        try
        {
            return Task.FromResult(FirstMatch(Scan()));
        }
        catch (StorageException)
        {
            return Task.FromResult(FirstMatch(JournalReads.Snapshots(_store, persistenceId)));
        }

        IEnumerable<(long, byte[])> Scan()
        {
            using var snapshots = All(persistenceId);
            for (snapshots.SeekToLast(); snapshots.Valid; snapshots.Prev())
                yield return (PersistenceKeys.SequenceNrOf(snapshots.Key), snapshots.Value.ToArray());
        }

        SelectedSnapshot FirstMatch(IEnumerable<(long, byte[])> newestFirst)
        {
            foreach (var (sequenceNr, bytes) in newestFirst)
            {
                if (sequenceNr > criteria.MaxSequenceNr || sequenceNr < criteria.MinSequenceNr) continue;
                var record = PersistedRecord.Read(_system, bytes);
                var metadata = MetadataOf(persistenceId, sequenceNr, record);
                if (Fits(criteria, metadata)) return new SelectedSnapshot(metadata, record.Payload);
            }
            return null!;
        }
    }

    protected override Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        var record = new PersistedRecord(metadata.Timestamp.Ticks, WriterGuid: "", EventManifest: "", snapshot);
        return _writes.Write(new WriteBatch().Put(
            PersistenceKeys.Snapshot(metadata.PersistenceId, metadata.SequenceNr), record.Write(_system)));
    }

    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken)
    {
        var at = metadata.Timestamp;
        return Delete(metadata.PersistenceId, found =>
            found.SequenceNr == metadata.SequenceNr && (at == DateTime.MinValue || found.Timestamp == at));
    }

    protected override Task DeleteAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        Delete(persistenceId, found => Fits(criteria, found));

    protected override bool ReceivePluginInternal(object message)
    {
        if (message is not EngineWrites.Retry) return base.ReceivePluginInternal(message);
        _writes.SubmitWaiting();
        return true;
    }

    private Task Delete(string persistenceId, Func<SnapshotMetadata, bool> shouldDelete)
    {
        var batch = new WriteBatch();
        using (var snapshots = All(persistenceId))
        {
            for (snapshots.SeekToFirst(); snapshots.Valid; snapshots.Next())
            {
                var record = PersistedRecord.Read(_system, snapshots.Value.ToArray());
                if (shouldDelete(MetadataOf(persistenceId, PersistenceKeys.SequenceNrOf(snapshots.Key), record)))
                    batch.Delete(snapshots.Key);
            }
        }
        return batch.Count == 0 ? Task.CompletedTask : _writes.Write(batch);
    }

    private StoreIterator All(string persistenceId) =>
        _store.NewIterator(new IterateOptions { Prefix = PersistenceKeys.Snapshots(persistenceId) });

    private static bool Fits(SnapshotSelectionCriteria criteria, SnapshotMetadata found) =>
        found.SequenceNr <= criteria.MaxSequenceNr && found.SequenceNr >= criteria.MinSequenceNr
        && found.Timestamp <= criteria.MaxTimeStamp && !(found.Timestamp < criteria.MinTimestamp);

    private static SnapshotMetadata MetadataOf(string persistenceId, long sequenceNr, PersistedRecord record) =>
        new(persistenceId, sequenceNr, new DateTime(record.Timestamp, DateTimeKind.Utc));
}
