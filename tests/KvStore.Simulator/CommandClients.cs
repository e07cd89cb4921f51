using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Simulator.Histories;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator;

/// <summary>
/// Clients that increment a few counters through any node and record the replies. Counters come in pairs that share a hash tag,
/// and some increments are a transaction on both.
/// </summary>
internal sealed class CommandClients(World world, SimulatedCluster cluster, int clients, int keys)
{
    private ulong _lastSession = 1000;

    public List<CommandCall> History { get; } = [];

    /// <summary>Runs every client for the given number of increments.</summary>
    public Task Run(int increments) => Task.WhenAll(Enumerable.Range(0, clients).Select(_ => RunOne(increments)));

    /// <summary>Reads the value of every counter from its leader.</summary>
    public async Task<IReadOnlyDictionary<BucketKey, long?>> ReadEverything()
    {
        var ends = new Dictionary<BucketKey, long?>();
        var session = new CommandSession(world, cluster, ++_lastSession);
        for (var key = 0; key < keys; key++) ends[KeyOf(key)] = (await Add(session, [key], 0))[0].Answer;
        return ends;
    }

    private async Task RunOne(int increments)
    {
        var session = new CommandSession(world, cluster, ++_lastSession);
        for (var i = 0; i < increments; i++)
        {
            var key = world.Random.Next(keys);
            History.AddRange(await Add(session, world.Random.Next(3) == 0 ? [key, key ^ 1] : [key], 1));
            await world.Delay(world.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(100)));
        }
    }

    private async Task<CommandCall[]> Add(CommandSession session, int[] counters, long amount)
    {
        var sent = world.Now;
        var (result, values) = await session.Send(
            KeyOf(counters[0]), Array.ConvertAll(counters, key => new[] { "INCRBY", NameOf(key), $"{amount}" }));
        return [.. counters.Select(
            (key, i) => new CommandCall(KeyOf(key), sent, world.Now, result, ((Reply.Integer?)values?[i])?.Value))];
    }

    private static string NameOf(int number) => $"{{counter{number / 2}}}{number % 2}";

    private static BucketKey KeyOf(int number) => new(BucketName.Default, Key.Of(NameOf(number)));
}
