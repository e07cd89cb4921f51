using System.Buffers.Binary;
using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;

namespace KvStore.Node.Persistence;

/// <summary>
/// An Akka.Persistence journal in the node's engine (<c>akka.persistence.journal.kv</c>), used for the ring. It is local to this
/// node and not replicated. Every acknowledged write is on disk, regardless of the node's sync setting.
/// <para>Invariants: (1) the events of one atomic write are stored all or not at all; (2) the highest sequence number is written
/// with the events, and survives their deletion; (3) a replay returns only events that were written before it was
/// requested.</para>
/// </summary>
internal sealed class EngineJournal : AsyncWriteJournal
{
    /// <summary>The path of the plugin's configuration.</summary>
    public const string PluginId = "akka.persistence.journal.kv";

    private readonly ActorSystem _system = Context.System;
    private readonly LsmStore _store;
    private readonly EngineWrites _writes;

    public EngineJournal()
    {
        _store = NodeDisk.Get(_system).Store;
        _writes = new EngineWrites(NodeDisk.Get(_system), Self, "store the ring");
    }

    public override Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        RingOnly.Require(persistenceId, PluginId);
        return Task.FromResult(HighestOf(persistenceId));
    }

    public override Task ReplayMessagesAsync(
        IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max,
        Action<IPersistentRepresentation> recoveryCallback)
    {
        try
        {
            using var events = _store.NewIterator(new IterateOptions
            {
                LowerBound = PersistenceKeys.Event(persistenceId, fromSequenceNr),
                UpperBound = After(persistenceId, toSequenceNr),
            });
            for (events.SeekToFirst(); events.Valid && max > 0; events.Next())
                Replay(PersistenceKeys.SequenceNrOf(events.Key), events.Value.ToArray());
        }
        catch (StorageException)
        {
            var rest = JournalReads.Events(_store, persistenceId, fromSequenceNr, toSequenceNr);
            foreach (var (sequenceNr, bytes) in rest.TakeWhile(_ => max > 0)) Replay(sequenceNr, bytes);
        }
        return Task.CompletedTask;

        void Replay(long sequenceNr, byte[] bytes)
        {
            var record = PersistedRecord.Read(_system, bytes);
            recoveryCallback(new Persistent(
                record.Payload, sequenceNr, persistenceId, record.EventManifest, isDeleted: false, ActorRefs.NoSender,
                record.WriterGuid, record.Timestamp));
            fromSequenceNr = sequenceNr + 1;
            max--;
        }
    }

    protected override async Task<IImmutableList<Exception>> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        var batch = new WriteBatch();
        var rejections = ImmutableArray.CreateBuilder<Exception?>();
        foreach (var write in messages) rejections.Add(TryAdd(batch, write));
        if (batch.Count > 0) await _writes.Write(batch);
        return rejections.Any(rejection => rejection is not null) ? rejections.ToImmutable()! : null!;
    }

    protected override Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
    {
        var to = Math.Min(toSequenceNr, HighestOf(persistenceId));
        return to < 1
            ? Task.CompletedTask
            : _writes.Write(new WriteBatch().DeleteRange(PersistenceKeys.Event(persistenceId, 1), After(persistenceId, to)));
    }

    protected override bool ReceivePluginInternal(object message)
    {
        if (message is not EngineWrites.Retry) return base.ReceivePluginInternal(message);
        _writes.SubmitWaiting();
        return true;
    }

    /// <summary>
    /// Adds all events of one atomic write to the batch, or adds none and returns the reason for the rejection.
    /// </summary>
    private Exception? TryAdd(WriteBatch batch, AtomicWrite write)
    {
        var records = new List<(byte[] Key, byte[] Value)>();
        try
        {
            foreach (var e in (IImmutableList<IPersistentRepresentation>)write.Payload)
            {
                var record = new PersistedRecord(e.Timestamp, e.WriterGuid ?? "", e.Manifest ?? "", e.Payload);
                records.Add((PersistenceKeys.Event(e.PersistenceId, e.SequenceNr), record.Write(_system)));
            }
        }
        catch (Exception e)
        {
            return e; // the event cannot be serialized
        }

        foreach (var (key, value) in records) batch.Put(key, value);
        Span<byte> highest = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(highest, write.HighestSequenceNr);
        batch.Put(PersistenceKeys.Highest(write.PersistenceId), highest);
        return null;
    }

    private long HighestOf(string persistenceId) => JournalReads.HighestOf(_store, persistenceId);

    /// <summary>The key just after an event's.</summary>
    private static byte[] After(string persistenceId, long sequenceNr) =>
        sequenceNr < long.MaxValue
            ? PersistenceKeys.Event(persistenceId, sequenceNr + 1)
            : [.. PersistenceKeys.Event(persistenceId, sequenceNr), 0];
}
