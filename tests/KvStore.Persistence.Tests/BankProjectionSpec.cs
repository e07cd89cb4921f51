using Akka.Actor;
using Akka.Persistence.Journal;
using Bank;

namespace KvStore.Persistence.Tests;

/// <summary>Tests the projection of examples/Bank, which the manual recommends.</summary>
[Collection(nameof(SharedCluster))]
public sealed class BankProjectionSpec(SharedCluster shared) : PluginSpec(shared.Nodes, Adapter)
{
    private const string Adapter = """
        akka.persistence.journal.kvstore {
          event-adapters.coins = "KvStore.Persistence.Tests.BankProjectionSpec+Coins, KvStore.Persistence.Tests"
          event-adapter-bindings { "System.Int32" = coins }
        }
        """;

    [Fact]
    public async Task The_parts_of_a_split_event_count_once_although_a_batch_or_a_restart_divides_them()
    {
        var client = Cluster.Client;
        await Write("a", 1, new Tagged(5, [Deposited.Tag]), new Tagged(1500, [Deposited.Tag]), new Tagged(1, [Deposited.Tag]));
        await TotalsProjection.Read(client);
        await client.Bucket<Totals>("projections").SetAsync("totals", new Totals(Offset: 1, Deposits: 2, Amount: 2, Part: 1));

        Sys.ActorOf(Props.Create(() => new TotalsProjection(client)));

        await HangGuard.Until(async () => (await TotalsProjection.Read(client)).Offset == 3, "the projection has caught up");
        Assert.Equal(new Totals(3, 1506, 1506), await TotalsProjection.Read(client));
    }

    private sealed class Coins : IReadEventAdapter
    {
        public IEventSequence FromJournal(object evt, string manifest) =>
            EventSequence.Create(Enumerable.Repeat<object>(new Deposited("coin", 1), (int)evt));
    }
}
