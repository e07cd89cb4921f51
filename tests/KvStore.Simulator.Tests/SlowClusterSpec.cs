using System.Text;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Rows;
using KvStore.Node.Hints;
using KvStore.Node.RingOwner;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Every protocol makes progress on slow disks and on a slow network. No write is retried.</summary>
public sealed class SlowClusterSpec : IDisposable
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);
    private static readonly BucketName Strong = RegisterClients.Bucket;
    private static readonly string[] Keys = ["a", "b", "c", "d", "e", "f"];

    private World _world = null!;
    private SimulatedCluster _cluster = null!;
    private TimeSpan _syncDelay;
    private ulong _requests;

    public static TheoryData<int, int, int> Competitions()
    {
        var cases = new TheoryData<int, int, int>();
        foreach (var seed in LongForm.Seeds(LongForm.IsOn ? 20 : 1))
        {
            cases.Add(1000, 0, seed);
            cases.Add(0, 1000, seed);
        }
        return cases;
    }

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(300, 0)]
    [InlineData(2000, 0)]
    [InlineData(0, 300)]
    [InlineData(0, 1000)]
    public void Everything_completes_if_only_the_disks_or_the_network_are_slow(int syncMs, int roundTripMs) =>
        Ring_changes_writes_and_repairs_complete(syncMs, roundTripMs);

    [Theory]
    [InlineData(500, 500)]
    public void Ring_changes_writes_and_repairs_complete(int syncMs, int roundTripMs) => Run(syncMs, roundTripMs, async () =>
    {
        Assert.Equal(RingCommands.Outcome.Done, (await CreateBucket("first")).Outcome);
        await Increment(Strong, to: 1);
        await Increment(BucketName.Default, to: 1);

        _cluster.Crash(2, CrashKind.Reset);
        await Wait(15);
        Assert.Equal(RingCommands.Outcome.Done, (await CreateBucket("second")).Outcome);
        await Increment(Strong, to: 2);
        await Increment(BucketName.Default, to: 2);
        Assert.NotEqual(0, await Hints());
        await _cluster.Start(2);
        await Wait(60);
        Assert.Equal(0, await Hints());

        // No hint exists for what this node loses: only anti-entropy restores it.
        _cluster.Crash(2, CrashKind.Reset);
        _cluster.Empty(2);
        await _cluster.Start(2);
        await _cluster.Connected();
        Assert.Empty(await Convergence.Check(_world, _cluster, Keys.Select(key => KeyOf(BucketName.Default, key))));
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(2000, 0)]
    [InlineData(0, 1000)]
    public void A_node_joins_and_strong_keys_move_to_it(int syncMs, int roundTripMs) => Run(syncMs, roundTripMs, async () =>
    {
        await Increment(Strong, to: 1);
        await Increment(BucketName.Default, to: 1);
        _cluster.Machine(_cluster.Add()).SyncDelay = _syncDelay;
        await _cluster.CommitStaged(0, ring => ring.Members.Length == 4);
        await _cluster.Settled();
        await Increment(Strong, to: 2);
        await Increment(BucketName.Default, to: 2);
    });

    [Theory]
    [MemberData(nameof(Competitions))]
    public void One_of_three_competing_ring_changes_wins(int syncMs, int tripMs, int seed) => Run(syncMs, tripMs, async () =>
    {
        for (var round = 0; round < 8; round++)
        {
            var answers = await Task.WhenAll(Enumerable.Range(0, 3).Select(node => CreateBucket($"b{round}-{node}", node)));
            Assert.Single(answers, answer => answer.Outcome == RingCommands.Outcome.Done);
            Assert.DoesNotContain(answers, answer => answer.Outcome == RingCommands.Outcome.Unknown);
            await Wait(10);
        }
    }, seed: seed);

    [Theory]
    [InlineData(1200, 0)]
    [InlineData(0, 1000)]
    public void Deleted_strong_keys_are_swept(int syncMs, int roundTripMs) => Run(syncMs, roundTripMs, async () =>
    {
        await Send(0, Strong, "INCR", "a");
        await Send(0, Strong, "DEL", "a");
        await Wait(10);
        Assert.Equal(3, Records("a"));
        for (var node = 0; node < 3; node++) _cluster.Machine(node).ClockOffset += TimeSpan.FromMinutes(11);
        await Wait(90);
        Assert.Equal(0, Records("a"));
    }, "kv-store.anti-entropy.reap-interval = 30s");

    [Fact]
    public void Recovery_is_suggested_only_when_no_majority_can_be_reached() => Run(syncMs: 8000, roundTripMs: 0, async () =>
    {
        var slow = await CreateBucket("first");
        Assert.StartsWith("3 of 3 nodes can be reached", slow.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("kv recover", slow.Message, StringComparison.Ordinal);

        _cluster.Isolate(0);
        await Wait(30);
        Assert.Contains("kv recover", (await CreateBucket("second")).Message, StringComparison.Ordinal);
    });

    public void Dispose() => _world.Dispose();

    private static BucketKey KeyOf(BucketName bucket, string key) => new(bucket, Key.Of(key));

    private void Run(int syncMs, int roundTripMs, Func<Task> test, string settings = "", int seed = 1)
    {
        var world = _world = new World(new SimulationOptions { Seed = (ulong)seed });
        _cluster = new SimulatedCluster(world, nodes: 3, settings, Scenario.Named("strong")!.Buckets);
        _syncDelay = TimeSpan.FromMilliseconds(syncMs);
        world.Run(async () =>
        {
            await _cluster.StartAll();
            // The delay does not apply to syncs that the start has already scheduled.
            await Wait(1);
            for (var node = 0; node < 3; node++) _cluster.Machine(node).SyncDelay = _syncDelay;
            world.Network.ExtraDelay = TimeSpan.FromMilliseconds(roundTripMs / 2);
            var run = test();
            await Task.WhenAny(run, Wait(900));
            Assert.True(run.IsCompleted, $"The test still waits for {_cluster.Waits}");
            await run;
        });
    }

    private Task Wait(int seconds) => _world.Delay(TimeSpan.FromSeconds(seconds));

    private Task<RingCommands.Answered> CreateBucket(string name, int node = 0)
    {
        var create = new BucketChange.Create(BucketName.Create(name), BucketPolicy.Siblings, Quorum.OfMajorities(3));
        var primary = _cluster.Node(node)!.RingOwner;
        return primary.Ask<RingCommands.Answered>(new RingCommands.ChangeBucket(create), Timeout.InfiniteTimeSpan);
    }

    /// <summary>The keys have different leaders, so some commands are forwarded.</summary>
    private async Task Increment(BucketName bucket, int to)
    {
        foreach (var key in Keys) Assert.Equal([$"{to}"], await Send(0, bucket, "INCR", key));
    }

    /// <summary>An election may use up the time of the request that starts it, and finishes regardless.</summary>
    private Task Elect(int node, BucketName bucket, string key)
    {
        _ = Ask(node, bucket, "STRLEN", key);
        return _world.Delay(RequestTimeout);
    }

    private Task<ClientProtocol.CommandDone> Ask(int node, BucketName bucket, string name, string key)
    {
        var command = InvocationCodec.Encode(new Invocation(name, [Encoding.UTF8.GetBytes(key)]));
        var request = new ClientProtocol.RunCommand(new RequestId(1, ++_requests), KeyOf(bucket, key), command, RequestTimeout);
        return _cluster.Coordinator(node)!.Ask<ClientProtocol.CommandDone>(request, Timeout.InfiniteTimeSpan);
    }

    private async Task<string[]> Send(int node, BucketName bucket, string name, string key)
    {
        await Elect(node, bucket, key);
        var reply = await Ask(node, bucket, name, key);
        Assert.True(reply.Result == RequestResult.Done, $"{name} {key} in {bucket}: {reply.Result}, {reply.Failure}");
        Assert.True(ReplyCodec.TryRead(reply.Answer, out var answer));
        return CommandSession.TextsOf(answer);
    }

    private async Task<long> Hints()
    {
        var count = 0L;
        for (var node = 0; node < 2; node++)
        {
            var hints = _cluster.Node(node)!.Hints;
            count += (await hints.Ask<HintStatus>(HintActor.GetStatus.Instance, Timeout.InfiniteTimeSpan)).Hints;
        }
        return count;
    }

    /// <summary>Returns the number of nodes that store a record of the strong key.</summary>
    private int Records(string name) => Enumerable.Range(0, 3).Count(node =>
    {
        var key = KeyOf(Strong, name);
        var ring = _cluster.Ring(node)!;
        var row = new BucketRows(ring.Buckets.Find(Strong)!).Record(key.Key);
        return LogCheck.LogOf(_cluster.Node(node)!, ring.PartitionOf(key)).TryGet(row, out _);
    });
}
