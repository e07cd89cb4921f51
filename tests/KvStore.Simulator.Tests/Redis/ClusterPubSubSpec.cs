using KvStore.Core.Identity;
using KvStore.Redis.Server.Slots;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>Publish/subscribe on three nodes.</summary>
public sealed class ClusterPubSubSpec
{
    [Fact]
    public void Confirmed_subscribers_are_counted_and_receive_pipelined_messages_in_order_after_the_writes_before_them() =>
        Run(async (world, cluster) =>
        {
            var publisher = await cluster.Connect(0);
            var byName = await cluster.Connect(1);
            var byPattern = await cluster.Connect(2);
            var reader = await cluster.Connect(1);
            await byName.Ask("SUBSCRIBE news");
            await byPattern.Ask("PSUBSCRIBE n*");
            await publisher.Expect("PUBSUB NUMSUB news", "*[$news :1]");

            // Some messages are larger than a batch of the link, which small ones may otherwise pass.
            var payloads = Enumerable.Range(0, 2000).Select(i => $"{i}".PadRight(i % 500 == 7 ? 300_000 : 10, '.')).ToList();
            publisher.Send(["SET written yes", .. payloads.Select(payload => $"PUBLISH news {payload}")]);
            Assert.Equal(Message("news", payloads[0]), await byName.Next());
            await reader.Expect("GET written", "$yes");
            foreach (var payload in payloads.Skip(1)) Assert.Equal(Message("news", payload), await byName.Next());
            foreach (var payload in payloads) Assert.Equal($"*[$pmessage $n* $news ${payload}]", await byPattern.Next());
            Assert.Equal("+OK", await publisher.Next());
            Assert.All(await publisher.Receive(payloads.Count), reply => Assert.Equal(":2", $"{reply}"));

            foreach (var key in Enumerable.Range(0, 10).Select(i => $"led-by-any-node-{i}"))
            {
                await publisher.Expect($"EVAL return(redis.call('PUBLISH','news',KEYS[1])) 1 {key}", ":2");
                Assert.Equal(Message("news", key), await byName.Next());
            }

            await byName.Ask("UNSUBSCRIBE");
            await publisher.Expect("PUBLISH news last", ":1");
            byPattern.Close();
            await world.Delay(0.1 * Second);
            Assert.False(cluster.Nodes.Node(0)!.PubSub.MayHaveSubscribers("news"u8.ToArray()));
        });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_script_that_changes_no_key_publishes_once_if_its_reply_is_lost(string bucket) => Run(async (world, cluster) =>
    {
        var primaries = cluster.Nodes.Ring(0)!.PreferenceList(new BucketKey(BucketName.Create(bucket), Key.Of("k")), 3).Primaries;
        var leader = Enumerable.Range(0, 3).Single(node => cluster.Nodes.Id(node) == primaries[0]);
        var origin = (leader + 1) % 3;
        var publisher = await cluster.Connect(origin, bucket);
        var subscriber = await cluster.Connect((leader + 2) % 3);
        await subscriber.Ask("SUBSCRIBE news");
        await publisher.Expect("DEL k", ":0");
        await world.Delay(3 * Second);

        world.Network.CutOneWay(cluster.Nodes.Machine(leader), [cluster.Nodes.Machine(origin)]);
        var reply = publisher.Ask("EVAL redis.call('PUBLISH','news','once');return(7) 1 k");
        Assert.Equal(Message("news", "once"), await subscriber.Next());
        cluster.Nodes.Crash(leader, Machines.CrashKind.Reset);
        Assert.Equal(":7", $"{await reply}");

        await world.Delay(Second);
        await publisher.Expect("PUBLISH news next", ":1");
        Assert.Equal(Message("news", "next"), await subscriber.Next());
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2000)]
    public void A_script_that_only_publishes_leaves_its_keys_as_they_are(int members) => Run(async (_, cluster) =>
    {
        var publisher = await cluster.Connect(0);
        var watcher = await cluster.Connect(1);
        if (members > 0) await publisher.Expect($"SADD {{t}}k {string.Join(' ', Enumerable.Range(0, members))}", $":{members}");
        await watcher.Expect("WATCH {t}k", "+OK");

        await publisher.Expect("EVAL return(redis.call('PUBLISH','news','x')) 1 {t}k", ":0");
        await publisher.Expect("EVAL return(redis.call('PUBLISH','news','x')) 2 {t}k {t}other", ":0");

        await watcher.Expect("MULTI", "+OK");
        await watcher.Expect("SCARD {t}k", "+QUEUED");
        await watcher.Expect("EXEC", $"*[:{members}]");
        await watcher.Expect("DBSIZE", $":{Math.Min(members, 1)}");
    });

    [Fact]
    public void On_the_cluster_port_PUBSUB_counts_only_the_subscribers_of_its_node() => Run(async (_, cluster) =>
    {
        await (await cluster.Connect(0)).Ask("SSUBSCRIBE a");
        await (await cluster.Connect(1)).Ask("SSUBSCRIBE a");
        await (await cluster.Connect(0)).Expect("PUBSUB SHARDNUMSUB a", "*[$a :2]");

        var node = cluster.Nodes.Node(0)!;
        var listener = cluster.Nodes.Listener(0)!;
        var asking = listener.Connect(new SlotDirectory(
            node.Settings.Id, BucketName.Default, () => node.Ring, _ => "127.0.0.1:1", _ => false, listener.Spaces.Gateway.Time));
        await asking.Expect("PUBSUB SHARDNUMSUB a", "*[$a :1]");
        await asking.Expect("SPUBLISH a both", ":2");
    });

    [Fact]
    public void Subscriptions_are_learned_after_a_freeze_a_network_partition_and_a_restart() => Run(async (world, cluster) =>
    {
        var subscriber = await cluster.Connect(0);
        var near = await cluster.Connect(1);
        var far = await cluster.Connect(2);
        await far.Ask("PUBLISH unused 0");
        await Recovered();
        cluster.Nodes.Machine(2).Pause();
        Assert.InRange(await world.Time(subscriber.Ask("SUBSCRIBE frozen")), Second, 1.2 * Second);
        await near.Expect("PUBLISH frozen 1", ":1");
        Assert.Equal(Message("frozen", "1"), await subscriber.Next());
        cluster.Nodes.Machine(2).Resume();
        await Recovered();
        await far.Expect("PUBSUB NUMSUB frozen", "*[$frozen :1]");

        // Node 2 knows the subscriber, so it has none only once its link to node 0 has closed.
        cluster.Nodes.Isolate(2);
        while (cluster.Nodes.Node(2)!.PubSub.MayHaveSubscribers("frozen"u8.ToArray())) await world.Delay(Second);
        await subscriber.Ask("SUBSCRIBE apart");
        await far.Expect("PUBLISH frozen lost", ":0");
        cluster.Nodes.HealAll();
        await Recovered();
        await far.Expect("PUBLISH apart 2", ":1");
        Assert.Equal(Message("apart", "2"), await subscriber.Next());

        await far.Ask("SUBSCRIBE gone");
        await (await cluster.Connect(0)).Expect("PUBSUB NUMSUB gone", "*[$gone :1]");
        cluster.Nodes.Crash(2, Machines.CrashKind.Reset);
        await cluster.Nodes.Start(2);
        await Recovered();
        await (await cluster.Connect(2)).Expect("PUBLISH apart 3", ":1");
        Assert.Equal(Message("apart", "3"), await subscriber.Next());
        Assert.False(cluster.Nodes.Node(0)!.PubSub.MayHaveSubscribers("gone"u8.ToArray()));

        async Task Recovered()
        {
            await cluster.Nodes.Connected();
            await world.Delay(Second);
        }
    });

    private static string Message(string channel, string payload) => $"*[$message ${channel} ${payload}]";
}
