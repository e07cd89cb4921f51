using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using KvStore.Benchmarks.Journals;
using KvStore.Persistence;
using KvStore.Persistence.Query;

namespace KvStore.Benchmarks.Sweep;

/// <summary>The event journal in the sweep: one persistent actor, whose number of events is the size.</summary>
internal sealed class JournalCases(NodeGroup cluster, int size)
{
    private const int Bulk = 1000;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private string Id => $"writer-{size}";

    public IEnumerable<SweepCase> All()
    {
        var config = ConfigurationFactory.ParseString($$"""
            akka.loglevel = ERROR
            akka.persistence.journal.plugin = akka.persistence.journal.kvstore
            akka.persistence.journal.kvstore.contact-points = ["{{cluster.Contact(1)}}"]
            """);
        using var system = ActorSystem.Create("app", config.WithFallback(KvPersistence.DefaultConfig()));
        var writer = system.ActorOf(Props.Create(() => new EventWriter(Id)));
        for (var written = 0; written < size; written += Bulk) Ask(writer, new EventWriter.Fill(Bulk));
        var queries = PersistenceQuery.Get(system).ReadJournalFor<KvReadJournal>(KvReadJournal.Identifier);

        yield return new("Persist", () => Ask(writer, new EventWriter.Fill(1))) { Baseline = RedisCases.Append };
        yield return new("CurrentEventsByPersistenceId, 100 events", () => Run(ReadHundred()))
        {
            Baseline = RedisCases.ReadHundred,
        };
        yield return new("CurrentAllEvents, 100 events", () => Run(queries.CurrentAllEvents(Offset.NoOffset()).Take(100)))
        {
            Baseline = RedisCases.ReadHundred,
        };

        Source<EventEnvelope, Akka.NotUsed> ReadHundred() => queries.CurrentEventsByPersistenceId(Id, size / 2, size / 2 + 99);

        void Run(Source<EventEnvelope, Akka.NotUsed> events) =>
            events.RunWith(Sink.Last<EventEnvelope>(), system.Materializer()).GetAwaiter().GetResult();
    }

    private static void Ask(IActorRef actor, object message) => actor.Ask(message, Patience).GetAwaiter().GetResult();
}
