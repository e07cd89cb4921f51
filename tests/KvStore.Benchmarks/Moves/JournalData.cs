using Akka.Actor;
using Akka.Configuration;
using KvStore.Benchmarks.Journals;
using KvStore.Benchmarks.Scale;
using KvStore.Persistence;

namespace KvStore.Benchmarks.Moves;

/// <summary>
/// An event journal. The load appends single events for new persistence ids. The journal has many slices and no index of all
/// events, so that the share of the partitions that move is about that of the bytes.
/// </summary>
internal sealed class JournalData(int events) : IDataSet
{
    private const int Slices = 64, Entities = 1000, BatchEvents = 500, FillingClients = 16;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    public string Noun => "events";

    public int Count => events;

    /// <summary>The 100 bytes of an event are random.</summary>
    public int ValueBytes => 200;

    private int EventsPerEntity => events / Entities;

    public void MakeBackup(ScalePlan plan, string directory, string backups)
    {
        using var cluster = new ScaleCluster(plan, directory);
        cluster.StartEmpty();
        using (var system = NewSystem(cluster.Processes))
        {
            new LoadLoop(FillingClients).Run(turns =>
            {
                while (turns.Next() && turns.Operation < Entities) Fill(Start(system, $"stored-{turns.Operation}"));
            });
        }
        cluster.Kv("backup", backups, "--strict");
    }

    /// <summary>The client finds the leaders by itself.</summary>
    public IWriters Connect(RealCluster cluster, int nodes) => new Writers(NewSystem(cluster));

    public void Check(ScaleCluster cluster)
    {
        using var system = NewSystem(cluster.Processes);
        for (var entity = 0; entity < Entities; entity += Entities / 20)
        {
            var recovered = Ask(Start(system, $"stored-{entity}"), new EventWriter.CountRecovered());
            if (recovered != EventsPerEntity)
                throw new IOException($"Entity {entity} has {recovered} events instead of {EventsPerEntity}.");
        }
    }

    private static ActorSystem NewSystem(RealCluster cluster) => ActorSystem.Create("app", ConfigurationFactory.ParseString($$"""
        akka { loglevel = OFF, stdout-loglevel = OFF }
        akka.persistence.journal.kvstore { contact-points = ["{{cluster.Contact(1)}}"], slices = {{Slices}}, all-events = off }
        """).WithFallback(KvPersistence.DefaultConfig()));

    private static IActorRef Start(ActorSystem system, string id) => system.ActorOf(Props.Create(() => new EventWriter(id)));

    private static long Ask(IActorRef entity, object message) => TryAsk(entity, message)
        ?? throw new IOException($"A persistent actor has not answered {message} in {Patience.TotalSeconds} s.");

    /// <summary>Returns null if the actor has stopped, as it does when a write fails.</summary>
    private static long? TryAsk(IActorRef entity, object message)
    {
        try
        {
            return entity.Ask<long>(message, Patience).GetAwaiter().GetResult();
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private void Fill(IActorRef entity)
    {
        for (var written = 0L; written < EventsPerEntity;)
            written = Ask(entity, new EventWriter.Fill((int)Math.Min(BatchEvents, EventsPerEntity - written)));
    }

    private sealed class Writers(ActorSystem system) : IWriters
    {
        private readonly IActorRef?[] _entities = new IActorRef?[IWriters.Clients];

        public bool Write(int client)
        {
            var entity = _entities[client] ??= Start(system, $"load-{Guid.NewGuid():N}");
            var isWritten = TryAsk(entity, new EventWriter.Fill(Events: 1)) is not null;
            if (!isWritten) _entities[client] = null;
            return isWritten;
        }

        public void Dispose() => system.Dispose();
    }
}
