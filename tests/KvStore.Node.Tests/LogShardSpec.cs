using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using KvStore.Core.StrongCalls;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Clocks;
using KvStore.Node.Disk;
using KvStore.Node.Gossip;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Memory;
using KvStore.Node.PartitionLogs;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node.Tests;

/// <summary>One shard of logs on the storage of a node whose own logs are unused. The test plays the coordinator.</summary>
public sealed class LogShardSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone))
{
    private static readonly TimeSpan Never = TimeSpan.FromHours(1);
    private static readonly BucketName Bucket = BucketName.Create("locks");
    private static readonly BucketKey First = new(Bucket, Key.Of("first")), Second = new(Bucket, Key.Of("other"));

    private readonly MessageBatcher _pass = new();
    private readonly ConcurrentQueue<object> _toStorage = new();
    private readonly CommandGate _gate = new();
    private RequestContext _context = null!;
    private IActorRef _shard = null!;
    private ulong _requests;

    [Fact]
    public async Task A_pass_makes_one_batch_for_each_log_and_one_message_to_storage()
    {
        await Start();
        _toStorage.Clear();

        Assert.Equal([2UL, 2UL, 3UL, 3UL], Put(First, Second, First, Second));

        var group = Assert.IsType<CommitGroup>(Assert.Single(_toStorage));
        Assert.Equal((2, true), (group.Members.Length, group.Synced));
    }

    [Fact]
    public async Task A_log_that_fails_restarts_with_its_data_and_its_slots_while_the_pass_continues()
    {
        await Start();
        _toStorage.Clear();
        Add(First, PutOf(First));
        Add(First, request: null!);

        Assert.Equal([2UL, 2UL], Put(Second, First));

        var sent = _toStorage.SelectMany(one => one is MessageBatch batch ? batch.Entries.Select(entry => entry.Message) : [one]);
        Assert.Single(sent.OfType<StorageProtocol.Settle>());
        Assert.Equal([3UL, 4UL, 5UL, 6UL], Put(First, First, First, First));
    }

    [Fact]
    public async Task A_running_script_delays_no_other_log()
    {
        await Start();
        AddScript("return 1");
        await _gate.Entered.Task.WaitAsync(HangGuard.Timeout);

        Assert.Equal([2UL], Put(Second));

        _gate.Opened.SetResult();
        Assert.Equal(RequestResult.Done, ExpectMsg<ClientProtocol.CommandDone>().Result);
    }

    [Fact]
    public async Task A_script_that_ends_after_its_log_has_closed_keeps_no_memory()
    {
        await Start();
        AddScript("redis.call('set', KEYS[1], string.rep('x', 1e6))");
        await _gate.Entered.Task.WaitAsync(HangGuard.Timeout);
        Sys.EventStream.Publish(new StorageProtocol.StorageRestarted(Generation: 0));
        Assert.Equal(RequestResult.NotDone, ExpectMsg<ClientProtocol.CommandDone>().Result);

        _gate.Opened.SetResult();

        // The log's evaluator runs the next script after the first.
        AddScript("return 1");
        Assert.Equal(RequestResult.Done, ExpectMsg<ClientProtocol.CommandDone>().Result);
        Assert.Equal(0, _context.LeaderGate.Memory.Held);
    }

    /// <summary>Starts a shard with four request slots, in which the logs of both keys have a leader.</summary>
    private async Task Start()
    {
        var create = new BucketChange.Create(Bucket, BucketPolicy.Strong, Quorum.OfMajorities(1, sloppy: false));
        Assert.Null(BucketCatalogue.New(Quorum.Create(1, 1, 1)).Apply(create, RingEpoch.First, replicas: 1, out var buckets));
        var node = await TestNodes.Start(Sys, files: new MemoryFileSystem(), buckets: buckets);
        var settings = node.Settings;
        var ring = new CurrentRing();
        Assert.NotEqual(node.Ring.PartitionOf(First), node.Ring.PartitionOf(Second));
        ring.Publish(node.Ring);
        _context = new RequestContext(
            ring, TestActor, new Peers("kv", settings.Id), TestActor, new CurrentReachability(), settings.Timeouts,
            Contexts: null!, new BallotSource(settings.Id, 1))
        {
            Hints = TestActor, AntiEntropy = TestActor, Requests = new(), Alarms = new(Sys.Scheduler), Clock = NodeClock.Get(Sys),
            Observers = [_gate], LeaderGate = new(RequestMemory.OfNode(64 << 20), maxCommands: 4),
        };
        var storage = new Recorder(await Sys.ActorSelection("/user/kv/storage").ResolveOne(HangGuard.Timeout), _toStorage);
        var logs = new LogContext(_context, node.Disk, storage, new LogOptions { CommitAfter = Never, ResendAfter = Never })
        {
            Coordinator = () => null, Announce = _ => { }, Outboxes = new(), Images = null!,
        };
        _shard = Sys.ActorOf(LogShardActor.Props(logs, number: 0));
        Assert.Equal([1UL, 1UL], Put(First, Second));
    }

    /// <summary>Writes the keys in one pass, and returns their versions.</summary>
    private ulong[] Put(params BucketKey[] keys)
    {
        foreach (var key in keys) Add(key, PutOf(key));
        _pass.Flush();
        return [.. keys.Select(_ => ExpectMsg<ClientProtocol.StrongKeyDone>()).OrderBy(done => done.Request.Sequence)
            .Select(done => Assert.IsType<StrongOutcome.Done>(done.Outcome).Version)];
    }

    private void AddScript(string source)
    {
        var script = new Invocation("EVAL", [Encoding.ASCII.GetBytes(source), "1"u8.ToArray(), "first"u8.ToArray()]);
        Add(First, new ClientProtocol.RunCommand(Next(), First, InvocationCodec.Encode(script), HangGuard.Timeout));
        _pass.Flush();
    }

    private void Add(BucketKey key, ClientProtocol.ILeaderRequest request)
    {
        Assert.False(_context.LeaderGate.Slots.IsFull);
        _context.LeaderGate.Slots.Take();
        var partition = _context.Ring.PartitionOf(key);
        var run = new LogRequest(partition, new(request, RequestOrigin.Client, TestActor));
        _pass.Tell(new HostedAddress(_shard, partition), run, TestActor);
    }

    private ClientProtocol.StrongKeyRequest PutOf(BucketKey key) =>
        new(Next(), key, new StrongOperation.Put(new byte[1]), HangGuard.Timeout);

    private RequestId Next() => new(1, ++_requests);

    private sealed class Recorder(IActorRef actor, ConcurrentQueue<object> messages) : MinimalActorRef
    {
        public override ActorPath Path => actor.Path;

        public override IActorRefProvider Provider => ((IInternalActorRef)actor).Provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            messages.Enqueue(message);
            actor.Tell(message, sender);
        }
    }

    /// <summary>Blocks the evaluation of a command.</summary>
    private sealed class CommandGate : ICommandObserver
    {
        public TaskCompletionSource Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Opened { get; } = new();

        public bool WantsChanges(BucketName bucket)
        {
            Entered.TrySetResult();
            return Opened.Task.Wait(2 * HangGuard.Timeout);
        }

        public void OnAcknowledged(BucketName bucket, CommandEffects effects)
        {
        }
    }
}
