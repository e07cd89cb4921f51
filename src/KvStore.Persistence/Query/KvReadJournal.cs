using System.Runtime.Serialization;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using Akka.Util;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Persistence.Storage;
using KvStore.Transport;

namespace KvStore.Persistence.Query;

/// <summary>
/// The queries on KvStore's journal:
/// <c>PersistenceQuery.Get(system).ReadJournalFor&lt;KvReadJournal&gt;(KvReadJournal.Identifier)</c>.
/// <para>Offsets are <see cref="Sequence"/> numbers, and exclusive. Each tag counts its own from 1, as does the query of all
/// events. A current query returns every event that was confirmed before it started. A stream fails if the cluster does not
/// answer within the journal's timeout, and can be resumed from its last offset. Thread-safe.</para>
/// </summary>
public sealed class KvReadJournal :
    IPersistenceIdsQuery, ICurrentPersistenceIdsQuery, IEventsByPersistenceIdQuery, ICurrentEventsByPersistenceIdQuery,
    IEventsByTagQuery, ICurrentEventsByTagQuery, IAllEventsQuery, ICurrentAllEventsQuery
{
    /// <summary>The read journal's plugin id.</summary>
    public const string Identifier = "akka.persistence.query.journal.kvstore";

    private readonly JournalStore _store;
    private readonly EventAdapters _adapters;

    internal KvReadJournal(ActorSystem system, string writePlugin)
    {
        _store = JournalStore.Of(system, writePlugin);
        _adapters = Akka.Persistence.Persistence.Instance.Apply(system).AdaptersFor(writePlugin);
    }

    /// <inheritdoc/>
    public Source<string, NotUsed> PersistenceIds() => Ids(isLive: true);

    /// <inheritdoc/>
    public Source<string, NotUsed> CurrentPersistenceIds() => Ids(isLive: false);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> EventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        ById(persistenceId, fromSequenceNr, toSequenceNr, isLive: true);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> CurrentEventsByPersistenceId(
        string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        ById(persistenceId, fromSequenceNr, toSequenceNr, isLive: false);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> EventsByTag(string tag, Offset? offset) => ByIndex(IndexOf(tag), offset, isLive: true);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> CurrentEventsByTag(string tag, Offset? offset) =>
        ByIndex(IndexOf(tag), offset, isLive: false);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> AllEvents(Offset? offset) => ByIndex(JournalKeys.AllEvents, offset, isLive: true);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> CurrentAllEvents(Offset? offset) =>
        ByIndex(JournalKeys.AllEvents, offset, isLive: false);

    private static Key IndexOf(string tag) => JournalKeys.Tag(JournalStore.NameOf(tag, "tag"));

    private static string TextOf(Key name) => System.Text.Encoding.UTF8.GetString(name.Span);

    private Source<string, NotUsed> Ids(bool isLive) =>
        Stream(journal => new EventIndexCursor(journal, JournalKeys.PersistenceIds, NoOffset.Instance, isLive))
            .Select(found => TextOf(found.Id));

    private Source<EventEnvelope, NotUsed> ById(string persistenceId, long from, long to, bool isLive)
    {
        var id = JournalStore.NameOf(persistenceId, "persistence id");
        return Stream(journal => new EventCursor(journal, id, from, to, isLive)).SelectMany(EnvelopesOf);
    }

    private Source<EventEnvelope, NotUsed> ByIndex(Key index, Offset? offset, bool isLive) =>
        offset is null or NoOffset or Sequence or FromEnd
            ? Stream(journal => new EventIndexCursor(journal, index, offset, isLive)).SelectMany(EnvelopesOf)
            : throw new ArgumentException(
                $"The offset must be NoOffset, Sequence or FromEnd, and is {offset.GetType().Name}.", nameof(offset));

    /// <summary>
    /// Each materialization gets its own cursor. The stream completes with its last element, without more demand.
    /// </summary>
    private Source<FoundEvent, NotUsed> Stream(Func<OpenJournal, ICursor> open) => Source
        .UnfoldAsync(default(ICursor), previous => CallerContext.Without(async () =>
        {
            var cursor = previous ?? open(await _store.Open());
            return Option<(ICursor?, (List<FoundEvent> Events, bool IsLast))>.Create(
                (cursor, (await cursor.Next(), cursor.IsAtEnd)));
        }))
        .TakeWhile(page => !page.IsLast, inclusive: true)
        .SelectMany(page => page.Events);

    /// <summary>Returns the events that the adapters make of a stored one.</summary>
    internal List<EventEnvelope> EnvelopesOf(FoundEvent found)
    {
        var id = TextOf(found.Id);
        var tags = Array.ConvertAll(found.Event.Tags, TextOf);
        try
        {
            var stored = _store.Serializer.ToEvent(id, found.Event);
            return _adapters.Get(stored.Payload.GetType()).FromJournal(stored.Payload, stored.Manifest).Events
                .Select(one => new EventEnvelope(new Sequence(found.Offset), id, stored.SequenceNr, one, stored.Timestamp, tags))
                .ToList();
        }
        catch (Exception problem) when (problem is not OutOfMemoryException)
        {
            throw new SerializationException(
                $"Event {found.Event.SequenceNr} of persistence id '{id}', at offset {found.Offset}, cannot be read. Check the "
                + $"serializers and event adapters; kv journal events shows what is stored. {problem.Message}",
                problem);
        }
    }
}

/// <summary>Created by Akka.Persistence.Query from the configuration.</summary>
internal sealed class KvReadJournalProvider(ExtendedActorSystem system, Config config) : IReadJournalProvider
{
    public IReadJournal GetReadJournal() => new KvReadJournal(system, config.GetString("write-plugin"));
}
