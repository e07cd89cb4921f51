using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;
using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Persistence.Storage;
using KvStore.Persistence.Tracing;
using KvStore.Transport;

namespace KvStore.Persistence;

/// <summary>
/// The snapshot store plugin. Akka.Persistence creates it from its configuration. The operations on one persistence id run in the
/// order of their arrival.
/// </summary>
internal sealed class KvSnapshotStore(Config config) : SnapshotStore
{
    private readonly JournalStore _store = JournalStore.Of(Context.System, config.GetString("write-plugin"));
    private readonly ConcurrentDictionary<string, Task> _lastOperations = [];

    /// <summary>Whether the message that is being handled asks to delete one snapshot.</summary>
    private bool _isDeleteRequested;

    protected override bool AroundReceive(Receive receive, object message)
    {
        using var trace = TracingMailbox.EnterTraceOf(message);
        _isDeleteRequested = message is DeleteSnapshot;
        return base.AroundReceive(receive, message);
    }

    protected override Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        InOrder(persistenceId, async (journal, id) =>
        {
            // With another journal plugin, this is the only sign of a recovery.
            _store.StaleActors.OnRecovery(journal.Identity, id);
            while (FindSnapshot.ReadReply(
                await journal.Send(new FindSnapshot(journal.SliceOf(id), id, Of(criteria)))) is var (header, first))
            {
                // A missing part means that another system has just deleted or replaced the snapshot.
                if (await journal.Reader.Snapshot(id, header, first) is not { } bytes) continue;
                var metadata = new SnapshotMetadata(
                    persistenceId, header.SequenceNr, new DateTime(header.Timestamp, DateTimeKind.Utc));
                _store.Loads.Add(id, new SnapshotLoad(journal.Identity, Of(criteria), header.SequenceNr));
                return new SelectedSnapshot(metadata, _store.Serializer.ToSnapshot(bytes));
            }
            _store.Loads.Add(id, new SnapshotLoad(journal.Identity, Of(criteria), SequenceNr: 0));
            return null;
        });

    protected override async Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        // Serialized at once, because the actor may go on to change its state.
        var bytes = _store.Serializer.OfSnapshot(snapshot);
        await InOrder(metadata.PersistenceId, (journal, id) => Upload(journal, id, metadata, bytes));
    }

    /// <summary>
    /// Akka.Persistence also calls this after a failed save, even one that its circuit breaker has rejected or timed out. That
    /// must delete nothing: a snapshot with this sequence number is complete, and its events may be gone.
    /// </summary>
    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken)
    {
        if (!_isDeleteRequested) return Task.CompletedTask;
        var number = Math.Max(0, metadata.SequenceNr);
        var time = metadata.Timestamp.Ticks;
        return Delete(
            metadata.PersistenceId, new SnapshotCriteria(number, number, 0, time == 0 ? DateTime.MaxValue.Ticks : time));
    }

    protected override Task DeleteAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        Delete(persistenceId, Of(criteria));

    /// <summary>A negative upper bound selects nothing.</summary>
    private static SnapshotCriteria Of(SnapshotSelectionCriteria criteria) => criteria.MaxSequenceNr < 0
        ? new SnapshotCriteria(MinSequenceNr: 1, MaxSequenceNr: 0, 0, 0)
        : new SnapshotCriteria(
            Math.Max(0, criteria.MinSequenceNr), criteria.MaxSequenceNr, criteria.MinTimestamp?.Ticks ?? 0,
            criteria.MaxTimeStamp.Ticks);

    private Task<bool> Delete(string persistenceId, SnapshotCriteria criteria) => InOrder(persistenceId, async (journal, id) =>
    {
        _store.StaleActors.RequireRecovered(id);
        if (await journal.SnapshotRemoval(id, criteria) is { } request) await journal.DeletePages(request);
        return true;
    });

    private async Task<bool> Upload(OpenJournal journal, Key id, SnapshotMetadata metadata, ReadOnlyMemory<byte> bytes)
    {
        const int size = SnapshotHeader.PartBytes;
        var header = new SnapshotHeader(
            metadata.SequenceNr, metadata.Timestamp.Ticks, _store.NextId(), (bytes.Length - 1) / size + 1);
        ArgumentOutOfRangeException.ThrowIfNegative(metadata.SequenceNr);
        if (header.Parts > SnapshotHeader.MaxParts)
            throw new ArgumentException(
                $"The snapshot has {bytes.Length} bytes, and the limit is {SnapshotHeader.MaxParts} MiB. Nothing was stored.");
        _store.StaleActors.RequireRecovered(id);
        var fence = await journal.FenceOfSave(id);
        for (var part = 0; part < header.Parts; part++)
        {
            var request = new PutSnapshotPart(
                journal.SliceOf(id), id, header, part, bytes.Slice(part * size, Math.Min(size, bytes.Length - part * size)));
            if (!PutSnapshotPart.ReadReply(await journal.Send(request with { Fence = fence })))
                throw new KvException(
                    $"Another actor has recovered persistence id {id} or changed its snapshots, or the id was purged. "
                    + "This snapshot was not stored. Check that only one actor has this id.");
        }
        return true;
    }

    /// <summary>Called only on the actor's thread.</summary>
    private Task<T> InOrder<T>(string persistenceId, Func<OpenJournal, Key, Task<T>> operation)
    {
        var previous = _lastOperations.GetValueOrDefault(persistenceId, Task.CompletedTask);
        var task = CallerContext.Without(async () =>
        {
            await Task.WhenAny(previous);
            var id = JournalStore.NameOf(persistenceId, "persistence id");
            return await operation(await _store.Open(), id);
        });
        _lastOperations[persistenceId] = task;
        _ = task.ContinueWith(
            done => _lastOperations.TryRemove(KeyValuePair.Create(persistenceId, (Task)done)), TaskScheduler.Default);
        return task;
    }
}
