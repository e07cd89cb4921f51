using System.Globalization;
using System.Text;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Tests commands on strong keys in a cluster of full nodes, sent as the listeners send them.</summary>
public sealed partial class StrongCommandsSpec
{
    private const int Callers = 8;
    private static readonly BucketName Bucket = RegisterClients.Bucket;
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(3);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Increments_by_eight_callers_all_count_and_none_is_unknown(int seed)
    {
        const int Each = 300;
        Run(seed, async (world, cluster) =>
        {
            await Task.WhenAll(Enumerable.Range(0, Callers).Select(async number =>
            {
                var caller = new Caller(world, cluster, (ulong)number + 1);
                for (var i = 0; i < Each; i++)
                {
                    var answer = await caller.Send(number % cluster.Count, "INCR", "hits");
                    Assert.IsType<Reply.Integer>(answer);
                }
            }));
            Assert.Equal("2400", Text(await new Caller(world, cluster, 99).Send(0, "GET", "hits")));
        });
    }

    /// <summary>
    /// Nodes crash and are isolated meanwhile. The holder stops before the lock expires, measured on its own clock from its
    /// request.
    /// </summary>
    [Theory]
    [Trait("Run", "Release")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void A_lock_that_eight_callers_want_is_never_held_by_two(int seed)
    {
        var holders = 0;
        var most = 0;
        var taken = 0;
        Run(seed, async (world, cluster) =>
        {
            var end = world.Now + TimeSpan.FromSeconds(60);
            var callers = Enumerable.Range(0, Callers)
                .Select(number => Want(new Caller(world, cluster, (ulong)number + 1), $"caller-{number}")).ToList();
            await Disturb(world, cluster);
            await Task.WhenAll(callers);

            async Task Want(Caller caller, string name)
            {
                while (world.Now < end)
                {
                    var asked = world.Now;
                    var answer = await caller.Send(world.Random.Next(cluster.Count), "SET", "door", name, "NX", "PX", "3000");
                    // After an unknown outcome the lock may be held until it expires. Another caller may then take it, and this
                    // one does not use it.
                    if (answer is Reply.Status && world.Now - asked < TimeSpan.FromSeconds(2))
                    {
                        taken++;
                        most = Math.Max(most, ++holders);
                        await world.Delay(world.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(800)));
                        holders--;
                        if (world.Random.Chance(0.7)) await Release(caller, name);
                    }
                    await world.Delay(world.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(200)));
                }
            }

            // A delete that names the version cannot release another caller's lock.
            async Task Release(Caller caller, string name)
            {
                var node = world.Random.Next(cluster.Count);
                if (await caller.Version(node, "door") is { } found && found.Value == name)
                    await caller.Send(node, "KV.DEL", "door", "VERSION", found.Version.ToString(CultureInfo.InvariantCulture));
            }
        });
        Assert.Equal(1, most);
        Assert.True(taken > 20, $"it was taken {taken} times");
    }

    [Fact]
    public void An_expired_key_is_gone_and_its_version_keeps_rising()
    {
        Run(1, async (world, cluster) =>
        {
            var caller = new Caller(world, cluster, 1);
            Assert.Equal("OK", Text(await caller.Send(0, "SET", "k", "v", "PX", "1000")));
            Assert.InRange(Assert.IsType<Reply.Integer>(await caller.Send(1, "PTTL", "k")).Value, 1, 1000);
            await world.Delay(TimeSpan.FromSeconds(2));
            for (var node = 0; node < cluster.Count; node++) Assert.Equal(Reply.None, await caller.Send(node, "GET", "k"));
            Assert.Equal(2ul, (await caller.Version(0, "k"))?.Version);
            Assert.Equal(Reply.One, await caller.Send(2, "SETNX", "k", "w"));
            Assert.Equal(Reply.One, await caller.Send(0, "EXPIRE", "k", "100"));
            Assert.Equal(Reply.One, await caller.Send(1, "PERSIST", "k"));
            Assert.Equal(new Reply.Integer(-1), await caller.Send(2, "TTL", "k"));
        });
    }

    private static void Run(int seed, Func<World, SimulatedCluster, Task> what, string settings = "", int nodes = 3)
    {
        using var world = new World(SimulationOptions.Draw((ulong)seed, "strong commands"));
        var cluster = new SimulatedCluster(world, nodes, settings, Scenario.Named("strong")!.Buckets);
        world.Run(async () =>
        {
            await cluster.StartAll();
            await what(world, cluster);
        });
    }

    private static async Task Disturb(World world, SimulatedCluster cluster)
    {
        for (var round = 0; round < 5; round++)
        {
            await world.Delay(world.Random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(4)));
            var node = world.Random.Next(cluster.Count);
            var isCut = world.Random.Chance(0.4);
            if (isCut) cluster.Isolate(node);
            else cluster.Crash(node, world.Random.Chance(0.5) ? CrashKind.Reset : CrashKind.Silent);
            await world.Delay(world.Random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(4)));
            if (isCut) cluster.HealAll();
            else await cluster.Start(node);
        }
    }

    private static string Text(Reply? answer) => answer switch
    {
        Reply.Bytes bytes => Encoding.UTF8.GetString(bytes.Value.Span),
        Reply.Status status => status.Word,
        _ => $"{answer}",
    };

    /// <summary>
    /// A caller that sends numbered commands one at a time. After an unknown outcome, it retries through another node.
    /// </summary>
    private sealed class Caller(World world, SimulatedCluster cluster, ulong session)
    {
        private ulong _last;

        /// <summary>Returns the reply; null if the command failed or its outcome is unknown.</summary>
        public async Task<Reply?> Send(int node, string name, string key, params string[] arguments)
        {
            var invocation = new Invocation(
                name, [.. arguments.Prepend(key).Select(argument => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(argument))]);
            var bytes = new byte[InvocationCodec.MaxSize(invocation)];
            var request = new ClientProtocol.RunCommand(
                new RequestId(session, ++_last), new BucketKey(Bucket, Key.Of(key)),
                bytes.AsMemory(0, InvocationCodec.Write(bytes, invocation)), Budget)
            {
                Settled = _last - 1,
            };
            for (var i = 0; i < cluster.Count; i++)
            {
                var answer = await Ask(cluster.Coordinator((node + i) % cluster.Count), request);
                if (answer is ClientProtocol.CommandDone { Result: RequestResult.Done } done
                    && ReplyCodec.TryRead(done.Answer, out var decoded))
                    return decoded;
                request = request with
                {
                    IsRepeat = request.IsRepeat || answer is null or ClientProtocol.CommandDone { Result: RequestResult.Unknown },
                };
            }
            return null;
        }

        public async Task<(string? Value, ulong Version)?> Version(int node, string key)
        {
            var get = new ClientProtocol.StrongKeyRequest(
                new RequestId(session, ++_last), new BucketKey(Bucket, Key.Of(key)), new Core.StrongCalls.StrongOperation.Get(),
                Budget);
            var answer = await Ask(cluster.Coordinator(node), get);
            return answer is ClientProtocol.StrongKeyDone { Outcome: Core.StrongCalls.StrongOutcome.Done done }
                ? (done.Value.Data is { } data ? Encoding.UTF8.GetString(data.Span) : null, done.Version)
                : null;
        }

        /// <summary>A node that crashes never reports the timeout.</summary>
        private async Task<IWireMessage?> Ask(IActorRef? coordinator, ClientProtocol.IClientRequest request)
        {
            if (coordinator is null) return null;
            var asked = coordinator.Ask<IWireMessage>(request, Timeout.InfiniteTimeSpan);
            return await Task.WhenAny(asked, world.Delay(Budget + TimeSpan.FromSeconds(1))) == asked ? await asked : null;
        }
    }
}
