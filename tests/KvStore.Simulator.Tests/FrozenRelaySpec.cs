using System.Reflection;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Node.Calls;
using KvStore.Node.PartitionLogs;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Two members compete for a log and relay calls to each other. Then the one that was not elected freezes.</summary>
public sealed class FrozenRelaySpec : IDisposable
{
    private static readonly BucketKey Counter = new(RegisterClients.Bucket, Key.Of("n"));

    private readonly World _world = new(new SimulationOptions { Seed = (ulong)LongForm.FirstSeed });
    private readonly List<string> _counts = [];
    private SimulatedCluster _cluster = null!;
    private bool _isStopped;
    private ulong _requests;

    public void Dispose() => _world.Dispose();

    [Fact]
    public void Relayed_calls_do_not_wait_for_a_frozen_member_and_are_applied_once()
    {
        _cluster = new SimulatedCluster(_world, nodes: 3, "", Scenario.Named("strong")!.Buckets);
        _world.Run(async () =>
        {
            await _cluster.StartAll();
            await _cluster.Connected();
            var primaries = _cluster.Ring(0)!.PreferenceList(Counter, 3).Primaries;
            var nodes = Enumerable.Range(0, 3).OrderBy(node => primaries.IndexOf(_cluster.Node(node)!.Settings.Id)).ToArray();
            for (var round = 0; round < 8; round++) await Freeze(nodes[0], nodes[1 + round % 2], afterMs: 10 + 7 * round);
            await Increment(nodes[0], session: 1, isRouted: true);
            Assert.Equal(Enumerable.Range(1, _counts.Count).Select(count => $"{count}").Order(), _counts.Order());
        });
    }

    private async Task Freeze(int leader, int rival, int afterMs)
    {
        _isStopped = false;
        var clients = Task.WhenAll(Enumerable.Range(1, 3).Select(session => KeepIncrementing(leader, session, isRouted: true)));
        // The later member preempts the earlier one, which backs off and relays.
        await _world.Delay(TimeSpan.FromMilliseconds(50));
        var others = Task.WhenAll(Enumerable.Range(4, 3).Select(session => KeepIncrementing(rival, session, isRouted: false)));
        await _world.Delay(TimeSpan.FromMilliseconds(afterMs));
        _cluster.Machine(rival).Pause();
        _isStopped = true;
        await _world.Delay(TimeSpan.FromSeconds(1));
        Assert.True(clients.IsCompleted, "a call waits for the frozen member");
        _cluster.Machine(rival).Resume();
        await Task.WhenAll(clients, others);
        await _world.Delay(TimeSpan.FromSeconds(45));
    }

    private async Task KeepIncrementing(int node, int session, bool isRouted)
    {
        while (!_isStopped) await Increment(node, session, isRouted);
    }

    private async Task Increment(int node, int session, bool isRouted)
    {
        var id = new RequestId((ulong)session, ++_requests);
        var command = InvocationCodec.Encode(new Invocation("INCR", ["n"u8.ToArray()]));
        var request = new ClientProtocol.RunCommand(id, Counter, command, TimeSpan.FromSeconds(5)) { Settled = id.Sequence - 1 };
        var reply = await (isRouted
            ? _cluster.Coordinator(node)!.Ask<ClientProtocol.CommandDone>(request, Timeout.InfiniteTimeSpan)
            : RunAtLog(node, request));
        Assert.Equal(RequestResult.Done, reply.Result);
        Assert.True(ReplyCodec.TryRead(reply.Answer, out var answer));
        _counts.AddRange(CommandSession.TextsOf(answer));
    }

    /// <summary>Gives a log a call such as a former leader still holds. No message does that without an election.</summary>
    private Task<ClientProtocol.CommandDone> RunAtLog(int node, ClientProtocol.RunCommand request)
    {
        const BindingFlags hidden = BindingFlags.NonPublic | BindingFlags.Instance;
        var cell = ((ActorRefWithCell)_cluster.Coordinator(node)!).Underlying;
        var coordinator = typeof(ActorCell).GetProperty("Actor", hidden)!.GetValue(cell)!;
        var context = (RequestContext)coordinator.GetType().GetField("_context", hidden)!.GetValue(coordinator)!;
        context.LeaderGate.Slots.Take();
        var partition = context.Ring.PartitionOf(Counter);
        return context.Logs.For(partition).Ask<ClientProtocol.CommandDone>(
            client => new LogRequest(partition, new(request, RequestOrigin.Client, client)), Timeout.InfiniteTimeSpan, default);
    }
}
