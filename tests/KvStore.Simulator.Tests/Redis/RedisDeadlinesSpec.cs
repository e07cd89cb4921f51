using KvStore.Core.Calls;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>How long Redis clients wait, in virtual time.</summary>
public sealed class RedisDeadlinesSpec
{
    [Theory]
    [InlineData("killed")]
    [InlineData("frozen")]
    [InlineData("cut off")]
    public void Clients_of_other_nodes_are_served_within_a_second_while_a_node_fails_and_returns(string fault) =>
        Run(async (world, cluster) =>
        {
            var faults = Suffer();
            var writes = 0;
            await Task.WhenAll(Enumerable.Range(0, 6).Select(client => cluster.Repeat(
                faults, RedisCluster.Default, connection => WriteAndRead(connection, client), node: client % 2)));
            await faults;

            async Task WriteAndRead(RedisConnection connection, int client)
            {
                var key = $"key{client}-{world.Random.Next(8)}";
                var value = ++writes;
                Assert.InRange(await world.Time(connection.Expect($"SET {key} {value}", "+OK")), default, Second);
                await cluster.Think(200);
                Assert.InRange(await world.Time(connection.Expect($"GET {key}", $"${value}")), default, Second);
            }

            async Task Suffer()
            {
                await world.Delay(Second);
                if (fault == "killed") cluster.Nodes.Crash(2, CrashKind.Reset);
                else if (fault == "frozen") cluster.Nodes.Machine(2).Pause();
                else cluster.Nodes.Isolate(2);
                await world.Delay(6 * Second);
                if (fault == "killed") await cluster.Nodes.Start(2);
                else if (fault == "frozen") cluster.Nodes.Machine(2).Resume();
                else cluster.Nodes.HealAll();
                await cluster.Nodes.Connected();
                await world.Delay(3 * Second);
            }
        });

    [Fact]
    public void A_node_with_idle_blocked_and_busy_clients_stops_promptly_and_answers_every_accepted_command() =>
        Run(async (world, cluster) =>
        {
            var idle = await cluster.Connect(0);
            var blocked = await cluster.Connect(0);
            var busy = await cluster.Connect(0);
            blocked.Send("BLPOP jobs 0");
            busy.Send(Enumerable.Repeat("INCR n", 2000));
            var replies = await busy.Receive(10);

            Assert.InRange(await world.Time(cluster.Nodes.Stop(0)), default, 2 * Second);

            Assert.Equal((RedisReply.Closed, RedisReply.Closed), (await idle.Receive(), await blocked.Receive()));
            replies = [.. replies, .. (await busy.Receive(2000)).TakeWhile(reply => reply != RedisReply.Closed)];
            Assert.InRange(replies.Length, 11, 1999);
            Assert.Equal(Enumerable.Range(1, replies.Length).Select(count => $":{count}"), replies.Select(reply => $"{reply}"));
            await (await cluster.Connect(1)).Expect("GET n", $"${replies.Length}");
        });

    [Fact]
    public void A_blocked_command_wakes_at_once_and_times_out_on_time_even_without_a_quorum() => Run(async (world, cluster) =>
    {
        var producer = await cluster.Connect(0);
        var worker = await cluster.Connect(2);
        // The pushes fall at different times between two polls, which would otherwise hide a lost announcement.
        for (var job = 0; job < 5; job++)
        {
            var taking = worker.Expect("BLPOP jobs 0", $"*[$jobs ${job}]");
            await world.Delay(0.23 * Second);
            await producer.Expect($"RPUSH jobs {job}", ":1");
            Assert.InRange(await world.Time(taking), default, 0.03 * Second);
        }
        Assert.InRange(await world.Time(worker.Expect("BLPOP jobs 2.5", "_")), 2.5 * Second, 2.52 * Second);

        cluster.Nodes.Isolate(2);
        await world.Delay(10 * Second);
        Assert.Equal(RequestResult.NotDone, (await worker.Ask("LPOP jobs")).Result);
        Assert.InRange(await world.Time(worker.Expect("BLPOP jobs 2.5", "_")), 2.5 * Second, 2.52 * Second);
    });
}
