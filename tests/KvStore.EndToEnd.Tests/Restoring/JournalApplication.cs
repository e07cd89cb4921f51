using System.Collections.Immutable;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using KvStore.Persistence;
using KvStore.Persistence.Query;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Restoring;

namespace KvStore.EndToEnd.Restoring;

/// <summary>An actor system that persists and queries tagged events in a cluster. Each entity has one caller.</summary>
internal sealed class JournalApplication(ProcessCluster cluster) : IAsyncDisposable
{
    public const int Entities = 3;

    private readonly (IActorRef Actor, Task Stopped)?[] _entities = new (IActorRef, Task)?[Entities];
    private readonly ActorSystem _system = ActorSystem.Create("application", ConfigOf(cluster));

    private KvReadJournal Queries => PersistenceQuery.Get(_system).ReadJournalFor<KvReadJournal>(KvReadJournal.Identifier);

    public static string IdOf(int entity) => $"e{entity}";

    public static long OffsetOf(EventEnvelope found) => ((Sequence)found.Offset).Value;

    /// <summary>Returns false if the actor has stopped instead. The next call starts it again.</summary>
    public async Task<bool> Persist(int entity, string word, CancellationToken stopped)
    {
        var (actor, ended) = _entities[entity] ??= Start(entity);
        var reply = actor.Ask<string[]>(new[] { word }, stopped);
        await Task.WhenAny(reply, ended);
        if (ended.IsCompleted) _entities[entity] = null;
        return reply.IsCompletedSuccessfully;
    }

    public Task<IImmutableList<EventEnvelope>> TaggedAfter(Offset offset) =>
        All(Queries.CurrentEventsByTag(EntityActor.Tag, offset));

    public async Task ReadInto(RestoredBooks books)
    {
        for (var entity = 0; entity < Entities; entity++)
        {
            foreach (var found in await All(Queries.CurrentEventsByPersistenceId(IdOf(entity), 0, long.MaxValue)))
                books.Add(RestoredBooks.Journal, found.PersistenceId, (string)found.Event, "1");
        }
        books.Tagged.AddRange((await TaggedAfter(Offset.NoOffset())).Select(found => (OffsetOf(found), (string)found.Event)));
    }

    public async ValueTask DisposeAsync() => await _system.Terminate();

    private static Config ConfigOf(ProcessCluster nodes)
    {
        var contacts = string.Join(", ", Enumerable.Range(1, nodes.Endpoints.Count).Select(node => $"\"{nodes.Contact(node)}\""));
        return ConfigurationFactory.ParseString($"akka.loglevel = OFF\n{KvPersistence.JournalId}.contact-points = [{contacts}]")
            .WithFallback(KvPersistence.DefaultConfig());
    }

    private (IActorRef, Task) Start(int entity)
    {
        var actor = _system.ActorOf(Props.Create<EntityActor>(IdOf(entity)));
        return (actor, actor.WatchAsync());
    }

    private Task<IImmutableList<EventEnvelope>> All(Source<EventEnvelope, NotUsed> query) =>
        query.RunWith(Sink.Seq<EventEnvelope>(), _system.Materializer());
}
