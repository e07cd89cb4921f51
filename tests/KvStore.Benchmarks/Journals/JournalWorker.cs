using System.Diagnostics;
using System.Globalization;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Persistence.Query;
using Akka.Persistence.Sql;
using Akka.Streams;
using Akka.Streams.Dsl;
using KvStore.Node;
using KvStore.Persistence;
using KvStore.Persistence.Query;

namespace KvStore.Benchmarks.Journals;

/// <summary>One application process. It answers each line of its input with a line of numbers, and ends with its input.</summary>
internal sealed class JournalWorker(ActorSystem system, string readJournal, Func<string, object, Task<long>> ask)
{
    public const string Command = "journal-worker";
    public const int Actors = 100, RecoveredEvents = 100_000;

    private const string SqlReadJournalId = "akka.persistence.query.journal.sql";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    /// <param name="arguments">The kind of journal, and its settings as HOCON.</param>
    public static int Run(string[] arguments)
    {
        var config = ConfigurationFactory.ParseString($"akka.loglevel = ERROR\nakka.log-dead-letters = off\n{arguments[1]}");
        var worker = arguments[0] switch
        {
            "sql" => Alone(config.WithFallback(SqlPersistence.DefaultConfiguration), SqlReadJournalId),
            "sharded-sql" => Sharded(
                ActorSystem.Create("app", config.WithFallback(SqlPersistence.DefaultConfiguration)), SqlReadJournalId),
            "client" => Alone(config.WithFallback(KvPersistence.DefaultConfig()), KvReadJournal.Identifier),
            _ => Embedded(config.WithFallback(KvPersistence.DefaultConfig()), atLeader: arguments[0] == "leader"),
        };
        using var counts = new WorkerCounts();
        Console.WriteLine("= 0");
        while (Console.ReadLine()?.Split(' ') is [var step, .. var numbers])
        {
            var values = Array.ConvertAll(numbers, number => int.Parse(number, CultureInfo.InvariantCulture));
            var results = step == "counts" ? counts.Read() : worker.Measure(step, values).Result;
            Console.WriteLine($"= {string.Join(' ', results)}");
        }
        return 0;
    }

    private static JournalWorker Alone(Config config, string readJournal)
    {
        var system = ActorSystem.Create("app", config);
        var writers = Enumerable.Range(0, Actors).Select(IdOf).ToDictionary(id => id, id => system.ActorOf(PropsOf(id)));
        return new JournalWorker(system, readJournal, (id, message) => writers[id].Ask<long>(message, Patience));
    }

    private static JournalWorker Embedded(Config config, bool atLeader)
    {
        var system = ActorSystem.Create("app", config.WithFallback(Kv.DefaultConfig()));
        Kv.Get(system).Started.Wait();
        return Sharded(system, KvReadJournal.Identifier, atLeader ? KvSharding.AllocationStrategy(system) : null);
    }

    private static JournalWorker Sharded(ActorSystem system, string readJournal, IShardAllocationStrategy? allocation = null)
    {
        var sharding = ClusterSharding.Get(system);
        var settings = ClusterShardingSettings.Create(system);
        var region = sharding.Start(
            "writer", PropsOf, settings, KvSharding.Extractor(_ => null, id => id),
            allocation ?? sharding.DefaultShardAllocationStrategy(settings), PoisonPill.Instance);
        // Shards are allocated only among the regions that have registered.
        while (region.Ask<CurrentRegions>(GetCurrentRegions.Instance, Patience).Result.Regions.Count < WorkerProcess.Nodes)
            Thread.Sleep(200);
        return new JournalWorker(
            system, readJournal, (id, message) => region.Ask<long>(new ShardingEnvelope(id, message), Patience));
    }

    private static string IdOf(int number) => $"writer-{number}";

    private static Props PropsOf(string id) => Props.Create(() => new EventWriter(id));

    private async Task<double[]> Measure(string step, int[] numbers) => step switch
    {
        "tagged" or "untagged" => [await Load(new EventWriter.Load(numbers[0], 0, IsTagged: step == "tagged"))],
        "follow" => await Follow(numbers[0], numbers[1]),
        "jit" => [System.Runtime.JitInfo.GetCompilationTime().TotalSeconds],
        "fill" => [await Fill()],
        _ => [await Recover()],
    };

    /// <summary>Returns the events per second.</summary>
    private async Task<double> Load(EventWriter.Load load)
    {
        var clock = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, Actors).Select(i => ask(IdOf(i), load)));
        return counts.Sum() / clock.Elapsed.TotalSeconds;
    }

    /// <summary>Returns the events per second, and the p50 and p99 of their way to a live query, in milliseconds.</summary>
    private async Task<double[]> Follow(int seconds, int pause)
    {
        var type = readJournal == KvReadJournal.Identifier
            ? typeof(KvReadJournal)
            : typeof(Akka.Persistence.Sql.Query.SqlReadJournal);
        var queries = PersistenceQuery.Get(system).ReadJournalFor(type, readJournal);
        var last = await ((ICurrentEventsByTagQuery)queries).CurrentEventsByTag(EventWriter.Tag, Offset.FromEnd(1))
            .RunWith(Sink.Last<EventEnvelope>(), system);
        var ages = new List<double>();
        var (stop, ended) = ((IEventsByTagQuery)queries).EventsByTag(EventWriter.Tag, last.Offset)
            .ViaMaterialized(KillSwitches.Single<EventEnvelope>(), Keep.Right)
            .ToMaterialized(
                Sink.ForEach<EventEnvelope>(found => ages.Add(EventWriter.AgeOf(found.Event).TotalMilliseconds)), Keep.Both)
            .Run(system);
        var rate = await Load(new EventWriter.Load(seconds, pause, IsTagged: true));
        for (var seen = -1; seen != ages.Count; await Task.Delay(TimeSpan.FromSeconds(2))) seen = ages.Count;
        stop.Shutdown();
        await ended;
        ages.Sort();
        // A polling journal may be further behind than the load lasts.
        return ages.Count == 0 ? [rate, double.NaN, double.NaN] : [rate, ages[ages.Count / 2], ages[(int)(ages.Count * 0.99)]];
    }

    private async Task<double> Fill()
    {
        var writer = system.ActorOf(PropsOf("long"));
        var written = 0L;
        while (written < RecoveredEvents) written = await writer.Ask<long>(new EventWriter.Fill(1000), Patience);
        await writer.GracefulStop(Patience);
        return written;
    }

    /// <summary>Returns the events per second.</summary>
    private async Task<double> Recover()
    {
        var clock = Stopwatch.StartNew();
        var writer = system.ActorOf(PropsOf("long"));
        var recovered = await writer.Ask<long>(new EventWriter.CountRecovered(), Patience);
        var rate = recovered / clock.Elapsed.TotalSeconds;
        await writer.GracefulStop(Patience);
        return recovered == RecoveredEvents ? rate : throw new IOException($"Only {recovered} events were recovered.");
    }
}
