using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.StrongCalls;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Clocks;
using KvStore.Node.Coordination;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Registers;
using KvStore.Node.RingOwner;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Tests.Coordination;

/// <summary>
/// Tests the rewrite of a strong key in isolation. The test plays the acceptor, the ring owner and the requester.
/// </summary>
public sealed class RegisterRewriteActorSpec : ActorSpec
{
    private static readonly BucketKey Origin = new(BucketName.Default, Key.Of("door"));

    private readonly NodeId _self;
    private readonly Ring _ring;
    private readonly RequestContext _context;

    public RegisterRewriteActorSpec()
        : base(TestNodes.ConfigOf(TestNodes.Alone).WithFallback(TestClock.Configuration))
    {
        var settings = NodeSettings.Read(Sys.Settings.Config);
        var current = new CurrentRing();
        current.Publish(_ring = StaticRing.Of(settings, BucketCatalogue.New(replicas: 1)));
        _self = settings.Id;
        _context = new RequestContext(
            current, TestActor, new Peers("kv", _self), TestActor, new CurrentReachability(), settings.Timeouts,
            ContextSigner.Of(settings.Cluster, _ring), new BallotSource(_self, 1))
        {
            Hints = TestActor,
            AntiEntropy = TestActor,
            Requests = new RequestCounters(),
            Alarms = new Alarms(Sys.Scheduler),
            Clock = NodeClock.Get(Sys),
        };
    }

    [Fact]
    public void A_rejection_by_a_newer_ballot_fetches_the_ring_and_starts_a_round_in_its_epoch()
    {
        var operation = Start();
        ExpectMsg<ReplicaProtocol.PrepareRegister>();
        var quorum = Quorum.OfMajorities(1, sloppy: false);
        var next = RingAfter(new BucketChange.Create(BucketName.Create("another"), BucketPolicy.LastWriterWins, quorum));
        Reject(operation, next.Epoch);
        operation.Tell(new CurrentRing.RingChanged(next));
        Assert.Equal(next.Epoch, ExpectMsg<ReplicaProtocol.PrepareRegister>().Ballot.Epoch);
    }

    [Fact]
    public void The_rewrite_is_done_when_a_majority_holds_the_value()
    {
        var operation = Start();
        var ballot = ExpectMsg<ReplicaProtocol.PrepareRegister>().Ballot;
        operation.Tell(new ReplicaProtocol.RegisterAnswered(
            _self, Origin, new AcceptorReply<RegisterValue>.Promised(ballot, Ballot.None, null)));
        Assert.Equal(RequestResult.Done, ExpectMsg<RegisterRewriteActor.RewriteDone>().Result);
    }

    private IActorRef Start()
    {
        var rewrite = new RegisterRewriteActor.Rewrite(new RequestId(1, 1), Origin, TimeSpan.FromSeconds(30));
        return Sys.ActorOf(RegisterRewriteActor.Props(_context, _ring.PreferenceList(Origin, 1), rewrite, TestActor));
    }

    /// <summary>
    /// The acceptor has promised another node a ballot of that epoch, so the operation requests that ring from the ring owner.
    /// </summary>
    private void Reject(IActorRef operation, RingEpoch newer)
    {
        var mine = new Ballot(_ring.Epoch, 1, _self, 1);
        var theirs = new Ballot(newer, 1, new NodeId(1, 1), 1);
        operation.Tell(
            new ReplicaProtocol.RegisterAnswered(_self, Origin, new AcceptorReply<RegisterValue>.Rejected(mine, theirs)));
        Assert.Equal(new RingCommands.AwaitEpoch(_self, newer), ExpectMsg<RingCommands.AwaitEpoch>());
    }

    private Ring RingAfter(BucketChange change)
    {
        Assert.Null(RingSteps.ChangeBucket(_ring, change, out var next));
        return next!;
    }
}
