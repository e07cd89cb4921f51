using KvStore.Core.Calls;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Transactions;
using KvStore.Simulator.Redis;
using KvStore.Wire;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>In a strong bucket, the commands on several keys are atomic across partitions.</summary>
public sealed class StrongMultiKeySpec
{
    private const string Keys = "a b c d";

    [Fact]
    public void Concurrent_commands_see_all_keys_of_a_write_or_none_and_all_succeed() => Run(async (world, cluster) =>
    {
        var writers = Task.WhenAll(Enumerable.Range(0, 3).Select(Write));
        var readers = Task.WhenAll(Enumerable.Range(0, 12).Select(Read));

        await Task.WhenAll(writers, readers);

        async Task Write(int node)
        {
            var client = await cluster.Connect(node, RedisCluster.Strong);
            for (var round = 0; round < 4; round++)
            {
                var value = $"{node}.{round}";
                await client.Expect($"MSET a {value} b {value} c {value} d {value}", "+OK");
                if (round % 2 == 1) AssertAllOrNone(await client.Ask($"{(node == 0 ? "UNLINK" : "DEL")} {Keys}"));
            }
        }

        async Task Read(int reader)
        {
            var client = await cluster.Connect(reader % 3, RedisCluster.Strong);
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
    [InlineData("key:", 1)]
    [InlineData("", 2_000)]
    public void Many_clients_on_the_same_keys_all_succeed(string prefix, int valueBytes) => Run(async (_, cluster) =>
    {
        string[] keys = [.. Enumerable.Range(0, 10).Select(key => $"{prefix}{key}")];
        var names = string.Join(' ', keys);
        var clients = await Task.WhenAll(Enumerable.Range(0, 50).Select(i => cluster.Connect(i % 3, RedisCluster.Strong)));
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

    [Fact]
    public void A_refused_command_does_not_fail_those_that_wait_with_it() => Run(nodes: 3, async (_, cluster) =>
    {
        var clients = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => cluster.Connect(0, RedisCluster.Strong)));
        var tooLarge = new string('v', 70_000);

        var replies = await Task.WhenAll(
            clients.Select((client, i) => client.Ask($"MSET a 1 b 1 own{i} {(i == 5 ? tooLarge : "1")}")));

        Assert.Equal("+++++-++", string.Concat(replies.Select(reply => reply.Kind)));
        await clients[0].Expect($"EXISTS {string.Join(' ', Enumerable.Range(0, 8).Select(i => $"own{i}"))}", ":7");
    }, settings: "kv-store.limits.value-bytes = 64 KiB");

    [Fact]
    [Trait("Run", "Release")]
    public void Beyond_the_limits_of_a_transaction_they_work_key_by_key() => Run(async (_, cluster) =>
    {
        var client = await cluster.Connect(bucket: RedisCluster.Strong);
        string[] keys = ["apart", .. Enumerable.Range(0, BatchLimits.MaxKeys + 1).Select(key => $"{{t}}{key}")];
        var names = string.Join(' ', keys);

        await client.Expect($"MSET {string.Join(' ', keys.Select(key => $"{key} {key}"))}", "+OK");

        Assert.Equal(keys, (await client.Ask($"MGET {names}")).Texts);
        await client.Expect($"EXISTS {names}", $":{keys.Length}");
        await client.Expect($"DEL {names}", $":{keys.Length}");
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
