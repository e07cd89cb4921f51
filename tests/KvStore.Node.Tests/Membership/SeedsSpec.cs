using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Node.Gossip;
using KvStore.Node.Membership;
using KvStore.Node.RingOwner;
using KvStore.Wire;

namespace KvStore.Node.Tests.Membership;

/// <summary>Tests the log of a node that waits to join.</summary>
public sealed class SeedsSpec() : ActorSpec(ConfigurationFactory.ParseString("""
    akka.loglevel = INFO
    akka.persistence.journal.plugin = "akka.persistence.journal.inmem"
    akka.persistence.snapshot-store.plugin = "akka.persistence.snapshot-store.inmem"
    """))
{
    private static readonly NodeId Member = new(2, 2);

    private static readonly Ring WithoutMode =
        RingPlanner.Create(new ClusterId(7, 7), [RingMember.Of(Member, "member:4053")], 64).Next();

    [Fact]
    public void A_node_that_no_seed_answers_logs_it_at_a_low_rate()
    {
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));
        var asked = new Nobody();
        Sys.ActorOf(RingOwnerActor.Props(new RingOwnerContext(
            RingMember.Of(new NodeId(1, 1), "joiner:4053"), Start: 1, asked, new CurrentRing(), new CurrentReachability())
        {
            Seeds = () => ["first:4053", "second:4053"],
            TickInterval = TimeSpan.FromMilliseconds(5),
        }));

        foreach (var asks in new[] { 11, 71 })
        {
            var warning = FishForMessage<Warning>(_ => true, HangGuard.Timeout).ToString();
            Assert.Contains("none of kv-store.cluster.seeds answers: first:4053, second:4053", warning, StringComparison.Ordinal);
            Assert.True(asked.Times >= asks - 1, $"it was said after {asked.Times} times");
        }
    }

    [Fact]
    public void The_request_of_another_joining_node_is_not_taken_for_manual_membership()
    {
        var joiner = StartJoiner();

        joiner.Tell(
            new NodeProtocol.RingLogEnvelope(new NodeId(3, 3), new RingLogMessage.Behind(ClusterId.None, RingEpoch.None)));
        joiner.Tell(Answer(WithoutMode.Next(membership: MembershipMode.Automatic)));

        ExpectAdvice("joins automatically");
    }

    [Fact]
    public void A_node_says_how_it_joins_whenever_the_mode_of_the_cluster_changes()
    {
        var joiner = StartJoiner();
        var manual = WithoutMode.Next(membership: MembershipMode.Manual);

        foreach (var ring in new[] { WithoutMode, manual, manual, manual.Next(membership: MembershipMode.Automatic) })
            joiner.Tell(Answer(ring));

        ExpectAdvice("joins once the members have turned on automatic membership");
        ExpectAdvice("joins when kv plan and kv commit are run there");
        ExpectAdvice("joins automatically");
    }

    private IActorRef StartJoiner()
    {
        Sys.EventStream.Subscribe(TestActor, typeof(Info));
        var self = RingMember.Of(new NodeId(1, 1), "joiner:4053");
        var context = new RingOwnerContext(self, Start: 1, new Nobody(), new CurrentRing(), new CurrentReachability());
        return Sys.ActorOf(RingOwnerActor.Props(context with { WantsAutomaticMembership = true }));
    }

    private static NodeProtocol.RingLogEnvelope Answer(Ring ring) => new(Member, new RingLogMessage.Learned(ring));

    private void ExpectAdvice(string advice)
    {
        var line = FishForMessage<Info>(info => info.ToString().Contains(" answers. ", StringComparison.Ordinal));
        Assert.Contains(advice, line.ToString(), StringComparison.Ordinal);
    }

    private sealed class Nobody : IRingRoutes
    {
        private int _times;

        public int Times => Volatile.Read(ref _times);

        public IActorRef RingAt(string place)
        {
            Interlocked.Increment(ref _times);
            return ActorRefs.Nobody;
        }

        public IActorRef RingOf(NodeId node) => ActorRefs.Nobody;

        public IActorRef ReplicasOf(NodeId node) => ActorRefs.Nobody;

        public IActorRef HintsOf(NodeId node) => ActorRefs.Nobody;

        public IActorRef HandoffOf(NodeId node) => ActorRefs.Nobody;
    }
}
