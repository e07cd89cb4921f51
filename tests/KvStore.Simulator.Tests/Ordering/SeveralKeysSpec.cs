using KvStore.Core.Calls;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Transactions;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Tests.Redis;
using KvStore.Wire;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Ordering;

/// <summary>MSET, MGET, DEL, UNLINK, EXISTS and TOUCH are atomic across partitions.</summary>
public sealed class SeveralKeysSpec
{
    private const string Keys = "a b c d";

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void Concurrent_commands_see_all_keys_of_a_write_or_none(string bucket) => Run(async (world, cluster) =>
    {
        var writers = Task.WhenAll(Enumerable.Range(0, 3).Select(Write));
        var readers = Task.WhenAll(Enumerable.Range(0, 12).Select(Read));

        await Task.WhenAll(writers, readers);

        async Task Write(int node)
        {
            var client = await cluster.Connect(node, bucket);
            for (var round = 0; round < 4; round++)
            {
                var value = $"{node}.{round}";
                await client.Expect($"MSET a {value} b {value} c {value} d {value}", "+OK");
                if (round % 2 == 1) AssertAllOrNone(await client.Ask($"{(node == 0 ? "UNLINK" : "DEL")} {Keys}"));
            }
        }

        async Task Read(int reader)
        {
            var client = await cluster.Connect(reader % 3, bucket);
            while (!writers.IsCompleted)
            {
                var reading = client.Ask($"MGET {Keys}");
                Assert.InRange(await world.Time(reading), TimeSpan.Zero, Second);
                var values = await reading;
                Assert.Equal(RequestResult.Done, values.Result);
                Assert.Single(values.Items!.Distinct());
                AssertAllOrNone(await client.Ask($"{(reader == 0 ? "TOUCH" : "EXISTS")} {Keys}"));
            }
        }
    });

    /// <summary>The syncs take so long that the commands would time out if each had a transaction to itself.</summary>
    [Theory]
    [InlineData(RedisCluster.Default, "key:", 1)]
    [InlineData(RedisCluster.Strong, "key:", 1)]
    [InlineData(RedisCluster.Strong, "", 2_000)]
    public void Many_clients_on_the_same_keys_all_succeed(
        string bucket, string prefix, int valueBytes) => Run(async (_, cluster) =>
    {
        string[] keys = [.. Enumerable.Range(0, 10).Select(key => $"{prefix}{key}")];
        var names = string.Join(' ', keys);
        var clients = await Task.WhenAll(Enumerable.Range(0, 50).Select(i => cluster.Connect(i % 3, bucket)));
        await clients[0].Expect($"DEL {names}", ":0");
        for (var node = 0; node < 3; node++) cluster.Nodes.Machine(node).SyncDelay = TimeSpan.FromMilliseconds(50);

        await Task.WhenAll(clients.Select(async (client, i) =>
        {
            var value = $"{i}".PadRight(valueBytes, 'v');
            await client.Expect($"MSET {string.Join(' ', keys.Select(key => $"{key} {value}"))}", "+OK");
            var values = await client.Ask($"MGET {names}");
            Assert.True(values.Result == RequestResult.Done, $"{values}");
            Assert.Single(values.Items!.Distinct());
            AssertAllOrNone(await client.Ask($"EXISTS {names}"), keys.Length);
            AssertAllOrNone(await client.Ask($"DEL {names}"), keys.Length);
        }));
    });

    [Fact]
    public void Counting_keys_copies_no_value_and_needs_no_sync() => Run(async (world, cluster) =>
    {
        const int ValueBytes = 200_000;
        var client = await cluster.Connect(0, RedisCluster.Strong);
        foreach (var key in Keys.Split(' ')) await client.Expect($"SETRANGE {key} {ValueBytes - 1} x", $":{ValueBytes}");
        await client.Expect($"EXISTS {Keys} absent", ":4");
        await world.Delay(Second);
        for (var node = 0; node < 3; node++) cluster.Nodes.Machine(node).SyncDelay = Second / 10;
        var received = 0L;
        cluster.Nodes.Machine(0).Process.Observer = message => received += StepReplyBytes(message);

        var took = await world.Time(client.Expect($"EXISTS {Keys} a absent", ":5"));
        await client.Expect($"TOUCH {Keys} absent", ":4");

        Assert.InRange(received, 1, ValueBytes / 10);
        Assert.InRange(took, TimeSpan.Zero, Second / 20);
    });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_refused_command_does_not_fail_those_that_wait_with_it(string bucket) => Run(nodes: 3, async (_, cluster) =>
    {
        var clients = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => cluster.Connect(0, bucket)));
        var tooLarge = new string('v', 70_000);

        var replies = await Task.WhenAll(
            clients.Select((client, i) => client.Ask($"MSET a 1 b 1 own{i} {(i == 5 ? tooLarge : "1")}")));

        Assert.Equal("+++++-++", string.Concat(replies.Select(reply => reply.Kind)));
        await clients[0].Expect($"EXISTS {string.Join(' ', Enumerable.Range(0, 8).Select(i => $"own{i}"))}", ":7");
    }, settings: "kv-store.limits.value-bytes = 64 KiB");

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_read_sees_no_write_without_those_that_were_acknowledged_before_it(int nodes) =>
        Run(nodes, async (world, cluster) =>
        {
            var writer = await cluster.Connect(0);
            await writer.Expect("MSET a 0 b 0 c 0 d 0", "+OK");
            var writing = Write();
            var readers = Enumerable.Range(0, nodes).Select(node => cluster.Repeat(writing, RedisCluster.Default, Read, node));
            await Task.WhenAll(readers);
            await writing;

            async Task Write()
            {
                for (var round = 1; round <= 30; round++)
                {
                    foreach (var key in Keys.Split(' ')) await writer.Expect($"SET {key} {round}", "+OK");
                }
            }

            // The reads of many keys leave in several windows, between which writes complete.
            async Task Read(RedisConnection reader)
            {
                var padding = string.Concat(Enumerable.Repeat("absent ", world.Random.Next(2) * 200));
                var values = (await reader.Ask($"MGET a b {padding}c d")).Items!;
                var rounds = values.Where(value => value.Kind == '$').Select(value => int.Parse(value.Text, null)).ToList();
                Assert.Equal(rounds.OrderDescending(), rounds);
                Assert.InRange(rounds[0] - rounds[^1], 0, 1);
            }
        });

    [Fact]
    public void Reading_beside_writes_of_one_key_needs_no_sync() => Run(async (world, cluster) =>
    {
        var reader = await cluster.Connect(0);
        await reader.Expect("MSET a 0 b 0 c 0 d 0", "+OK");
        var reading = Read();
        await cluster.Repeat(reading, RedisCluster.Default, writer => writer.Ask("INCR b"));
        await reading;

        async Task Read()
        {
            var transaction = await world.Time(reader.Expect("MSET x 0 y 0", "+OK"));
            for (var i = 0; i < 50; i++) Assert.InRange(await world.Time(reader.Ask($"MGET {Keys}")), TimeSpan.Zero, transaction);
        }
    });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_write_is_applied_to_all_keys_or_none_if_its_node_crashes(string bucket) => Run(async (world, cluster) =>
    {
        const int Moments = 6;
        var reader = await cluster.Connect(1, bucket);
        await reader.Expect("MSET a 0 b 0 c 0 d 0", "+OK");
        var duration = await world.Time(reader.Expect("MSET a 0 b 0 c 0 d 0", "+OK"));
        for (var i = 1; i <= Moments; i++)
        {
            var writer = await cluster.Connect(0, bucket);
            writer.Send($"MSET a {i} b {i} c {i} d {i}");
            await world.Delay(duration * i / Moments);
            cluster.Nodes.Crash(0, CrashKind.Reset);
            await world.Delay(6 * Second);

            Assert.Single((await reader.Ask($"MGET {Keys}")).Texts.Distinct());

            await cluster.Nodes.Start(0);
            await cluster.Nodes.Connected();
            await world.Delay(2 * Second);
            await reader.Expect("MSET a 0 b 0 c 0 d 0", "+OK");
        }
    });

    [Fact]
    public void A_side_without_the_majority_refuses_them() => Run(nodes: 5, async (world, cluster) =>
    {
        string[] keys = [.. Enumerable.Range(0, 20).Select(key => $"k{key}")];
        var names = string.Join(' ', keys);
        var client = await cluster.Connect(0);
        await client.Expect($"MSET {string.Join(' ', keys.Select(key => $"{key} old"))}", "+OK");
        cluster.Nodes.Split([0, 1]);
        await world.Delay(15 * Second);

        string[] commands = [$"MSET {string.Join(' ', keys.Select(key => $"{key} new"))}", $"MGET {names}", $"DEL {names}"];
        foreach (var command in commands) Assert.Equal(RequestResult.NotDone, (await client.Ask(command)).Result);

        cluster.Nodes.HealAll();
        await world.Delay(15 * Second);
        Assert.Equal(keys.Select(_ => "old"), (await client.Ask($"MGET {names}")).Texts);
    });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void Keys_can_be_deleted_while_all_disks_are_full(string bucket) => Run(async (world, cluster) =>
    {
        var client = await cluster.Connect(bucket: bucket);
        foreach (var key in Keys.Split(' ')) await client.Expect($"SET {key} 1", "+OK");
        for (var node = 0; node < 3; node++) cluster.Nodes.ReportFullDisk(node);
        await world.Delay(5 * Second);

        await client.Expect($"DEL {Keys}", ":4");
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void They_take_more_keys_than_a_command_at_one_leader(string bucket) => Run(async (_, cluster) =>
    {
        var client = await cluster.Connect(bucket: bucket);
        string[] colocated = [.. Enumerable.Range(0, BatchLimits.MaxKeys + 1).Select(key => $"{{t}}{key}")];
        foreach (var keys in (string[][])[colocated, ["apart", .. colocated]])
        {
            var names = string.Join(' ', keys);
            await client.Expect($"MSET {string.Join(' ', keys.Select(key => $"{key} {key}"))}", "+OK");
            Assert.Equal(keys, (await client.Ask($"MGET {names}")).Texts);
            await client.Expect($"EXISTS {names}", $":{keys.Length}");
            await client.Expect($"DEL {names}", $":{keys.Length}");
        }
    });

    private static long StepReplyBytes(object message) => message switch
    {
        MessageBatch batch => batch.Entries.Sum(entry => StepReplyBytes(entry.Message)),
        StepSender.Ended { Reply: ClientProtocol.CommandDone done } => done.Answer.Length,
        _ => 0,
    };

    private static void AssertAllOrNone(RedisReply count, int keys = 4) =>
        Assert.True($"{count}" == ":0" || $"{count}" == $":{keys}", $"{count}");
}
