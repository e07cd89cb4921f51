using System.Text;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Simulator.Histories;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator;

/// <summary>
/// Clients that write and read a few keys through any node and record the replies. Each client runs one operation at a time.
/// Every value is written once, so a value that is read identifies its write.
/// </summary>
internal sealed class Clients(World world, SimulatedCluster cluster, int clients, int keys, bool hasDeletes = false)
{
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);
    private ulong _lastRequest;

    public string KeyPrefix { get; init; } = "k";

    public History History { get; } = new();

    public IEnumerable<BucketKey> AllKeys => Enumerable.Range(0, keys).Select(KeyOf);

    /// <summary>Runs every client for the given number of operations, and then more slowly until a task has ended.</summary>
    public Task Run(int operations, Task? until = null) =>
        Task.WhenAll(Enumerable.Range(1, clients).Select(client => RunOne(client, operations, until)));

    /// <summary>Reads every key through every node, for the checks that apply after all faults are healed.</summary>
    public async Task ReadEverything()
    {
        for (var node = 0; node < cluster.Count; node++)
            for (var key = 0; key < keys; key++)
                await Get(client: 0, node, KeyOf(key));
    }

    private async Task RunOne(int client, int operations, Task? until)
    {
        for (var i = 0; i < operations || until is { IsCompleted: false }; i++)
        {
            var node = world.Random.Next(cluster.Count);
            var key = KeyOf(world.Random.Next(keys));
            if (hasDeletes && world.Random.Chance(0.2)) await Delete(client, node, key);
            else if (world.Random.Chance(0.5)) await Put(client, node, key, $"c{client}-{i}");
            else await Get(client, node, key);
            await world.Delay(world.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(i < operations ? 200 : 1500)));
        }
    }

    private async Task Put(int client, int node, BucketKey key, string value)
    {
        var sent = world.Now;
        var request = new RequestId(1, ++_lastRequest);
        if (cluster.Coordinator(node) is not { } coordinator) return;
        var answer = await Answer(coordinator, new ClientProtocol.Put(request, key, Encoding.UTF8.GetBytes(value), Budget));
        var (result, dot) = OutcomeOf(answer);
        History.Add(new Write(client, node, key, sent, world.Now, value, result, dot));
    }

    /// <summary>Reads a key and deletes only the values that the read returned.</summary>
    private async Task Delete(int client, int node, BucketKey key)
    {
        if (await Get(client, node, key) is not { } shown || cluster.Coordinator(node) is not { } coordinator) return;
        var sent = world.Now;
        var answer = await Answer(coordinator, new ClientProtocol.Put(new RequestId(1, ++_lastRequest), key, Value: null, Budget)
        {
            Mode = WriteMode.WithContext,
            Context = shown.Context,
        });
        var (result, dot) = OutcomeOf(answer);
        History.Add(new Write(client, node, key, sent, world.Now, $"delete {sent}", result, dot) { Deletes = shown.State });
    }

    private static (RequestResult Result, Dot? Dot) OutcomeOf(IWireMessage? answer) => answer switch
    {
        ClientProtocol.PutDone done => (done.Result, done.Dot),
        ClientProtocol.Busy => (RequestResult.NotDone, null),
        _ => (RequestResult.Unknown, null),
    };

    private async Task<ClientProtocol.GetDone?> Get(int client, int node, BucketKey key)
    {
        var sent = world.Now;
        if (cluster.Coordinator(node) is not { } coordinator) return null;
        var answer = await Answer(
            coordinator, new ClientProtocol.Get(new RequestId(1, ++_lastRequest), key, Budget) { WantsContext = hasDeletes });
        var shown = answer is ClientProtocol.GetDone { Result: GetResult.Done } done ? done : null;
        History.Add(new Read(client, node, key, sent, world.Now, shown?.State));
        return shown;
    }

    /// <summary>Returns the reply, or null on timeout: the node may have crashed after receiving the request.</summary>
    private async Task<IWireMessage?> Answer(IActorRef coordinator, IWireMessage request)
    {
        var answer = coordinator.Ask<IWireMessage>(request, Timeout.InfiniteTimeSpan);
        return await Task.WhenAny(answer, world.Delay(MaxWait)) == answer ? await answer : null;
    }

    private BucketKey KeyOf(int number) => new(BucketName.Default, Key.Of($"{KeyPrefix}{number}"));
}
