using Akka.Actor;
using KvStore.Core;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using KvStore.Node.Addresses;
using KvStore.Node.Replication;
using KvStore.Node.RingOwner;
using static KvStore.Node.Replication.ReplicaMessages;
using static KvStore.Wire.BatchProtocol;
using static KvStore.Wire.ReplicaProtocol;

namespace KvStore.Node.Tests.Replication;

/// <summary>Tests the shards of a real node. Even partitions share one shard, and odd partitions the other.</summary>
public sealed class ReplicaShardSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone + "\nkv-store.node.shards = 2"))
{
    private KvNode _node = null!;
    private ulong _requests;

    private RingEpoch Epoch => _node.Ring.Epoch;

    [Fact]
    public async Task Each_shard_replies_once_to_a_batch_of_reads_with_the_stored_bytes()
    {
        _node = await TestNodes.Start(Sys);
        var written = Write(Mint(2));
        Write(Mint(0, key: 1));
        Write(Mint(1, key: 1));
        Send(Reads(0, 1, 2));
        var replies = new[] { Next(), Next() }.OrderBy(shard => shard[0].Index).ToList();
        Assert.Equal([0, 2], replies[0].Select(reply => reply.Index));
        Assert.Equal(new EntryReply(1, Message: null), Assert.Single(replies[1]));
        Assert.True(SiblingSetCodec.TryRead(replies[0][1].Stored, out var stored) && stored.StateEquals(written.Set));
    }

    [Fact]
    public async Task A_read_learns_only_the_size_of_a_state_beyond_its_limit()
    {
        _node = await TestNodes.Start(Sys);
        Write(Mint(0, bytes: 5000));
        var read = Reads(0).Entries[0] with { MaxBytes = 4000 };
        Send(Reads() with { Entries = [read, read, read with { MaxBytes = 6000 }] });
        var replies = Next();
        Assert.All(replies[..2], one => Assert.Equal(replies[2].Stored.Length, Assert.IsType<ReplicaRefused>(one.Message).Bytes));
    }

    [Fact]
    public async Task A_read_that_accepts_a_header_gets_no_large_value_even_while_the_key_is_being_written()
    {
        const int ValueBytes = 16_384;
        _node = await TestNodes.Start(Sys);
        Write(Mint(0, bytes: ValueBytes));
        var read = Reads(0).Entries[0];
        var reads = Reads() with { Entries = [read, read with { AcceptsHeader = true }] };
        Send(reads);
        var idle = Next();
        Send(Mint(0, term: new Term(1, _node.Settings.Id)));
        var proposed = ExpectMsg<ReplicaMinted>();
        Send(reads);
        var changing = Next();
        Accept(proposed);

        Assert.All([idle, changing], replies =>
        {
            Assert.Equal([false, true], replies.Select(reply => reply.IsHeader));
            Assert.Equal(replies[0].Stored[..^ValueBytes].ToArray(), replies[1].Stored.ToArray());
        });
    }

    [Fact]
    public async Task A_large_value_is_sent_apart_from_the_other_replies()
    {
        _node = await TestNodes.Start(Sys);
        Write(Mint(0));
        Write(Mint(2, bytes: ReplicaPass.MaxReplyBytes));
        Send(Reads(0, 0, 2, 0));
        Assert.Equal((2, 1, 1), (Next().Length, Next().Length, Next().Length));
    }

    [Fact]
    public async Task Each_entry_has_its_own_outcome_and_one_that_waits_delays_no_other()
    {
        _node = await TestNodes.Start(Sys);
        var store = new StoreReplica(Epoch, new PartitionId(0), KeyIn(0), Write(Mint(0)).Set, null, HangGuard.Timeout);
        Send(new StoreKeys([store with { Epoch = Epoch.Next() }, store, store with { Epoch = RingEpoch.None }]));
        var replies = Next();
        Assert.Equal([1, 2], replies.Select(reply => reply.Index));
        Assert.IsType<ReplicaStored>(replies[0].Message);
        Assert.Equal(Refusal.StaleEpoch, Assert.IsType<ReplicaRefused>(replies[1].Message).Refusal);

        var create = new BucketChange.Create(BucketName.Create("b"), BucketPolicy.Siblings, Quorum.OfMajorities(1, sloppy: true));
        await _node.RingOwner.Ask<RingCommands.Answered>(new RingCommands.ChangeBucket(create), HangGuard.Timeout);
        Assert.Equal(0, Assert.Single(Next(), reply => reply.Message is ReplicaStored).Index);
    }

    [Fact]
    public async Task A_held_back_proposal_delays_only_the_later_dots_of_its_partition()
    {
        _node = await TestNodes.Start(Sys);
        var term = new Term(1, _node.Settings.Id);
        Send(new MintKeys([Mint(0, term: term), Mint(0, key: 1, term: term), Mint(2, term: term)]));
        var minted = Next().Select(reply => Assert.IsType<ReplicaMinted>(reply.Message)).ToList();
        Accept(minted[1]);
        Accept(minted[2]);
        Assert.Equal(2, Assert.Single(Next()).Index);
        Accept(minted[0]);
        Assert.Equal([0, 1], Next().Where(reply => reply.Message is ReplicaStored).Select(reply => reply.Index));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_script_or_a_call_on_a_large_object_delays_only_its_partition(bool isScript)
    {
        _node = await TestNodes.Start(Sys);
        var large = Members.Empty(ObjectType.Hash).With(new byte[1], new byte[4096]);
        if (!isScript) Write(Run(0, () => new KeyContent(true, default, 0) { Members = large }));
        using var mayEnd = new ManualResetEventSlim();
        Send(Run(0, isScript: isScript, body: () =>
        {
            TestActor.Tell("running");
            mayEnd.Wait(HangGuard.Timeout);
            return null;
        }));
        ExpectMsg("running");
        Send(Reads(0, 2, 0));
        Assert.Equal(1, Assert.Single(Next()).Index);
        Write(Mint(2));

        mayEnd.Set();
        ExpectMsg<ReplicaMinted>();
        ExpectMsg<ReplicaStored>();
        Assert.Equal([0, 2], Next().Select(reply => reply.Index));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_failure_restarts_only_its_replica(bool isOnWorker)
    {
        _node = await TestNodes.Start(Sys);
        var failing = Write(Mint(0)).Dot;
        var other = Write(Mint(2)).Dot;
        Send(new RunBatches([Run(0, () => throw new IOException("injected"), isOnWorker), Run(2, () => null)]));
        Assert.Equal([1, 1], Next().Select(reply => reply.Index));
        var after = Write(Mint(0));
        Assert.NotEqual(failing.Incarnation, after.Dot.Incarnation);
        Assert.True(after.Set.Context.Covers(failing));
        Assert.Equal(other.Incarnation, Write(Mint(2)).Dot.Incarnation);
    }

    [Fact]
    public async Task A_shard_closes_cleanly_only_after_its_worker_has_stored_its_write()
    {
        _node = await TestNodes.Start(Sys);
        using var mayEnd = new ManualResetEventSlim();
        Send(Run(0, isScript: true, body: () =>
        {
            TestActor.Tell("running");
            mayEnd.Wait(HangGuard.Timeout);
            return new KeyContent(true, new byte[1], 0);
        }));
        ExpectMsg("running");
        var otherShard = await Sys.ActorSelection("/user/kv/replicas/shard-1").ResolveOne(HangGuard.Timeout);
        await WatchAsync(otherShard);
        Send(ReplicasActor.CloseReplicas.Instance);
        await ExpectTerminatedAsync(otherShard);

        mayEnd.Set();
        ExpectMsg<ReplicaMinted>();
        ExpectMsg<ReplicaStored>();
        Assert.True(ExpectMsg<ReplicasActor.ReplicasClosed>().IsClean);
    }

    [Fact]
    public async Task A_key_that_is_being_written_is_read_as_the_bytes_from_before_the_write()
    {
        _node = await TestNodes.Start(Sys);
        var before = Write(Mint(0));
        Send(Mint(0, term: new Term(1, _node.Settings.Id)));
        var proposed = ExpectMsg<ReplicaMinted>();
        Send(Reads(0));
        var reply = Assert.Single(Next());
        Accept(proposed);
        Assert.True(reply.IsChanging && SiblingSetCodec.TryRead(reply.Stored, out var stored) && stored.StateEquals(before.Set));
    }

    [Fact]
    public async Task A_reply_that_cannot_be_sent_restarts_nothing()
    {
        _node = await TestNodes.Start(Sys);
        var before = Write(Mint(0));
        before.Replica.Tell(Reads(0), new FailingRef(TestActor));
        Assert.Equal(before.Dot.Incarnation, Write(Mint(0)).Dot.Incarnation);
    }

    [Fact]
    public async Task A_failed_shard_reopens_its_replicas_at_the_same_addresses()
    {
        _node = await TestNodes.Start(Sys);
        var before = Write(Mint(0));
        ((HostedAddress)before.Replica).Host.Tell(Kill.Instance, ActorRefs.NoSender);
        var after = Write(Mint(0));
        Assert.NotEqual(before.Dot.Incarnation, after.Dot.Incarnation);
        Assert.True(after.Set.Context.Covers(before.Dot));
        Assert.Equal(before.Replica, after.Replica);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_violated_invariant_stops_the_node(bool isOnWorker)
    {
        _node = await TestNodes.Start(Sys);
        Send(Run(0, () => throw new InvariantViolationException("injected"), isOnWorker));
        await Sys.WhenTerminated.WaitAsync(HangGuard.Timeout);
    }

    private static void Accept(ReplicaMinted write) =>
        write.Replica.Tell(new Verdict(((HostedAddress)write.Replica).Partition, write.Proposal!, ProposalVerdict.Accepted));

    private void Send(object request) => _node.ReplicasOf(_node.Settings.Id).Tell(request, TestActor);

    private EntryReply[] Next() => ExpectMsg<EntryReplies>().Replies;

    private ReplicaMinted Write(object request)
    {
        Send(request);
        var minted = ExpectMsg<ReplicaMinted>();
        ExpectMsg<ReplicaStored>();
        return minted;
    }

    private BucketKey KeyIn(int partition, int number = 0) => Enumerable.Range(0, int.MaxValue)
        .Select(i => new BucketKey(BucketName.Default, Key.Of($"k{i}")))
        .Where(key => _node.Ring.PartitionOf(key).Value == partition).ElementAt(number);

    private ReadKeys Reads(params int[] partitions) => new(
        Epoch, HangGuard.Timeout, [.. partitions.Select(number => new ReadEntry(new PartitionId(number), KeyIn(number)))]);

    private MintReplica Mint(int partition, int key = 0, int bytes = 1, Term term = default) => new(
        Epoch, new PartitionId(partition), KeyIn(partition, key),
        new WriteRequest { Value = new byte[bytes], Mode = WriteMode.Overwrite, Term = term }, FallbackFor: null);

    private RunBatch Run(int partition, Func<KeyContent?> body, bool isScript = false)
    {
        var call = new BatchCall(new RequestId(1, ++_requests), new Function(body, isScript), TimeSpan.MaxValue);
        var key = new BatchKey(KeyIn(partition)) { NeedsQuorumRead = true };
        var batch = new CommandBatch([key], _node.Ring.Buckets.Find(BucketName.Default)!, [call]);
        return new RunBatch(Epoch, new PartitionId(partition), batch);
    }

    private sealed class FailingRef(IActorRef parent) : MinimalActorRef
    {
        public override ActorPath Path => parent.Path / "failing";

        public override IActorRefProvider Provider => ((IInternalActorRef)parent).Provider;

        protected override void TellInternal(object message, IActorRef? sender) => throw new IOException("injected");
    }

    private sealed class Function(Func<KeyContent?> body, bool isScript) : IKeyFunction
    {
        public bool MayRunLong => isScript;

        public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
        {
            changes[0] = body();
            return new byte[1];
        }
    }
}
