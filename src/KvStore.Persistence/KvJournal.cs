using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Persistence.Storage;
using KvStore.Persistence.Tracing;
using KvStore.Transport;

namespace KvStore.Persistence;

/// <summary>
/// The journal plugin. Akka.Persistence creates it from its configuration.
/// <para>Invariants: (1) it rejects only an event that it has not sent, so every unknown outcome is a failure; (2) a recovery
/// claims its persistence id, after this system's earlier writes.</para>
/// </summary>
internal sealed class KvJournal : AsyncWriteJournal
{
    /// <summary>The limit on one atomic write, as <see cref="JournalEvent.CostFor"/> counts it.</summary>
    public const int MaxAtomicBytes = 8 << 20;

    /// <summary>A plugin's actor is named after its id.</summary>
    private readonly JournalStore _store = JournalStore.Of(Context.System, Context.Self.Path.Name);

    public override Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken) => CallerContext.Without(async () =>
    {
        var journal = await _store.Open();
        var id = IdOf(persistenceId);
        // The actor would write the state of that snapshot into the new journal.
        var hasStaleSnapshot = fromSequenceNr > 0 && _store.Loads.Find(id) is { } load && load.Journal != journal.Identity;
        if (hasStaleSnapshot)
            throw new KvException(
                $"The journal has been emptied or restored during the recovery of persistence id {id}. "
                + "Nothing was changed. Recover the actor again.");
        var highest = await journal.Claim(id, fromSequenceNr);
        _store.StaleActors.OnRecovery(journal.Identity, id);
        // No replay follows, and a later recovery that loads no snapshot must not find this load.
        if (highest <= fromSequenceNr) _store.Loads.Take(id);
        return highest;
    });

    public override Task ReplayMessagesAsync(
        IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max,
        Action<IPersistentRepresentation> recoveryCallback) => CallerContext.Without(async () =>
    {
        if (max <= 0) return;
        var journal = await _store.Open();
        var reader = journal.Reader;
        var id = IdOf(persistenceId);
        var load = _store.Loads.Take(id);
        for (var next = reader.Events(id, fromSequenceNr, toSequenceNr, max); next is not null;)
        {
            var (events, hasMore, _) = await next;
            var hasGap = events.Count == 0 || events[0].SequenceNr > fromSequenceNr;
            if (hasGap && load is { } loaded && loaded.SequenceNr + 1 == fromSequenceNr)
                await journal.RequireNewestSnapshot(id, loaded);
            load = null;
            // The next page is read while this one is deserialized.
            next = hasMore && (max -= events.Count) > 0 ? reader.Events(id, events[^1].SequenceNr + 1, toSequenceNr, max) : null;
            foreach (var stored in events) recoveryCallback(_store.Serializer.ToEvent(persistenceId, stored));
        }
    });

    public override async Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default)
    {
        var breaker = await base.CheckHealthAsync(cancellationToken);
        return await _store.FindProblem(cancellationToken) is { } problem
            ? new PersistenceHealthCheckResult(PersistenceHealthStatus.Unhealthy, problem, null, breaker.Data)
            : breaker;
    }

    protected override bool AroundReceive(Receive receive, object message)
    {
        using var trace = TracingMailbox.EnterTraceOf(message);
        return base.AroundReceive(receive, message);
    }

    protected override async Task<IImmutableList<Exception?>?> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        var writes = new List<JournalWrite>();
        var rejections = new List<Exception?>();
        foreach (var atomic in messages)
        {
            var id = IdOf(atomic.PersistenceId);
            ArgumentOutOfRangeException.ThrowIfLessThan(atomic.LowestSequenceNr, 1);
            rejections.Add(TrySerialize(id, atomic, out var events));
            writes.Add(new JournalWrite(id, default, atomic.LowestSequenceNr, atomic.HighestSequenceNr, events));
        }
        await Run(JournalWrite.Combine(writes, MaxAtomicBytes));
        return rejections.Exists(rejection => rejection is not null) ? [.. rejections] : null;
    }

    protected override Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken) =>
        CallerContext.Without(async () =>
        {
            var id = IdOf(persistenceId);
            var journal = await _store.OpenForChange(id);
            await journal.Delete(id, toSequenceNr);
        });

    private static Key IdOf(string persistenceId) => JournalStore.NameOf(persistenceId, "persistence id");

    /// <summary>Each write waits for the previous one, so that a failure leaves no hole.</summary>
    private Task<long> Run(List<JournalWrite> writes) => CallerContext.Without(async () =>
    {
        var highest = 0L;
        foreach (var write in writes)
        {
            var journal = await _store.OpenForChange(write.Id);
            highest = await journal.Run(write);
        }
        return highest;
    });

    /// <summary>Returns the reason why the write is rejected, in which case there are no events.</summary>
    private Exception? TrySerialize(Key id, AtomicWrite atomic, out JournalEvent[] events)
    {
        try
        {
            events = [.. ((IEnumerable<IPersistentRepresentation>)atomic.Payload).Select(Serialize)];
            var bytes = events.Sum(serialized => serialized.CostFor(id));
            if (bytes is > MaxAtomicBytes)
                throw new ArgumentException(
                    $"The events have {bytes} bytes with their overhead, and one atomic write has at most {MaxAtomicBytes}. "
                    + "Nothing was stored. Persist fewer or smaller events at a time.");
            return null;
        }
        catch (Exception problem) when (problem is not OutOfMemoryException)
        {
            events = [];
            return problem;
        }
    }

    private JournalEvent Serialize(IPersistentRepresentation persistent)
    {
        var (payload, tags) = persistent.Payload is Tagged tagged ? (tagged.Payload, tagged.Tags) : (persistent.Payload, null);
        if (tags?.Count > JournalEvent.MaxTags)
            throw new ArgumentException(
                $"An event has at most {JournalEvent.MaxTags} tags, and this one has {tags.Count}. Nothing was stored.");
        return new JournalEvent(
            persistent.SequenceNr, tags is null ? [] : [.. tags.Select(tag => JournalStore.NameOf(tag, "tag"))],
            _store.Serializer.OfEvent(persistent, payload));
    }
}
