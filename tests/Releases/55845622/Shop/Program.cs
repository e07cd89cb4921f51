// Usage: Shop HOST:PORT sell ITEM...   persists a sale of each item, and does not run the projection
//        Shop HOST:PORT project        runs the projection of the sales until it has caught up
//        Shop HOST:PORT rebuild        rebuilds that projection
//        Shop HOST:PORT report         prints both journals, and runs both projections
using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using KvStore.Client.Hosting;
using KvStore.Hosting;
using KvStore.Persistence.Projections;
using KvStore.Persistence.Query;

using var polls = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
var command = args[1];
var timeout = TimeSpan.FromMinutes(2);
var handledEvents = new ConcurrentBag<long>();
var current = new KvStorePersistenceOptions { Cluster = new() { ContactPoints = [args[0]], Site = "b" } };
var imported = new KvStorePersistenceOptions { Cluster = new() { ContactPoints = [args[0]] }, PluginIdentifier = "sql" };

using var host = new HostBuilder().ConfigureServices(services => services.AddAkka("shop", akka =>
{
    akka.AddHocon("akka { loglevel = OFF, stdout-loglevel = OFF }", HoconAddMode.Prepend);
    akka.WithKvStorePersistence(current);
    if (command != "sell") akka.WithKvStoreProjection("sales", CountSale, new() { Tag = "sale" });
    if (command == "report") akka.WithKvStorePersistence(imported);
})).Start();
var system = host.Services.GetRequiredService<ActorSystem>();

switch (command)
{
    case "sell":
        var till = StartTill("till", current);
        foreach (var item in args[2..]) Console.WriteLine($"till: event {await till.Ask<long>(item, timeout)}");
        break;
    case "project":
        await PrintSales();
        break;
    case "rebuild":
        await KvProjection.Get(system, "sales").RebuildAsync();
        await PrintSales();
        break;
    case "report":
        Console.WriteLine($"till: {await StartTill("till", current).Ask<string>(new Show(), timeout)}");
        await PrintSales();
        await PrintImportedJournal();
        break;
}
await host.StopAsync();

IActorRef StartTill(string id, KvStorePersistenceOptions plugins) => system.ActorOf(Props.Create(() => new Till(id, plugins)));

async Task CountSale(EventEnvelope envelope, IProjectionTransaction keys)
{
    handledEvents.Add(envelope.SequenceNr);
    var item = Till.TextOf(envelope.Event);
    keys.Put(item, await keys.GetAsync<int>(item) + 1);
    keys.Put("total", await keys.GetAsync<int>("total") + 1);
}

async Task CatchUp(KvProjection projection)
{
    while (await projection.GetStatusAsync() is { Lag: > 0 })
        await polls.WaitForNextTickAsync();
}

async Task PrintSales()
{
    var sales = KvProjection.Get(system, "sales");
    await CatchUp(sales);
    // A handler may receive an event again.
    Console.WriteLine($"{sales.Name} handled events {string.Join(' ', handledEvents.Distinct().Order())}");
    Console.WriteLine($"{sales.Bucket}: total {await sales.GetAsync<int>("total")}, apple {await sales.GetAsync<int>("apple")}");
}

async Task PrintImportedJournal()
{
    foreach (var id in (string[])["north", "south"])
        Console.WriteLine($"{id}: {await StartTill(id, imported).Ask<string>(new Show(), timeout)}");
    var journal = PersistenceQuery.Get(system).ReadJournalFor<KvReadJournal>(imported.QueryPluginId);
    await journal.CurrentEventsByTag("sale", Offset.NoOffset()).RunForeach(
        one => Console.WriteLine($"sale at {((Sequence)one.Offset).Value}: {one.PersistenceId} {one.SequenceNr} {Till.TextOf(one.Event)}"),
        system);

    // In SQL, this projection had reached ordering 20.
    var options = new KvProjectionOptions { Tag = "sale", JournalPluginId = imported.JournalPluginId, StartAfter = 20 };
    var moved = KvProjection.Start(system, "moved", ListSale, options);
    await CatchUp(moved);
    Console.WriteLine($"{moved.Name} at offset {(await moved.GetStatusAsync()).Offset}:{await moved.GetAsync<string>("items")}");
}

static async Task ListSale(EventEnvelope envelope, IProjectionTransaction keys) =>
    keys.Put("items", $"{await keys.GetAsync<string>("items")} {Till.TextOf(envelope.Event)}");

internal sealed record Show;

/// <summary>Persists sales, and saves a snapshot after the third.</summary>
internal sealed class Till : ReceivePersistentActor
{
    private string _items = "";
    private IActorRef _customer = ActorRefs.Nobody;

    public Till(string id, KvStorePersistenceOptions plugins)
    {
        PersistenceId = id;
        JournalPluginId = plugins.JournalPluginId;
        SnapshotPluginId = plugins.SnapshotPluginId;
        Recover<SnapshotOffer>(offer => _items = $"snapshot {offer.Metadata.SequenceNr} ({TextOf(offer.Snapshot)})");
        Recover<byte[]>(Add);
        Command<Show>(_ => Sender.Tell(_items));
        Command<string>(item => Persist(new Tagged(Encoding.UTF8.GetBytes(item), ["sale"]), tagged =>
        {
            Add((byte[])tagged.Payload);
            _customer = Sender;
            if (LastSequenceNr == 3) SaveSnapshot(Encoding.UTF8.GetBytes(_items));
            else _customer.Tell(LastSequenceNr);
        }));
        Command<SaveSnapshotSuccess>(_ => _customer.Tell(LastSequenceNr));
    }

    public override string PersistenceId { get; }

    public static string TextOf(object payload) => Encoding.UTF8.GetString((byte[])payload);

    private void Add(byte[] item) => _items = $"{_items} {TextOf(item)}".TrimStart();
}
