// One node of a bank. README.md shows how to run three.
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Remote.Hosting;
using Akka.Streams.Dsl;
using Bank;
using KvStore.Hosting;
using KvStore.Persistence;
using KvStore.Persistence.Query;

var builder = WebApplication.CreateBuilder(args);
builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning);

// The defaults put three nodes on one machine. Configuration overrides them, for example --KvStore:DataDirectory=/var/bank.
var node = builder.Configuration.GetValue("node", 1);
var remoting = new RemoteOptions { HostName = "127.0.0.1", Port = 4052 + node };
var store = new KvStoreOptions
{
    DataDirectory = $"bank-data/{node}", HttpPort = 8079 + node, ConsolePort = 9109 + node, AutomaticMembership = true,
};
var seeds = builder.Configuration.GetValue("seeds", "127.0.0.1:4053,127.0.0.1:4054,127.0.0.1:4055").Split(',');
builder.Configuration.Bind("Remoting", remoting);
builder.Configuration.Bind("KvStore", store);
builder.Configuration["urls"] ??= $"http://127.0.0.1:{5000 + node}";

builder.Services.AddKvStoreClient();
builder.Services.AddAkka("bank", akka =>
{
    akka.WithRemoting(remoting)
        .WithClustering(new ClusterOptions { SeedNodes = [.. seeds.Select(seed => $"akka.tcp://bank@{seed}")] })
        // The accounts of a crashed node wait for both periods, which default to 20 s. The first suits about five nodes. The
        // second can be short, because the store fences the earlier instances of an account and of the projection.
        .AddHocon("akka.cluster { split-brain-resolver.stable-after = 7s, down-removal-margin = 1s }", HoconAddMode.Prepend)
        // The shard coordinator's writes wait for a crashed node too, and are repeated after this time.
        .AddHocon("akka.cluster.sharding.updating-state-timeout = 1s", HoconAddMode.Prepend)
        .WithKvStore(store)
        .WithKvStorePersistence()
        .WithKvStoreShardRegion<Account>(
            "account", (_, _, _) => id => Props.Create(() => new Account(id)),
            KvSharding.Extractor(message => (message as IAccountCommand)?.Account, Account.PersistenceIdOf))
        .WithKvStoreProjection(TotalsProjection.Name, TotalsProjection.Handle, new() { Tag = Deposited.Tag });
});

var app = builder.Build();
app.MapHealthChecks("/health");
app.MapPut("/accounts/{account}/deposits/{id}", (string account, string id, long amount, IRequiredActor<Account> accounts) =>
    amount > 0
        ? Ask(accounts, new Deposit(account, id, amount))
        : Task.FromResult(Results.BadRequest("The amount must be positive.")));
app.MapGet("/accounts/{account}", (string account, IRequiredActor<Account> accounts) => Ask(accounts, new GetBalance(account)));
app.MapGet("/accounts/{account}/deposits", (string account, ActorSystem system) => PersistenceQuery.Get(system)
    .ReadJournalFor<KvReadJournal>(KvReadJournal.Identifier)
    .CurrentEventsByPersistenceId(Account.PersistenceIdOf(account), 0, long.MaxValue)
    .Select(envelope => (Deposited)envelope.Event)
    .RunWith(Sink.Seq<Deposited>(), system));
app.MapGet("/totals", TotalsProjection.Read);
app.MapGet("/totals/status", (ActorSystem system) => TotalsProjection.Of(system).GetStatusAsync());
app.MapPost("/totals/rebuild", (ActorSystem system) => TotalsProjection.Of(system).RebuildAsync());
await app.RunAsync();

// Cluster Sharding may drop a message while its account moves to another node. Every command is safe to repeat.
static async Task<IResult> Ask(IRequiredActor<Account> accounts, IAccountCommand command)
{
    var region = await accounts.GetAsync();
    foreach (var seconds in (int[])[1, 2, 5])
    {
        try
        {
            return Results.Ok(await region.Ask<Balance>(command, TimeSpan.FromSeconds(seconds)));
        }
        catch (AskTimeoutException)
        {
            // The next attempt waits longer.
        }
    }
    return Results.Problem("The account did not answer. Send the same request again.", statusCode: 503);
}
