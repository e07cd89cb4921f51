using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>A new expiry does not write a large string again.</summary>
public sealed class LargeStringExpirySpec : IDisposable
{
    private const int Bytes = 100_000, Changes = 20;

    private readonly World _world = new(new SimulationOptions { MaxSteps = 1_000_000 });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void The_string_is_stored_once_and_survives_compactions_and_crashes_with_its_last_expiry(string bucket)
    {
        var cluster = new RedisCluster(_world, nodes: 3);
        var value = string.Concat(Enumerable.Range(0, Bytes / 5).Select(number => $"{number:D5}"));
        _world.Run(async () =>
        {
            await cluster.Start();
            var client = await cluster.Connect(0, bucket);
            await client.Expect($"SET large {value}", "+OK");

            // The followers of a log store the rows of a batch together with the next one.
            await client.Expect("EXPIRE large 1000", ":1");
            await _world.Delay(TimeSpan.FromSeconds(1));
            var before = Written();

            for (var i = 1; i <= Changes; i++) await client.Expect($"PEXPIREAT large {9_000_000_000_000 + i}", ":1");

            Assert.InRange(Written() - before, 1, Bytes);
            await client.Expect("STRLEN large", $":{Bytes}");
            cluster.Nodes.Node(1)!.Disk.Store.Compact();
            for (var node = 0; node < 3; node++) cluster.Nodes.Crash(node, CrashKind.Reset);
            await Task.WhenAll(Enumerable.Range(0, 3).Select(node => cluster.Nodes.Start(node)));
            await cluster.Nodes.Connected();
            client = await cluster.Connect(1, bucket);
            await client.Expect("PEXPIRETIME large", $":{9_000_000_000_000 + Changes}");
            await client.Expect("GET large", $"${value}");
        });

        long Written() => Enumerable.Range(0, 3).Sum(node => cluster.Nodes.Node(node)!.Disk.Store.Statistics().WrittenBytes);
    }

    public void Dispose() => _world.Dispose();
}
