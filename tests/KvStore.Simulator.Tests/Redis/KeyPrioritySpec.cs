using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>A blocking command prefers its keys in the given order, wherever they are stored.</summary>
public sealed class KeyPrioritySpec
{
    private static readonly (string Wait, string Push)[] Kinds =
    [
        ("BRPOP high low 0", "LPUSH KEY"), ("BLMPOP 0 3 other high low LEFT COUNT 2", "RPUSH KEY"),
        ("BZPOPMIN high other low 0", "ZADD KEY 1"), ("BZMPOP 0 2 high low MAX", "ZADD KEY 1"),
        ("XREAD BLOCK 0 STREAMS high low 0 0", "XADD KEY * f"),
        ("XREADGROUP GROUP g c BLOCK 0 STREAMS high low > >", "XADD KEY * f"),
    ];

    [Fact]
    public void A_blocked_command_gets_the_first_of_the_keys_that_a_transaction_fills() => Run(async (world, cluster) =>
    {
        var producer = await cluster.Connect(0);
        var worker = await cluster.Connect(1);
        foreach (var (wait, push) in Kinds)
        {
            for (var round = 0; round < 4; round++)
            {
                await Reset(producer, wait);
                worker.Send(wait);
                await world.Delay(Second / 10);
                await FillBoth(producer, push);
                Assert.Contains("$high", await worker.Next(), StringComparison.Ordinal);
            }
        }
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void The_first_key_wins_whenever_the_transaction_meets_the_first_look(string bucket) => Run(async (world, cluster) =>
    {
        var producer = await cluster.Connect(0, bucket);
        var worker = await cluster.Connect(1, bucket);
        foreach (var (wait, push) in Kinds)
        {
            for (var delay = -10; delay < 20; delay++)
            {
                await Reset(producer, wait);
                var filled = After(-delay, () => FillBoth(producer, push));
                var reply = await After(delay, () => worker.Ask(wait));
                await filled;
                Assert.Contains("$high", $"{reply}", StringComparison.Ordinal);
            }
        }

        async Task<T> After<T>(int steps, Func<Task<T>> action)
        {
            if (steps > 0) await world.Delay(TimeSpan.FromMilliseconds(0.5 * steps));
            return await action();
        }
    });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void Workers_that_compete_for_a_later_key_take_each_element_once(string bucket) => Run(async (_, cluster) =>
    {
        var producer = await cluster.Connect(0, bucket);
        await producer.Expect($"RPUSH low {string.Join(' ', Enumerable.Range(0, 30))}", ":30");
        var taken = await Task.WhenAll(Enumerable.Range(0, 6).Select(async number =>
        {
            var worker = await cluster.Connect(number % 3, bucket);
            worker.Send(Enumerable.Repeat("BLPOP high other low 0", 5));
            return await worker.Receive(5);
        }));
        Assert.Equal(
            Enumerable.Range(0, 30).Select(job => $"*[$low ${job}]").Order(StringComparer.Ordinal),
            taken.SelectMany(replies => replies).Select(reply => $"{reply}").Order(StringComparer.Ordinal));
    });

    [Fact]
    public void A_later_key_is_served_although_its_next_element_keeps_changing() => Run(async (world, cluster) =>
    {
        var worker = await cluster.Connect(1);
        await worker.Expect("LPUSH low job", ":1");
        var isServed = false;
        var producers = Task.WhenAll(Enumerable.Range(0, 6).Select(async number =>
        {
            var producer = await cluster.Connect(number % 3);
            while (!isServed) await producer.Ask("LPUSH low job");
        }));
        await world.Delay(Second / 20);

        for (var pops = 0; pops < 3; pops++) await worker.Expect("BLPOP high low 0", "*[$low $job]");

        isServed = true;
        await producers;
    });

    [Fact]
    public void An_earlier_key_is_left_to_the_client_that_has_waited_longer_for_it() => Run(async (world, cluster) =>
    {
        var producer = await cluster.Connect(0);
        var first = await cluster.Connect(1);
        var second = await cluster.Connect(2);
        first.Send("BLPOP high 0");
        await world.Delay(Second / 10);
        second.Send("BLPOP high low 0");
        await world.Delay(Second / 10);

        await FillBoth(producer, "RPUSH KEY");

        Assert.Equal("*[$high $job]", await first.Next());
        Assert.Equal("*[$low $job]", await second.Next());
    });

    private static async Task Reset(RedisConnection producer, string wait)
    {
        await producer.Ask("DEL high low");
        if (!wait.StartsWith("XREADGROUP", StringComparison.Ordinal)) return;
        await producer.Expect("XGROUP CREATE high g $ MKSTREAM", "+OK");
        await producer.Expect("XGROUP CREATE low g $ MKSTREAM", "+OK");
    }

    private static Task<RedisReply[]> FillBoth(RedisConnection producer, string push)
    {
        producer.Send("MULTI", To("low"), To("high"), "EXEC");
        return producer.Receive(4);

        string To(string key) => $"{push.Replace("KEY", key, StringComparison.Ordinal)} job";
    }
}
