using Akka.Event;
using KvStore.Core;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Clocks;
using KvStore.Node.Coordination;
using KvStore.Node.Gossip;
using KvStore.Node.Leaders;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Node.Settings;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;

namespace KvStore.Node.Tests.Coordination;

/// <summary>Tests the leaders of one coordinator, with room for three commands. Their batches never end.</summary>
public sealed class PartitionLeadersSpec : ActorSpec
{
    private readonly RequestContext _context;
    private readonly PartitionLeaders _leaders;
    private readonly RecordedOutput _output = new();
    private ulong _requests;

    public PartitionLeadersSpec() : base(TestNodes.ConfigOf(TestNodes.Alone))
    {
        var settings = NodeSettings.Read(Sys.Settings.Config);
        var ring = StaticRing.Of(settings);
        var current = new CurrentRing();
        current.Publish(ring);
        _context = new RequestContext(
            current, TestActor, new Peers("kv", settings.Id), TestActor, new CurrentReachability(), settings.Timeouts,
            ContextSigner.Of(settings.Cluster, ring), new BallotSource(settings.Id, 1))
        {
            Hints = TestActor,
            AntiEntropy = TestActor,
            Requests = new RequestCounters(),
            Alarms = new Alarms(Sys.Scheduler),
            Clock = NodeClock.Get(Sys),
            LeaderGate = new LeaderGate(RequestMemory.Unlimited(), maxCommands: 3),
        };
        _leaders = new PartitionLeaders(_context, TestActor, NoLogger.Instance, _output);
    }

    [Fact]
    public void A_leader_that_throws_is_replaced_alone_and_frees_its_slots()
    {
        Assert.True(Increment(partition: 0));
        _output.Failure = new InvalidOperationException("planted");
        Assert.True(Increment(partition: 1));
        _output.Failure = null;

        Assert.True(Increment(partition: 1));
        Assert.Equal(2, _output.Batches.Count);
        // The other leader still knows that its key is in a batch.
        Assert.True(Increment(partition: 0));
        Assert.Equal(2, _output.Batches.Count);
        Assert.False(Increment(partition: 1));
    }

    [Fact]
    public void A_violated_invariant_reaches_the_coordinator()
    {
        _output.Failure = new InvariantViolationException("planted");
        Assert.Throws<InvariantViolationException>(() => Increment(partition: 0));
    }

    private bool Increment(int partition)
    {
        var ring = _context.Ring;
        var key = new BucketKey(BucketName.Default, Key.Of("k"));
        var list = ring.PreferenceList(new PartitionId(partition), ring.Replicas);
        var command = new ClientProtocol.RunCommand(
            new RequestId(1, ++_requests), key, InvocationCodec.Encode(new Invocation("INCR", [key.Key.Memory])),
            TimeSpan.FromSeconds(30));
        var bucket = ring.Buckets.Find(key.Bucket)!;
        var mandate = new Mandate(new Term(1, _context.Self), list);
        var envelope = new RequestEnvelope(command, RequestOrigin.Client, TestActor) { Mandate = mandate };
        return _leaders.TryRun(list.Partition, new LeaderRun(envelope, bucket, TimeSpan.Zero));
    }

    private sealed class RecordedOutput : ILeaderOutput
    {
        public List<QuorumBatch> Batches { get; } = [];

        public Exception? Failure { get; set; }

        public void AddCommands(QuorumBatch commands)
        {
            if (Failure is not null) throw Failure;
            Batches.Add(commands);
        }

        public void AddCommit(PreferenceList preferenceList, BatchProtocol.PartCommit commit) =>
            Assert.Fail("These tests run no transactions.");

        public void AddWrite(PreferenceList preferenceList, Quorum quorum, in QuorumWrite.Write write) =>
            Assert.Fail("These tests run no plain writes.");
    }
}
