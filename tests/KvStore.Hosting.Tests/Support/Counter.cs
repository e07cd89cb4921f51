using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence;
using KvStore.Core.Identity;
using KvStore.Persistence;
using KvStore.Persistence.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Hosting.Tests;

/// <summary>A sharded entity that counts its events. It persists one more when it is handed over.</summary>
public sealed class Counter : ReceivePersistentActor
{
    public const string Add = "add", Read = "read", HandOver = "hand over";

    public Counter(string id)
    {
        PersistenceId = PersistenceIdOf(id);
        RecoverAny(_ => { });
        Command<string>(command => command == Add, command => Persist(command, _ => Reply()));
        Command<string>(command => command == Read, _ => Reply());
        Command<string>(command => command == HandOver, command => Persist(command, _ => Context.Stop(Self)));
    }

    /// <summary>Enough ids to give every node some.</summary>
    public static IReadOnlyList<string> Ids { get; } = [.. Enumerable.Range(0, 48).Select(id => $"{id}")];

    public override string PersistenceId { get; }

    public static string PersistenceIdOf(string id) => $"counter-{id}";

    public static AkkaConfigurationBuilder AddRegion(AkkaConfigurationBuilder akka, ShardOptions? options = null)
    {
        (options ??= new ShardOptions()).HandOffStopMessage = HandOver;
        return akka.WithKvStoreShardRegion<Counter>(
            "counter", (_, _, _) => id => Props.Create(() => new Counter(id)), KvSharding.Extractor(_ => null, PersistenceIdOf),
            options);
    }

    public static Task<CounterState> Ask(TestHost host, string id, string command, TimeSpan? timeout = null) =>
        host.Services.GetRequiredService<ActorRegistry>().Get<Counter>()
            .Ask<CounterState>(new ShardingEnvelope(id, command), timeout ?? HangGuard.Timeout);

    public static Task<CounterState[]> AskAll(TestHost host, string command) =>
        Task.WhenAll(Ids.Select(id => Ask(host, id, command)));

    /// <summary>Returns the address of the first primary of each entity's events.</summary>
    public static async Task<string[]> Leaders(TestHost host)
    {
        var ring = (await host.Node()).Ring;
        var journal = await JournalStore.Of(host.System, KvPersistence.JournalId).Open();
        return
        [
            .. Ids.Select(id => ring.PreferenceList(journal.SliceOf(Key.Of(PersistenceIdOf(id))), ring.Replicas))
                .Select(plan => ring.Member(plan.Primaries[0])!.Address),
        ];
    }

    /// <summary>Waits until each entity runs on its leader.</summary>
    public static Task UntilOnLeaders(TestHost host) => HangGuard.Until(
        async () =>
        {
            try
            {
                var states = await Task.WhenAll(Ids.Select(id => Ask(host, id, Read, TimeSpan.FromSeconds(2))));
                return (await Leaders(host)).SequenceEqual(states.Select(state => state.Host));
            }
            catch (AskTimeoutException)
            {
                // Cluster Sharding may drop a message for an entity that is moving.
                return false;
            }
        },
        "each entity runs on its leader");

    private void Reply()
    {
        var self = Cluster.Get(Context.System).SelfAddress;
        Sender.Tell(new CounterState(LastSequenceNr, $"{self.Host}:{self.Port}"));
    }
}
