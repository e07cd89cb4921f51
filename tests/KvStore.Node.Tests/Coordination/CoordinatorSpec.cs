using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.StrongCalls;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Clocks;
using KvStore.Node.Coordination;
using KvStore.Node.Coordinator;
using KvStore.Node.Gossip;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.PartitionLogs;
using KvStore.Node.Replication;
using KvStore.Node.RingOwner;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Tests.Coordination;

/// <summary>
/// Tests the coordinator in isolation, with capacity for two requests. The test plays the replicas and the ring owner.
/// </summary>
public sealed class CoordinatorSpec : ActorSpec
{
    private static readonly BucketName Strong = BucketName.Create("strong");
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(10);

    private readonly NodeSettings _settings;
    private readonly RequestContext _context;
    private ulong _requests;

    public CoordinatorSpec() : base(TestNodes.ConfigOf(TestNodes.Alone))
    {
        _settings = NodeSettings.Read(Sys.Settings.Config);
        var ring = StaticRing.Of(_settings);
        var current = new CurrentRing();
        current.Publish(ring);
        _context = new RequestContext(
            current, TestActor, new Peers("kv", _settings.Id), TestActor, new CurrentReachability(), _settings.Timeouts,
            ContextSigner.Of(_settings.Cluster, ring), new BallotSource(_settings.Id, 1))
        {
            Hints = TestActor,
            Logs = new LogTable { Parent = TestActor },
            AntiEntropy = TestActor,
            Requests = new RequestCounters(),
            Alarms = new Alarms(Sys.Scheduler),
            Clock = NodeClock.Get(Sys),
        };
    }

    private ReplicaProtocol.ReplicaRead NotFound => new(_settings.Id, ReadReply.NotFound);

    [Fact]
    public async Task A_failed_request_ends_alone_and_frees_its_slot_once()
    {
        var coordinator = Start(_context);
        var failing = Begin(coordinator);
        var other = Begin(coordinator);

        failing.Tell(new ReplicaProtocol.ReplicaRead(_settings.Id, null!));
        failing.Tell(NotFound);
        other.Tell(NotFound);

        Assert.Equal(_requests, ExpectMsg<ClientProtocol.GetDone>().Request.Sequence);
        await UntilNoChildren(coordinator);
        HasTwoPlaces(coordinator);
    }

    [Fact]
    public async Task A_restarted_coordinator_has_as_many_slots_as_before()
    {
        var coordinator = Start(_context with { Contexts = null! });
        Begin(coordinator);
        coordinator.Tell(new ClientProtocol.Put(Next(), new BucketKey(BucketName.Default, default), null, Budget), TestActor);
        await UntilNoChildren(coordinator);

        HasTwoPlaces(coordinator);
    }

    [Fact]
    public async Task An_aggregate_that_is_stopped_frees_the_slots_of_its_requests_and_is_replaced()
    {
        var coordinator = Start(_context);
        var first = Begin(coordinator);
        var second = Begin(coordinator);

        Sys.Stop(first.Host);
        Sys.Stop(second.Host);
        await UntilNoChildren(coordinator);

        HasTwoPlaces(coordinator);
    }

    [Fact]
    public async Task Requests_share_aggregates_which_stop_when_their_requests_have_ended()
    {
        const int requests = (2 * AggregateRequests.Capacity) + 1;
        var coordinator = Start(_context, requests);
        for (var i = 0; i < requests; i++) coordinator.Tell(Get(), TestActor);
        var open = Enumerable.Range(0, requests).Select(_ => AwaitRead()).ToList();
        Assert.InRange(open.DistinctBy(request => request.Host.Path.Name).Count(), 3, requests / 4);

        foreach (var request in open) request.Tell(NotFound);

        var replies = open.Select(_ => ExpectMsg<ClientProtocol.GetDone>().Request.Sequence).Order();
        Assert.Equal(Enumerable.Range(1, requests).Select(number => (ulong)number), replies.ToList());
        await UntilNoChildren(coordinator);
    }

    [Theory]
    [InlineData("before it has an operation")]
    [InlineData("in its first step")]
    public async Task A_request_that_cannot_begin_takes_no_slot(string where)
    {
        var coordinator = Start(
            where == "in its first step" ? _context with { Replicas = null! } : _context with { Timeouts = null! });
        for (var i = 0; i < 3; i++)
        {
            coordinator.Tell(Get(), TestActor);
            await AwaitConditionAsync(() => Task.FromResult(_context.Requests.Started > i), Budget, Poll);
            await UntilNoChildren(coordinator);
        }

        for (var i = 0; i < 2; i++)
        {
            Change(coordinator);
            ExpectMsg<RingCommands.ChangeBucket>();
        }
        Change(coordinator);
        ExpectMsg<ClientProtocol.Busy>();
    }

    [Fact]
    public void A_change_goes_to_the_first_primary_with_the_epoch_of_the_ring_that_names_it()
    {
        var (coordinator, ring, key) = StartBesideAnother();
        coordinator.Tell(PutOf(key), TestActor);
        Assert.Equal(ring.Epoch, ExpectMsg<ClientProtocol.Put>().ForwardedAtEpoch);
        coordinator.Tell(DoOf(key), TestActor);
        Assert.Equal(ring.Epoch, ExpectMsg<ClientProtocol.StrongKeyRequest>().ForwardedAtEpoch);
        // The node that forwarded it, with the same ring or an older one, could not reach the first primary, but this node can.
        coordinator.Tell(PutOf(key) with { ForwardedAtEpoch = ring.Epoch }, TestActor);
        ExpectMsg<ClientProtocol.Put>();
    }

    [Fact]
    public void A_change_that_was_forwarded_under_a_newer_ring_is_not_sent_back()
    {
        var (coordinator, ring, key) = StartBesideAnother();
        coordinator.Tell(PutOf(key) with { ForwardedAtEpoch = ring.Epoch.Next() }, TestActor);
        ExpectMsg<ReplicaMessages.MintReplica>();
        coordinator.Tell(DoOf(key) with { ForwardedAtEpoch = ring.Epoch.Next() }, TestActor);
        ExpectMsg<LogRequest>();
    }

    [Fact]
    public void A_write_forwarded_under_a_newer_ring_to_a_node_that_is_no_primary_in_its_own_is_refused_as_busy()
    {
        var (coordinator, ring, key) = StartBesideAnother(copies: 1);
        var put = PutOf(key) with { ForwardedAtEpoch = ring.Epoch.Next() };
        coordinator.Tell(put, TestActor);
        Assert.Equal(put.Request, ExpectMsg<ClientProtocol.Busy>().Request);
    }

    [Fact]
    public void A_write_that_needs_a_node_whose_first_connection_is_being_opened_is_sent_to_it_and_not_refused()
    {
        var (coordinator, ring, key) = StartBesideAnother(isOpen: false);
        coordinator.Tell(PutOf(key) with { ForwardedAtEpoch = ring.Epoch }, TestActor);
        Assert.Equal(ring.Epoch, ExpectMsg<ClientProtocol.Put>().ForwardedAtEpoch);
        coordinator.Tell(PutOf(key) with { ForwardedAtEpoch = ring.Epoch.Next() }, TestActor);
        ExpectMsg<ReplicaMessages.MintReplica>();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_refusal_of_a_relayed_write_is_unknown_if_the_write_has_been_proposed(bool isProposed)
    {
        var other = RingMember.Of(new NodeId(9, 9), "127.0.0.1:1");
        var client = CreateTestProbe();
        _context.Peers.OnLinkOpened(_context.Peers.AddressOf(other), TestActor);
        var calls = new ClientCalls(_context, extension: null, () => TimeSpan.Zero);
        var request = DoOf(bucket => new BucketKey(bucket, Key.Of("k"))) with { Command = new StrongOperation.Put(new byte[1]) };
        _context.LeaderGate.Slots.Take();
        var call = calls.Begin(new LogRequest(default, new(request, RequestOrigin.Client, client)))!;
        call.Identity = call.Identity with { ProposedVersion = isProposed ? 1 : null };

        calls.Relay(new LogEffect.Relay(call, other.Id));
        var relayed = ExpectMsg<LogProtocol.RelayedRequest>();
        LastSender.Tell(new ClientProtocol.Busy(request.Request));

        Assert.Equal(isProposed, ((ClientProtocol.StrongKeyRequest)relayed.Request).IsRepeat);
        var arrived = new LogRequest(default, new(relayed.Request, RequestOrigin.Client, client), relayed);
        Assert.Equal(call.Identity, calls.Begin(arrived)!.Identity);

        if (isProposed) Assert.IsType<StrongOutcome.Unknown>(client.ExpectMsg<ClientProtocol.StrongKeyDone>().Outcome);
        else client.ExpectMsg<ClientProtocol.Busy>();

        var mismatch = new ClientProtocol.BadRequest(request.Request, "") { Mismatch = new(default, 1, 0) };
        LastSender.Tell(mismatch);
        client.ExpectMsg(mismatch);
    }

    /// <summary>Starts in a two-node ring whose other node is reachable and is the key's first primary in both buckets.</summary>
    private (IActorRef Coordinator, Ring Ring, Func<BucketName, BucketKey> Key) StartBesideAnother(
        int copies = 2, bool isOpen = true)
    {
        var other = new NodeId(1, 1);
        var create = new BucketChange.Create(Strong, BucketPolicy.Strong, Quorum.OfMajorities(copies, sloppy: false));
        Assert.Null(BucketCatalogue.New(copies).Apply(create, RingEpoch.First, copies, out var buckets));
        RingMember[] members = [RingMember.Of(other, "127.0.0.1:1"), RingMember.Of(_settings.Id, "127.0.0.1:4053")];
        var first = RingPlanner.Create(new ClusterId(1, 1), members, 64, copies, buckets);
        var ring = new Ring(first.Cluster, first.Epoch, copies, first.Members, first.Owners, buckets: buckets)
        {
            Level = ClusterVersion.Highest,
        };
        _context.Current.Publish(ring);
        var peer = _context.Peers.AddressOf(ring.Member(other)!);
        peer.IsOpen = isOpen;
        _context.Peers.OnLinkOpened(peer, TestActor);
        return (Start(_context), ring, bucket => Enumerable.Range(0, 1000).Select(i => new BucketKey(bucket, Key.Of($"k{i}")))
            .First(key => ring.PreferenceList(key, copies).Primaries[0] == other));
    }

    private ClientProtocol.Put PutOf(Func<BucketName, BucketKey> key) => new(Next(), key(BucketName.Default), null, Budget);

    private ClientProtocol.StrongKeyRequest DoOf(Func<BucketName, BucketKey> key) =>
        new(Next(), key(Strong), new StrongOperation.Get(), Budget);

    private IActorRef Start(RequestContext context, int maxInFlight = 2) =>
        new Coordinators(context, count: 1, maxInFlight, Sys.ActorOf).Actors[0];

    /// <summary>Asserts that two requests are accepted and the third is refused.</summary>
    private void HasTwoPlaces(IActorRef coordinator)
    {
        Begin(coordinator);
        Begin(coordinator);
        coordinator.Tell(Get(), TestActor);
        ExpectMsg<ClientProtocol.Busy>();
    }

    private HostedAddress Begin(IActorRef coordinator)
    {
        coordinator.Tell(Get(), TestActor);
        return AwaitRead();
    }

    /// <summary>Returns the next request that reads from the replica.</summary>
    private HostedAddress AwaitRead()
    {
        ExpectMsg<ReplicaProtocol.ReadReplica>();
        return Assert.IsAssignableFrom<HostedAddress>(LastSender);
    }

    /// <summary>Waits until the coordinator has handled its mailbox, and the children that it has started have stopped.</summary>
    private async Task UntilNoChildren(IActorRef coordinator)
    {
        await coordinator.Ask<ActorIdentity>(new Identify(null), Budget);
        await AwaitConditionAsync(() => Task.FromResult(!((ActorRefWithCell)coordinator).Children.Any()), Budget, Poll);
    }

    private void Change(IActorRef coordinator) =>
        coordinator.Tell(new ClientProtocol.ChangeBucket(Next(), new BucketChange.Drop(BucketName.Default)), TestActor);

    private ClientProtocol.Get Get() => new(Next(), new BucketKey(BucketName.Default, Key.Of("fruit")), Budget);

    private RequestId Next() => new(1, ++_requests);
}
