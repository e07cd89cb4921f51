using Akka.Actor;
using Akka.TestKit;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.StrongCalls;
using KvStore.Node.Disk;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Registers;
using KvStore.Node.Replication;
using KvStore.Node.Settings;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node.Tests.Replication;

/// <summary>Tests one acceptor in isolation. The test plays storage and controls the clock.</summary>
public sealed class AcceptorSpec : ActorSpec
{
    private static readonly PartitionId Partition = new(3);
    private static readonly TimeSpan RoundTimeout = new RegisterOptions().RoundTimeout;

    private readonly NodeDisk _disk;
    private readonly CurrentRing _current = new();
    private readonly Ring _ring;
    private readonly IActorRef _acceptor;
    private readonly TestProbe _requester;
    private readonly long _life;
    private ulong _rounds;

    public AcceptorSpec() : base(TestNodes.ConfigOf("""
        kv-store.node.id = "6f1d3c5a8e7b4290a1c3e5f708192a3b"
        kv-store.cluster.members = ["6f1d3c5a8e7b4290a1c3e5f708192a3b@127.0.0.1:4053"]
        kv-store.quorum { n = 1, r = 1, w = 1 }
        """).WithFallback(TestClock.Configuration))
    {
        var settings = NodeSettings.Read(Sys.Settings.Config);
        _disk = NodeDisk.Get(Sys);
        var startup = new NodeStartup(NodeId.None) { FileSystem = new MemoryFileSystem(), Highest = ClusterVersion.Objects };
        _disk.Open(settings, startup);
        _current.Publish(_ring = StaticRing.Of(settings, startup, ClusterId.None));
        var context = new ReplicaContext(settings, _current, new NodeStart(1), _disk, TestActor)
        {
            Peers = new Peers("kv", settings.Id),
        };
        _requester = CreateTestProbe();
        _acceptor = Sys.ActorOf(AcceptorActor.Props(context, Partition, TestActor));
        _life = ExpectMsg<StorageProtocol.OpenReplica>().WriterId;
        _acceptor.Tell(new StorageProtocol.ReplicaOpened(_life, Generation: 1, Meta: null, Tree: null));
    }

    [Fact]
    public void Pending_requests_are_limited_per_key_and_in_total()
    {
        for (var i = 0; i < AcceptorActor.MaxPendingPerKey; i++) Prepare("hot");
        _requester.ExpectNoMsg(TimeSpan.Zero);
        Prepare("hot");
        Assert.Equal(Refusal.Busy, _requester.ExpectMsg<ReplicaProtocol.ReplicaRefused>().Refusal);

        for (var i = AcceptorActor.MaxPendingPerKey; i < AcceptorActor.MaxPendingRequests; i++) Prepare($"k{i}");
        Prepare("one more");
        Assert.Equal(Refusal.Busy, _requester.ExpectMsg<ReplicaProtocol.ReplicaRefused>().Refusal);
    }

    [Fact]
    public void No_request_starts_while_the_disk_is_behind()
    {
        _disk.IsBehind = true;
        Prepare("k");
        Assert.Equal(Refusal.Busy, _requester.ExpectMsg<ReplicaProtocol.ReplicaRefused>().Refusal);
        _disk.IsBehind = false;
        Prepare("k");
        ExpectMsg<StorageProtocol.Commit>();
    }

    [Fact]
    public void A_request_that_its_proposer_has_abandoned_is_refused_and_changes_nothing()
    {
        Prepare("k");
        var first = ExpectMsg<StorageProtocol.Commit>().Ticket;
        Prepare("k");
        Prepare("k");
        Prepare("other");
        var other = ExpectMsg<StorageProtocol.Commit>().Ticket;
        ((TestClock)Sys.Scheduler).Advance(RoundTimeout);
        Prepare("k");

        _acceptor.Tell(new StorageProtocol.Committed(_life, first.Tag));
        Assert.IsType<AcceptorReply<RegisterValue>.Promised>(_requester.ExpectMsg<ReplicaProtocol.RegisterAnswered>().Reply);
        for (var i = 0; i < 2; i++) Assert.Equal(Refusal.Expired, _requester.ExpectMsg<ReplicaProtocol.ReplicaRefused>().Refusal);
        Assert.Equal(other.Tag + 1, ExpectMsg<StorageProtocol.Commit>().Ticket.Tag);
        ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void An_accept_that_waited_for_a_slow_sync_is_still_done()
    {
        Prepare("k");
        var first = ExpectMsg<StorageProtocol.Commit>().Ticket;
        Accept("k", round: 1);
        Prepare("other");
        var other = ExpectMsg<StorageProtocol.Commit>().Ticket;
        ((TestClock)Sys.Scheduler).Advance(2 * RoundTimeout);

        _acceptor.Tell(new StorageProtocol.Committed(_life, first.Tag));
        Assert.Equal(other.Tag + 1, ExpectMsg<StorageProtocol.Commit>().Ticket.Tag);
    }

    /// <summary>A flush removes the promise, so an earlier request must not be mistaken for a later one.</summary>
    [Fact]
    public void A_request_that_waited_while_its_bucket_was_emptied_is_refused()
    {
        Prepare("k");
        var first = ExpectMsg<StorageProtocol.Commit>().Ticket;
        Accept("k", round: 1);
        // A later request is answered, which shows that the Accept is queued.
        Prepare("other");
        ExpectMsg<StorageProtocol.Commit>();
        Assert.Null(RingSteps.ChangeBucket(_ring, new BucketChange.Empty(BucketName.Default), out var emptied));
        _current.Publish(emptied!);

        _acceptor.Tell(new StorageProtocol.Committed(_life, first.Tag));
        _requester.ExpectMsg<ReplicaProtocol.RegisterAnswered>();
        var refused = _requester.ExpectMsg<ReplicaProtocol.ReplicaRefused>();
        Assert.Equal((Refusal.StaleEpoch, emptied!.Epoch), (refused.Refusal, refused.Epoch));
        ExpectNoMsg(TimeSpan.Zero);
    }

    /// <summary>A busy partition always has a request of the new epoch in flight.</summary>
    [Fact]
    public void A_fence_waits_only_for_older_requests()
    {
        Prepare("old");
        var old = ExpectMsg<StorageProtocol.Commit>().Ticket;
        Prepare("old");
        var next = NextRing();
        Fence(next);
        // The second fence comes from a sender that has not received the reply yet.
        Fence(next);
        Prepare("new", next.Epoch);
        ExpectMsg<StorageProtocol.Commit>();
        Prepare("old", next.Epoch);

        _acceptor.Tell(new StorageProtocol.Committed(_life, old.Tag));
        Assert.Equal(next.Epoch, ExpectMsg<ReplicaProtocol.FenceReplica>().Epoch);
        ExpectMsg<StorageProtocol.Commit>();
        ExpectNoMsg(TimeSpan.Zero);
        _requester.ExpectMsg<ReplicaProtocol.RegisterAnswered>();
        Assert.Equal(Refusal.StaleEpoch, _requester.ExpectMsg<ReplicaProtocol.ReplicaRefused>().Refusal);
        Fence(next);
        ExpectMsg<ReplicaProtocol.FenceReplica>();
    }

    [Fact]
    public void A_request_older_than_a_fence_is_refused_on_arrival()
    {
        Prepare("k");
        ExpectMsg<StorageProtocol.Commit>();
        Fence(NextRing());
        Prepare("k");
        Assert.Equal(Refusal.StaleEpoch, _requester.ExpectMsg<ReplicaProtocol.ReplicaRefused>().Refusal);
    }

    [Fact]
    public void Without_its_floor_an_acceptor_does_not_vote_on_a_key_that_it_may_have_forgotten()
    {
        _acceptor.Tell(new StorageProtocol.ReplicaOpened(_life, Generation: 1, Meta: null, Tree: null) { Floor = null });
        Prepare("k");
        Assert.Equal(Refusal.Unreadable, _requester.ExpectMsg<ReplicaProtocol.ReplicaRefused>().Refusal);
    }

    [Fact]
    public void The_sweep_of_an_earlier_release_is_refused()
    {
        _acceptor.Tell(new ReplicaProtocol.DropRegisters(_ring.Epoch, Partition), _requester.Ref);
        _requester.ExpectMsg<ReplicaProtocol.ReplicaRefused>();
        ExpectNoMsg(TimeSpan.Zero);
    }

    private Ring NextRing()
    {
        var create = new BucketChange.Create(
            BucketName.Create("another"), BucketPolicy.LastWriterWins, _ring.Buckets.Find(BucketName.Default)!.Quorum);
        Assert.Null(RingSteps.ChangeBucket(_ring, create, out var next));
        _current.Publish(next!);
        return next!;
    }

    private void Fence(Ring ring) => _acceptor.Tell(new ReplicaProtocol.FenceReplica(ring.Epoch, Partition), _requester.Ref);

    private void Prepare(string key, RingEpoch? epoch = null) => _acceptor.Tell(
        new ReplicaProtocol.PrepareRegister(epoch ?? _ring.Epoch, Partition, NameOf(key), BallotOf(++_rounds, epoch)),
        _requester.Ref);

    private void Accept(string key, ulong round) => _acceptor.Tell(
        new ReplicaProtocol.AcceptRegister(_ring.Epoch, Partition, NameOf(key), BallotOf(round), RegisterValue.Absent),
        _requester.Ref);

    private Ballot BallotOf(ulong round, RingEpoch? epoch = null) => new(epoch ?? _ring.Epoch, round, new NodeId(1, 1), 1);

    private static BucketKey NameOf(string key) => new(BucketName.Default, Key.Of(key));
}
