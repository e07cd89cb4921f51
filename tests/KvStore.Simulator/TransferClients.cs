using System.Globalization;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Simulator.Histories;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator;

/// <summary>
/// Clients that move amounts between the accounts of a few banks in transactions, and read all accounts at once. Each transfer
/// also increments the bank's serial number. A bank is one hash tag of a strong bucket, or spans partitions of the default
/// bucket.
/// </summary>
internal sealed class TransferClients(World world, SimulatedCluster cluster, int clients, bool spansPartitions)
{
    public static readonly BucketName Bucket = BucketName.Create("banks");

    private const int Banks = 2;

    private readonly string[]?[] _spread = new string[Banks][];

    public List<TransferCall> History { get; } = [];

    private Ring? AnyRing =>
        field ??= Enumerable.Range(0, cluster.Count).Select(cluster.Ring).FirstOrDefault(ring => ring is not null);

    public Task Run(int operations) => Task.WhenAll(Enumerable.Range(1, clients).Select(client => RunOne(client, operations)));

    /// <summary>Reads every bank, after all faults are healed.</summary>
    public async Task ReadEverything(int? via = null)
    {
        var session = new CommandSession(world, cluster, 300) { Node = via };
        for (var bank = 0; bank < Banks; bank++) await Do(session, bank, amounts: null, via);
    }

    private async Task RunOne(int client, int operations)
    {
        var session = new CommandSession(world, cluster, 300 + (ulong)client);
        for (var i = 0; i < operations; i++)
        {
            var first = world.Random.Next(1000);
            var second = world.Random.Next(1000);
            await Do(session, world.Random.Next(Banks), world.Random.Chance(0.3) ? null : [first, second, -first - second]);
            await world.Delay(world.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(300)));
        }
    }

    /// <summary>Transfers the amounts, or reads if there are none.</summary>
    private async Task Do(CommandSession session, int bank, long[]? amounts, int? via = null)
    {
        var sent = world.Now;
        string[] keys = spansPartitions
            ? (_spread[bank] ??= CrossPartitionSession.KeysApart(AnyRing!, $"bank-{bank}-", 4))
            : [.. "sabc".Select(name => $"{{bank-{bank}}}{name}")];
        string[][] steps = amounts is null
            ? [.. keys.Select(key => (string[])["GET", key])]
            : [.. keys.Zip([1, .. amounts], (string key, long amount) => (string[])["INCRBY", key, $"{amount}"])];
        var (result, replies) = spansPartitions
            ? await new CrossPartitionSession(world, cluster).Send(via ?? world.Random.Next(cluster.Count), steps)
            : await session.Send(new BucketKey(Bucket, Key.Of(keys[0])), steps);
        long[]? state = result == RequestResult.Done
            ? [.. replies!.Select(
                reply => long.Parse(CommandSession.TextsOf(reply).SingleOrDefault("0"), CultureInfo.InvariantCulture))]
            : null;
        History.Add(new TransferCall(bank, sent, world.Now, amounts, result, state?[0] ?? 0, state?[1..]));
    }
}
