using Akka.Actor;
using Akka.TestKit;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Clocks;
using KvStore.Node.Coordinator;
using KvStore.Node.Gossip;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Tests.Coordination;

/// <summary>
/// Tests a batch of two reads at a node that is no primary, and has two request slots. The test plays the three primaries, of
/// which the first two are asked, and advances the clock.
/// </summary>
public sealed class QuorumReadBatchSpec : ActorSpec
{
    private const int ValueBytes = 1000;

    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    private readonly TestClock _time;
    private readonly RequestContext _context;
    private readonly Coordinators _coordinators;
    private readonly BucketKey _key;
    private readonly (NodeId Node, TestProbe Link)[] _primaries;
    private readonly IActorRef _batch;

    public QuorumReadBatchSpec() : base(TestNodes.ConfigOf(TestNodes.Alone))
    {
        var settings = NodeSettings.Read(Sys.Settings.Config);
        NodeId[] nodes = [settings.Id, new(1, 1), new(1, 2), new(1, 3)];
        RingMember[] members = [.. nodes.Select((node, i) => RingMember.Of(node, $"127.0.0.1:{i + 1}"))];
        var plan = RingPlanner.Create(new ClusterId(1, 1), members, 64, 3, BucketCatalogue.New(3));
        var ring = new Ring(plan.Cluster, plan.Epoch, 3, plan.Members, plan.Owners, buckets: plan.Buckets)
        {
            Level = ClusterVersion.Highest,
        };
        _time = new TestClock(Sys.Settings.Config, Log);
        _context = new RequestContext(
            new CurrentRing(), TestActor, new Peers("kv", settings.Id), TestActor, new CurrentReachability(), settings.Timeouts,
            ContextSigner.Of(settings.Cluster, ring), new BallotSource(settings.Id, 1))
        {
            Hints = TestActor,
            AntiEntropy = TestActor,
            Requests = new RequestCounters(),
            Alarms = new Alarms(_time),
            Clock = NodeClock.Get(Sys),
        };
        _context.Current.Publish(ring);
        _key = Enumerable.Range(0, 1000).Select(i => new BucketKey(BucketName.Default, Key.Of($"k{i}")))
            .First(key => !ring.PreferenceList(key, 3).IsPrimary(settings.Id));
        _primaries = [.. ring.PreferenceList(_key, 3).Primaries.Select(node => (node, CreateTestProbe()))];
        foreach (var (node, link) in _primaries)
            _context.Peers.OnLinkOpened(_context.Peers.AddressOf(ring.Member(node)!), link.Ref);
        _coordinators = new Coordinators(_context, count: 2, maxInFlight: 2, Sys.ActorOf);
        _batch = StartTwoReads();
    }

    [Fact]
    public void A_state_that_is_too_large_is_reported_to_the_port_and_never_counts_as_absent()
    {
        var refusal = new ReplicaProtocol.ReplicaRefused(_primaries[0].Node, Refusal.TooLarge, default) { Bytes = 1 << 20 };
        Reply(0, new(0, refusal), new(1, null));
        Reply(1, new(0, null), new(1, null));

        var replies = ReceiveN(2);
        var shortage = ReplyShortage.In(Assert.Single(replies.OfType<ClientProtocol.CommandDone>()).Answer);
        Assert.Equal(1 << 20, shortage?.Bytes);
        Assert.Equal(1UL, Assert.Single(replies.OfType<ClientProtocol.GetDone>()).Request.Sequence);
    }

    [Fact]
    public void Equal_replies_end_the_reads_and_free_their_slots()
    {
        Reply(0, Stored(0, version: 1), new(1, null));
        Reply(1, Stored(0, version: 1), new(1, null));

        Assert.True(ExpectDone(0).State.StateEquals(State(1)));
        Assert.True(ExpectDone(1).State.IsEmpty);
        Watch(((HostedAddress)_batch).Host);
        _time.Advance(Budget);
        ExpectMsg<Terminated>();
        StartTwoReads();
        _coordinators.Address.Tell(Get(2), TestActor);
        ExpectMsg<ClientProtocol.Busy>();
    }

    [Fact]
    public void Different_replies_are_merged_without_asking_again_and_confirmed_by_the_third_replica()
    {
        Reply(0, Stored(0, version: 2));
        Reply(1, Stored(0, version: 1));

        AnswerAlone(2, version: 2);
        Assert.True(ExpectDone(0).State.StateEquals(State(2)));
        Assert.True(_primaries[1].Link.ExpectMsg<ReplicaProtocol.StoreReplica>().Set.StateEquals(State(2)));
    }

    [Fact]
    public void A_waiting_read_delays_no_other_and_hedges_with_the_reply_that_it_has()
    {
        Reply(0, Stored(0, version: 1), Stored(1, version: 1));
        Reply(1, Stored(1, version: 1));
        ExpectDone(1);

        _time.Advance(_context.Timeouts.Hedge);

        AnswerAlone(2, version: 1);
        ExpectDone(0);
    }

    [Fact]
    public void A_late_reply_of_the_batch_still_counts_after_the_hedge()
    {
        _time.Advance(_context.Timeouts.Hedge);
        _primaries[2].Link.ExpectMsg<ReplicaProtocol.ReadReplica>();

        Reply(0, Stored(1, version: 1));
        Reply(1, Stored(1, version: 1));

        ExpectDone(1);
    }

    [Fact]
    public void A_lost_connection_fails_only_the_unanswered_reads()
    {
        Reply(1, Stored(0, version: 1));
        _batch.Tell(new ReplicaProtocol.ReplicaRefused(_primaries[1].Node, Refusal.Unreachable, RingEpoch.None));
        Reply(0, Stored(0, version: 1), Stored(1, version: 1));

        // This node is the fallback for the unreachable primary.
        ExpectMsg<ReplicaProtocol.ReadReplica>();
        Assert.Equal(0, ExpectDone(0).Tally.Failed);
        AnswerAlone(2, version: 1);
        Assert.Equal(1, ExpectDone(1).Tally.Failed);
    }

    [Fact]
    public void A_record_that_cannot_be_decoded_is_read_again_and_never_counts_as_absent()
    {
        var damaged = new BatchProtocol.EntryReply(0, null, new[] { SiblingSetCodec.Format });
        Reply(0, damaged);
        Reply(1, damaged);

        AnswerAlone(0, version: 1);
        AnswerAlone(1, version: 1);
        Assert.True(ExpectDone(0).State.StateEquals(State(1)));
    }

    [Fact]
    public void A_header_that_equals_the_value_ends_the_read_also_after_the_hedge()
    {
        Reply(1, Header(0, version: 1));
        Reply(0, Stored(0, version: 1), Stored(1, version: 1));
        Assert.Equal(ValueBytes, ExpectDone(0).State.ValueBytes());

        _time.Advance(_context.Timeouts.Hedge);
        _primaries[2].Link.ExpectMsg<ReplicaProtocol.ReadReplica>();
        Reply(1, Header(1, version: 1));

        Assert.Equal(ValueBytes, ExpectDone(1).State.ValueBytes());
    }

    [Fact]
    public void The_value_of_a_newer_header_is_requested_and_then_repairs_the_other_replica()
    {
        Reply(1, Header(0, version: 2));
        Reply(0, Stored(0, version: 1));

        AnswerAlone(1, version: 2);
        AnswerAlone(2, version: 2);
        var result = ExpectDone(0).State;
        Assert.True(result.StateEquals(State(2)));
        Assert.Equal(ValueBytes, result.ValueBytes());
        Assert.Equal(ValueBytes, _primaries[0].Link.ExpectMsg<ReplicaProtocol.StoreReplica>().Set.ValueBytes());
    }

    [Fact]
    public void A_header_does_not_count_without_its_value_if_the_node_that_should_send_it_is_slow()
    {
        Reply(1, Header(0, version: 1), new(1, null));
        Reply(0, new BatchProtocol.EntryReply(1, null));
        ExpectDone(1);

        _time.Advance(_context.Timeouts.Hedge);

        AnswerAlone(2, version: 1);
        AnswerAlone(1, version: 1);
        Assert.Equal(ValueBytes, ExpectDone(0).State.ValueBytes());
    }

    [Fact]
    public void A_read_that_throws_ends_alone()
    {
        Reply(0, new(0, new ReplicaProtocol.ReplicaRead(_primaries[0].Node, null!)), Stored(1, version: 1));
        Reply(1, Stored(0, version: 1), Stored(1, version: 1));

        ExpectDone(1);
    }

    private static SiblingSet State(ulong version) => SiblingSet.Empty.Update(
        VersionVector.Empty,
        new Sibling(new Dot(Incarnation.Of(new NodeId(1, 1), 1, 1), version), new byte[ValueBytes], isTombstone: false));

    private static BatchProtocol.EntryReply Stored(int index, ulong version)
    {
        var bytes = new byte[SiblingSetCodec.MaxSize(State(version))];
        return new BatchProtocol.EntryReply(index, null, bytes.AsMemory(0, SiblingSetCodec.Write(bytes, State(version))));
    }

    private static IEnumerable<bool> AcceptsHeaders(TestProbe link) =>
        link.ExpectMsg<BatchProtocol.ReadKeys>().Entries.Select(entry => entry.AcceptsHeader);

    private static BatchProtocol.EntryReply Header(int index, ulong version)
    {
        var whole = Stored(index, version);
        return whole with { Stored = whole.Stored[..^ValueBytes], IsHeader = true };
    }

    private ClientProtocol.Get Get(ulong number) => new(new RequestId(1, number), _key, Budget);

    private IActorRef StartTwoReads()
    {
        var outbox = new MessageBatcher();
        outbox.Tell(_coordinators.Address, Get(0), TestActor);
        outbox.Tell(_coordinators.Address, Get(1), TestActor);
        outbox.Flush();
        Assert.Equal([false, false], AcceptsHeaders(_primaries[0].Link));
        Assert.Equal([true, true], AcceptsHeaders(_primaries[1].Link));
        return _primaries[0].Link.LastSender;
    }

    private void Reply(int primary, params BatchProtocol.EntryReply[] replies) =>
        _batch.Tell(new BatchProtocol.EntryReplies(_primaries[primary].Node, replies));

    private void AnswerAlone(int primary, ulong version)
    {
        var (node, link) = _primaries[primary];
        link.ExpectMsg<ReplicaProtocol.ReadReplica>();
        link.Reply(new ReplicaProtocol.ReplicaRead(node, ReadReply.Found(State(version), provisional: false)));
    }

    private ClientProtocol.GetDone ExpectDone(ulong number) =>
        ExpectMsg<ClientProtocol.GetDone>(done => done.Request.Sequence == number && done.Result == GetResult.Done);
}
