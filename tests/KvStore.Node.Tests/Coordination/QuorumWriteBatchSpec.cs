using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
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
using KvStore.Node.Replication;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Tests.Coordination;

/// <summary>Tests three writes in three partitions and terms. The test plays the client, the replicas and both links.</summary>
public sealed class QuorumWriteBatchSpec : ActorSpec
{
    private static readonly NodeId A = new(1, 1), B = new(1, 2), C = new(1, 3);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly RequestCapacity _slots = new(3);
    private readonly List<Mandate> _mandates = [];
    private readonly RequestContext _context;
    private IActorRef _aggregate = ActorRefs.Nobody;

    public QuorumWriteBatchSpec() : base(TestNodes.ConfigOf(TestNodes.Alone))
    {
        var settings = NodeSettings.Read(Sys.Settings.Config);
        var current = new CurrentRing();
        var peers = new Peers("kv", A);
        RingMember[] members = [RingMember.Of(A, "a:1"), RingMember.Of(B, "b:1"), RingMember.Of(C, "c:1")];
        var first = RingPlanner.Create(new ClusterId(1, 1), members, 64, 3, BucketCatalogue.New(3));
        current.Publish(first);
        var link = Sys.ActorOf(LocalProps.Of(() => new Unbatcher(TestActor)));
        foreach (var peer in members[1..].Select(peers.AddressOf))
        {
            peer.IsOpen = true;
            peers.OnLinkOpened(peer, link);
        }
        _context = new RequestContext(
            current, TestActor, peers, TestActor, new CurrentReachability(), settings.Timeouts with { Replica = Hour },
            ContextSigner.Of(settings.Cluster, first), new BallotSource(A, 1))
        {
            Hints = ActorRefs.Nobody,
            AntiEntropy = ActorRefs.Nobody,
            Requests = new RequestCounters(),
            Alarms = new Alarms(Sys.Scheduler),
            Clock = NodeClock.Get(Sys),
        };
        _context.Table.Begin(64)[0] = TestActor;
    }

    [Fact]
    public void An_entry_that_is_refused_or_waits_delays_no_other_and_revokes_only_its_own_term()
    {
        var replicas = Start(Hour);
        Reply(replicas, new(0, Minted()), new(1, Minted()), new(2, Minted()));
        var toB = AwaitStores(3);
        var toC = AwaitStores(3);

        Reply(toB, new(0, new ReplicaProtocol.ReplicaRefused(B, Refusal.StaleTerm, default)), new(2, Stored(B)));
        Reply(toC, new BatchProtocol.EntryReply(2, Stored(C)));

        Assert.Equal((2, RequestResult.Done), AwaitOutcome());
        Assert.Equal([true, false, false], _mandates.Select(mandate => mandate.IsRevoked));
    }

    [Fact]
    public void A_broken_link_fails_only_the_entries_that_it_has_not_answered()
    {
        var replicas = Start(Hour);
        Reply(replicas, new(1, Minted()), new(2, Minted()));
        var toB = AwaitStores(2);
        var toC = AwaitStores(2);

        Reply(toB, new BatchProtocol.EntryReply(0, Stored(B)));
        toB.Tell(new ReplicaProtocol.ReplicaRefused(B, Refusal.Unreachable, default));
        Reply(toC, new(0, Stored(C)), new(1, Stored(C)));
        Reply(replicas, new BatchProtocol.EntryReply(2, Stored(A)));

        Assert.Equal(new OperationTally(2, 0, 2, Hints: 0, Failed: 0), ExpectMsg<ClientProtocol.PutDone>().Tally);
        Assert.Equal(new OperationTally(2, 0, 2, Hints: 1, Failed: 1), ExpectMsg<ClientProtocol.PutDone>().Tally);
    }

    [Fact]
    public void An_entry_that_times_out_or_throws_ends_alone_and_frees_its_slot()
    {
        var replicas = Start(firstBudget: TimeSpan.Zero);
        Assert.Equal((0, RequestResult.Unknown), AwaitOutcome());

        Reply(replicas, new BatchProtocol.EntryReply(1, new CurrentRing.RingChanged(null!)));
        Reply(replicas, new BatchProtocol.EntryReply(2, Minted()));
        ExpectMsg<ReplicaProtocol.StoreReplica>();
        ExpectMsg<ReplicaProtocol.StoreReplica>();
        LastSender.Tell(Stored(B));
        Reply(replicas, new BatchProtocol.EntryReply(2, Stored(A)));

        Assert.Equal((2, RequestResult.Done), AwaitOutcome());
        _slots.Take();
        Assert.False(_slots.IsFull);
        _slots.Take();
        Assert.True(_slots.IsFull);
    }

    [Fact]
    public void A_message_to_a_peer_is_limited_in_bytes()
    {
        const int Half = WriteMessages.MaxBytes / 2;
        Reply(Start(Hour), new(0, Minted(Half)), new(1, Minted(Half)), new(2, Minted(2 * Half)));

        var sent = Enumerable.Range(0, 6).Select(_ => ExpectMsg<object>()).ToList();
        Assert.Equal(4, sent.Count(message => message is BatchProtocol.StoreKeys { Count: 1 }));
    }

    [Fact]
    public void After_a_timeout_the_leader_does_not_get_the_batch_that_the_replica_has()
    {
        StartCommand(budget: TimeSpan.Zero);
        var atReplica = ExpectMsg<ReplicaMessages.RunBatches>().Entries[0].Take();

        Assert.Equal(RequestResult.Unknown, ExpectMsg<ClientProtocol.CommandDone>().Result);
        var atLeader = ExpectMsg<QuorumBatch.Ended>().Take();
        Assert.NotSame(atReplica.Keys[0], atLeader.Keys[0]);
        Assert.Equal(atReplica.Keys[0].Name, atLeader.Keys[0].Name);
    }

    [Fact]
    public void A_refusal_returns_the_batch_and_the_leader_gets_it()
    {
        var commands = StartCommand(Hour);
        var run = ExpectMsg<ReplicaMessages.RunBatches>().Entries[0];
        run.Return(run.Take());

        Reply(LastSender, new BatchProtocol.EntryReply(0, new ReplicaProtocol.ReplicaRefused(A, Refusal.Busy, default)));

        Assert.Equal(RequestResult.NotDone, ExpectMsg<ClientProtocol.CommandDone>().Result);
        Assert.Same(commands, ExpectMsg<QuorumBatch.Ended>().Take());
        Assert.Null(run.TryTake());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_clients_get_their_replies_at_once_and_the_leader_when_the_local_store_has_ended(bool isStored)
    {
        var commands = StartCommand(Hour);
        var run = ExpectMsg<ReplicaMessages.RunBatches>().Entries[0];
        var replica = LastSender;
        var minted = Minted();
        run.Take().Keys[0].IsChanged = true;
        commands.OnMinted([minted.Set]);
        run.Return(commands);
        Reply(replica, new BatchProtocol.EntryReply(0, minted));
        Reply(AwaitStores(1), new BatchProtocol.EntryReply(0, Stored(B)));
        Reply(AwaitStores(1), new BatchProtocol.EntryReply(0, Stored(C)));
        ExpectMsg<ClientProtocol.CommandDone>();

        // An early notification would arrive before the reply to this message.
        _aggregate.Tell(new Identify(0), TestActor);
        ExpectMsg<ActorIdentity>();
        object end = isStored ? Stored(A) : new ReplicaProtocol.ReplicaRefused(A, Refusal.OutcomeUnknown, default);
        Reply(replica, new BatchProtocol.EntryReply(0, end));

        Assert.True(ExpectMsg<QuorumBatch.Ended>().IsDone);
    }

    private static ReplicaProtocol.ReplicaStored Stored(NodeId node) => new(node, Durable: true);

    private static void Reply(IActorRef to, params BatchProtocol.EntryReply[] replies) =>
        to.Tell(new BatchProtocol.EntryReplies(default, replies));

    private static ReplicaMessages.ReplicaMinted Minted(int bytes = 1)
    {
        var dot = new Dot(Incarnation.Of(A, 1, 1), 1);
        return new(ActorRefs.Nobody, dot, SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(dot, new byte[bytes])));
    }

    /// <summary>Returns the address for the replies of the local replicas.</summary>
    private IActorRef Start(TimeSpan firstBudget)
    {
        var batch = new QuorumWriteBatch(_context, _slots);
        for (var i = 0; i < 3; i++)
        {
            var key = new BucketKey(BucketName.Default, Key.Of($"k{i}"));
            var list = _context.Ring.PreferenceList(key, 3);
            var put = new ClientProtocol.Put(new RequestId(1, (ulong)i), key, null, i == 0 ? firstBudget : Hour);
            _mandates.Add(new Mandate(new Term(1, A), list));
            var envelope = new RequestEnvelope(put, RequestOrigin.Client, TestActor) { Mandate = _mandates[i] };
            var write = new QuorumWrite.Write(envelope, CausalContext.None, BucketDefinition.Default(3));
            _slots.Take();
            batch.Add(list, Quorum.Default, write, _context.Alarms.Now);
        }
        Run(batch);
        Assert.Equal(3, ExpectMsg<ReplicaMessages.MintKeys>().Count);
        return LastSender;
    }

    private CommandBatch StartCommand(TimeSpan budget)
    {
        var key = new BucketKey(BucketName.Default, Key.Of("k"));
        var request = new ClientProtocol.Put(new RequestId(1, 1), key, null, budget);
        var envelope = new RequestEnvelope(request, RequestOrigin.Client, TestActor);
        var call = new LeaderCall(envelope, new UnusedFunction(), _context.Alarms.Now + budget);
        var commands = new CommandBatch([new BatchKey(key)], BucketDefinition.Default(3), [call]);
        var entry = new QuorumBatch(_context.Ring.PreferenceList(key, 3), commands, reads: false, Quorum.Default, TestActor);
        var batch = new QuorumWriteBatch(_context, _slots);
        batch.Add(entry, _context.Alarms.Now);
        Run(batch);
        return commands;
    }

    private void Run(QuorumWriteBatch batch)
    {
        var requests = new AggregateRequests();
        _aggregate = Sys.ActorOf(AggregateActor.Props(requests));
        var start = requests.TryAdd(batch, _aggregate);
        batch.Self.Tell(start!);
    }

    private IActorRef AwaitStores(int count)
    {
        Assert.Equal(count, ExpectMsg<BatchProtocol.StoreKeys>().Count);
        return LastSender;
    }

    private (int Entry, RequestResult Result) AwaitOutcome()
    {
        var done = ExpectMsg<ClientProtocol.PutDone>();
        return ((int)done.Request.Sequence, done.Result);
    }

    private sealed class UnusedFunction : IKeyFunction
    {
        public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time) =>
            throw new NotSupportedException();
    }

    private sealed class Unbatcher(IActorRef target) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            foreach (var entry in (message as MessageBatch)?.Entries ?? [new Envelope(message, Sender)])
                target.Tell(entry.Message is EncodedMessage encoded ? encoded.Message : entry.Message, entry.Sender);
        }
    }
}
