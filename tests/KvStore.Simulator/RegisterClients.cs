using System.Text;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Simulator.Histories;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator;

/// <summary>Clients that get, set and compare-and-set a few strong keys through any node, and record the replies.</summary>
internal sealed class RegisterClients(World world, SimulatedCluster cluster, int clients, int keys)
{
    /// <summary>The bucket of all strong keys.</summary>
    public static readonly BucketName Bucket = BucketName.Create("strong");

    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(4);
    private readonly Dictionary<BucketKey, ulong> _lastSeen = [];
    private ulong _lastRequest;

    public string KeyPrefix { get; init; } = "s";

    public List<RegisterCall> History { get; } = [];

    /// <summary>Runs every client for the given number of operations, and then more slowly until a task has ended.</summary>
    public Task Run(int operations, Task? until = null) =>
        Task.WhenAll(Enumerable.Range(1, clients).Select(client => RunOne(client, operations, until)));

    /// <summary>Reads every key through every node, after all faults are healed.</summary>
    public async Task ReadEverything()
    {
        for (var node = 0; node < cluster.Count; node++)
            for (var key = 0; key < keys; key++)
                await Do(client: 0, node, KeyOf(key), new StrongOperation.Get());
    }

    private async Task RunOne(int client, int operations, Task? until)
    {
        for (var i = 0; i < operations || until is { IsCompleted: false }; i++)
        {
            var key = KeyOf(world.Random.Next(keys));
            await Do(client, world.Random.Next(cluster.Count), key, Draw(key, Encoding.UTF8.GetBytes($"c{client}-{i}")));
            await world.Delay(world.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(i < operations ? 300 : 1500)));
        }
    }

    private StrongOperation Draw(BucketKey key, byte[] data)
    {
        if (world.Random.Chance(0.4)) return new StrongOperation.Get();
        if (world.Random.Chance(0.3)) return new StrongOperation.Put(data);
        return new StrongOperation.CompareAndSet(new StrongExpectation.HasVersion(_lastSeen.GetValueOrDefault(key)), data);
    }

    private async Task Do(int client, int node, BucketKey key, StrongOperation command)
    {
        if (cluster.Coordinator(node) is not { } coordinator) return;
        using var observed = RequestObserver.Begin();
        var sent = world.Now;
        var request = new ClientProtocol.StrongKeyRequest(new RequestId(2, ++_lastRequest), key, command, Budget);
        var asked = coordinator.Ask<IWireMessage>(request, Timeout.InfiniteTimeSpan);
        var answer = await Task.WhenAny(asked, world.Delay(MaxWait)) == asked ? await asked : null;
        var call = new RegisterCall(client, key, sent, world.Now, command, (answer as ClientProtocol.StrongKeyDone)?.Outcome);
        History.Add(call);
        if (call.Value is { } value) _lastSeen[key] = value.Version;
    }

    private BucketKey KeyOf(int number) => new(Bucket, Key.Of($"{KeyPrefix}{number}"));
}
