using KvStore.Client;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Overload;

/// <summary>Simulates a <see cref="Burst"/> on a new cluster. It uses only the nodes' ports, settings and gauges.</summary>
internal sealed class BurstRun(World world, Burst burst)
{
    private const int Nodes = 3, BystanderKeys = 8;

    private readonly RedisCluster _cluster = new(world, Nodes);
    private readonly BurstResult _result = new();
    private readonly string _value = new('x', burst.ValueBytes);

    public static BurstResult Simulate(Burst burst)
    {
        using var world = new World(new SimulationOptions { Seed = burst.Seed, MaxSteps = 5_000_000 });
        var run = new BurstRun(world, burst);
        world.Run(run.Run);
        return run._result;
    }

    private async Task Run()
    {
        await Prepare();
        var bystander = await _cluster.Connect(0, burst.Bucket);
        for (var key = 0; key < BystanderKeys; key++) await bystander.Ask($"SET bystander{key} 1");
        List<Func<Task>> clients = [];
        for (var client = 0; client < burst.Clients; client++)
        {
            var numbers = Enumerable.Range(client * burst.RequestsPerClient, burst.RequestsPerClient);
            clients.Add(burst.IsDotnet ? await ConnectDotnet(client, numbers) : await ConnectRedis(client, numbers));
        }

        var slowdown = SlowDown();
        var requests = Task.WhenAll(clients.Select(send => send()));
        await Task.WhenAll(slowdown, requests, WriteBeside(bystander, requests), RecordPeaks(requests));

        // This releases the engines' native memory.
        for (var node = 0; node < Nodes; node++) _cluster.Nodes.Crash(node, CrashKind.Reset);
    }

    private async Task Prepare()
    {
        // The simulator's tiny memtables would make the engine the bottleneck of every large write.
        var settings = $$"""
            kv-store.limits.memory-bytes = {{burst.BudgetMiB}} MiB
            kv-store.storage { memtable-bytes = auto, cache-bytes = auto }
            {{burst.Settings}}
            """;
        for (var node = 0; node < Nodes; node++) _cluster.Nodes.Set(node, settings);
        await _cluster.Start();
        if (burst.Preparation is not { } preparation) return;
        var keys = Math.Min(burst.Keys, burst.Clients * burst.RequestsPerClient);
        for (var number = 0; number < keys; number++) await _cluster.Ask(burst.Bucket, Expand(preparation, number));
        await world.Delay(TimeSpan.FromSeconds(1));
    }

    private async Task<Func<Task>> ConnectRedis(int client, IEnumerable<int> numbers)
    {
        var connection = await _cluster.Connect(client % burst.Ports, burst.Bucket);
        return async () =>
        {
            connection.Send(numbers.Select(number => Expand(burst.Command, number)));
            for (var left = burst.RequestsPerClient; left > 0; left--)
            {
                var reply = await connection.Receive();
                Record(reply.Kind == '-' ? reply.Text.Split(' ')[0] : BurstResult.Done);
            }
        };
    }

    private async Task<Func<Task>> ConnectDotnet(int client, IEnumerable<int> numbers)
    {
        var application = new Application(world, _cluster.Nodes, world.AddMachine($"a{client}"));
        for (var key = 0; key < BystanderKeys; key++) await application.Client.GetAsync($"bystander{key}");
        return () => Task.WhenAll(numbers.Select(async number => Record(await Call(application.Client, number))));
    }

    private async Task<string> Call(KvClient client, int number)
    {
        switch (Expand(burst.Command, number).Split(' '))
        {
            case ["SET", var key, var value] when burst.Bucket == RedisCluster.Default:
                return $"{(await client.PutAsync(key, value)).Status}";
            case ["GET", var key] when burst.Bucket == RedisCluster.Default:
                var read = await client.GetAsync(key);
                return read.IsKnown ? BurstResult.Done : $"{read.Status}";
            default:
                throw new NotSupportedException($"A burst has no .NET call for {burst.Command} in {burst.Bucket}.");
        }
    }

    private async Task SlowDown()
    {
        var machines = Enumerable.Range(0, Nodes).Select(_cluster.Nodes.Machine).ToList();
        foreach (var machine in machines)
        {
            machine.Bandwidth = burst.Bandwidth;
            machine.SyncDelay = TimeSpan.FromMilliseconds(burst.SyncMilliseconds);
        }
        if (burst.PauseMilliseconds == 0) return;
        foreach (var machine in machines[1..]) machine.Pause();
        await world.Delay(TimeSpan.FromMilliseconds(burst.PauseMilliseconds));
        foreach (var machine in machines[1..]) machine.Resume();
    }

    private async Task WriteBeside(RedisConnection bystander, Task requests)
    {
        for (var write = 0; !requests.IsCompleted; write++)
        {
            await world.Delay(TimeSpan.FromMilliseconds(50));
            var sent = world.Now;
            var reply = await bystander.Ask($"SET bystander{write % BystanderKeys} 1");
            if (reply.Kind == '-') _result.BystanderFailures++;
            if (world.Now - sent > _result.BystanderDelay) _result.BystanderDelay = world.Now - sent;
        }
    }

    private async Task RecordPeaks(Task requests)
    {
        while (!requests.IsCompleted)
        {
            foreach (var node in Enumerable.Range(0, Nodes).Select(index => _cluster.Nodes.Node(index)!))
            {
                _result.PeakMiB = Math.Max(_result.PeakMiB, node.RequestMemory.Held >> 20);
                _result.PeakLogBacklogMiB = Math.Max(_result.PeakLogBacklogMiB, node.RequestMemory.LogBacklog >> 20);
                _result.PeakLoad = Math.Max(_result.PeakLoad, node.Admission.Load);
            }
            await world.Delay(TimeSpan.FromMilliseconds(1));
        }
    }

    private void Record(string outcome) => _result.Outcomes.Add(outcome);

    private string Expand(string command, int number) => command
        .Replace("#", $"{number % burst.Keys}", StringComparison.Ordinal).Replace("VALUE", _value, StringComparison.Ordinal);
}
