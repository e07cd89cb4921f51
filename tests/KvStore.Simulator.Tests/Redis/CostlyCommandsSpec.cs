using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Simulator.Redis;
using KvStore.Wire;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>Evaluations take no virtual time, so the test reports long ones to the meters.</summary>
public sealed class CostlyCommandsSpec
{
    [Fact]
    public void A_repeated_command_on_a_strong_key_waits_too() => Run(async (world, cluster) =>
    {
        var running = Enumerable.Range(0, 30).Select(i => cluster.Nodes.Node(i % 3)!)
            .Select(node => (Node: node, Began: node.Admission.Now)).ToList();
        foreach (var (node, began) in running) node.LeaderGate.Meter.TryBegin(null, began);
        await world.Delay(Second / 10);

        var key = new BucketKey(BucketName.Create(RedisCluster.Strong), Key.Of("k"));
        var command = InvocationCodec.Encode(new Invocation("SETRANGE", ["k"u8.ToArray(), "1"u8.ToArray(), "x"u8.ToArray()]));
        var repeat = new ClientProtocol.RunCommand(new RequestId(1, 1), key, command, 5 * Second) { IsRepeat = true };
        var reply = cluster.Nodes.Coordinator(0)!.Ask<ClientProtocol.CommandDone>(repeat, Timeout.InfiniteTimeSpan);
        await world.Delay(Second);
        Assert.False(reply.IsCompleted);
        foreach (var (node, began) in running) node.LeaderGate.Meter.End(began, node.Admission.Now);
        Assert.Equal(RequestResult.Done, (await reply).Result);
    });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void Behind_long_scripts_a_script_waits_and_runs_once_or_is_refused(string bucket) => Run(async (world, cluster) =>
    {
        const string Script = "EVAL return(redis.call('INCR',KEYS[1])) 1 n";
        var clients = await Task.WhenAll(Enumerable.Range(0, 6).Select(i => cluster.Connect(i % 3, bucket)));
        await clients[0].Expect(Script, ":1");
        var running = Enumerable.Range(0, 30).Select(i => cluster.Nodes.Node(i % 3)!)
            .Select(node => (Node: node, Began: node.Admission.Now)).ToList();
        foreach (var (node, began) in running) node.LeaderGate.Meter.TryBegin(null, began);
        await world.Delay(Second / 10);

        var keyless = Task.WhenAll(Enumerable.Range(0, 50).Select(async _ =>
            await (await cluster.Connect(0, bucket)).Expect("EVAL return(1) 0", ":1")));
        Assert.InRange(await world.Time(keyless), Second / 25, Second);
        foreach (var (node, began) in running[..3]) node.LeaderGate.Meter.End(began, node.Admission.Now);

        var late = clients[0].Ask(Script);
        Assert.InRange(await world.Time(late), 3 * Second, 4 * Second);
        Assert.StartsWith("-BUSY", $"{await late}", StringComparison.Ordinal);
        var waiting = Task.WhenAll(clients[1..].Select(client => client.Ask(Script)));
        await world.Delay(Second / 10);
        Assert.InRange(await world.Time(clients[0].Expect("INCR n", ":2")), default, Second / 20);
        foreach (var (node, began) in running[3..]) node.LeaderGate.Meter.End(began, node.Admission.Now);

        Assert.Equal([":3", ":4", ":5", ":6", ":7"], (await waiting).Select(reply => $"{reply}").Order(StringComparer.Ordinal));
    });
}
