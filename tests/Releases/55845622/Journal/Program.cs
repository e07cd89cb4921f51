// Usage: Journal HOST:PORT [ITEM...]
// Recovers two carts and adds the items to each. Without items, it prints the carts and the results of the journal's queries.
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using KvStore.Persistence;
using KvStore.Persistence.Query;

Config config = $"""
    akka.loglevel = OFF
    akka.stdout-loglevel = OFF
    akka.persistence.journal.kvstore.contact-points = ["{args[0]}"]
    """;
using var system = ActorSystem.Create("shop", config.WithFallback(KvPersistence.DefaultConfig()));
var timeout = TimeSpan.FromMinutes(2);
foreach (var id in (string[])["anna", "ben"])
{
    var cart = system.ActorOf(Props.Create(() => new Cart(id)));
    if (args.Length == 1) Console.WriteLine($"{id}: {await cart.Ask<string>(new Show(), timeout)}");
    foreach (var item in args[1..]) Console.WriteLine($"{id}: event {await cart.Ask<long>(item, timeout)}");
}
if (args.Length > 1) return;

var journal = PersistenceQuery.Get(system).ReadJournalFor<KvReadJournal>(KvReadJournal.Identifier);
Console.WriteLine($"ids: {string.Join(' ', await journal.CurrentPersistenceIds().RunWith(Sink.Seq<string>(), system))}");
await Print("anna", journal.CurrentEventsByPersistenceId("anna", 0, long.MaxValue));
await Print("odd", journal.CurrentEventsByTag("odd", Offset.NoOffset()));
await Print("even", journal.CurrentEventsByTag("even", Offset.NoOffset()));
await Print("all", journal.CurrentAllEvents(Offset.NoOffset()));

Task Print(string query, Source<EventEnvelope, Akka.NotUsed> events) => events.RunForeach(
    one => Console.WriteLine($"{query} at {((Sequence)one.Offset).Value}: {one.PersistenceId} {one.SequenceNr} {one.Event}"),
    system);

internal sealed record Show;

/// <summary>Saves a snapshot after its third event, and then deletes its first.</summary>
internal sealed class Cart : ReceivePersistentActor
{
    private string _items = "";
    private IActorRef _customer = ActorRefs.Nobody;

    public Cart(string id)
    {
        PersistenceId = id;
        Recover<SnapshotOffer>(offer => _items = $"snapshot {offer.Metadata.SequenceNr} ({offer.Snapshot})");
        Recover<string>(Add);
        Command<Show>(_ => Sender.Tell(_items));
        Command<string>(item => Persist(new Tagged(item, [LastSequenceNr % 2 == 0 ? "odd" : "even"]), _ =>
        {
            Add(item);
            _customer = Sender;
            if (LastSequenceNr == 3) SaveSnapshot(_items);
            else _customer.Tell(LastSequenceNr);
        }));
        Command<SaveSnapshotSuccess>(_ => DeleteMessages(1));
        Command<DeleteMessagesSuccess>(_ => _customer.Tell(LastSequenceNr));
    }

    public override string PersistenceId { get; }

    private void Add(string item) => _items = $"{_items} {item}".TrimStart();
}
