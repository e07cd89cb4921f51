using System.Runtime.CompilerServices;
using Akka.Actor;
using KvStore.Node.Links;
using KvStore.Wire;

namespace KvStore.Node.Tests.Links;

public sealed class LinkDispatcherSpec() : ActorSpec(TestNodes.ConfigOf(""))
{
    /// <summary>
    /// The messages that no link routes: replies, which go to the requester; handshake messages; and messages that a client or a
    /// joining node sends to an actor by path. A new message must be listed here or have a route, or it would be dropped
    /// silently.
    /// </summary>
    private static readonly Type[] WithoutRoute =
    [
        typeof(ClientProtocol.GetDone), typeof(ClientProtocol.PutDone), typeof(ClientProtocol.Busy),
        typeof(ReportProtocol.Reported), typeof(ClientProtocol.BadRequest), typeof(ClientProtocol.StrongKeyDone),
        typeof(ClientProtocol.KeysListed), typeof(ClientProtocol.ChangeBucket), typeof(ClientProtocol.BucketChanged),
        typeof(ClientProtocol.GetRing), typeof(ClientProtocol.Addressed), typeof(ClientProtocol.OtherCluster),
        typeof(ReplicaProtocol.ReplicaCounted), typeof(ClientProtocol.RingReply), typeof(NodeProtocol.Hello),
        typeof(NodeProtocol.Welcome), typeof(NodeProtocol.HelloRejected), typeof(NodeProtocol.Drain),
        typeof(NodeProtocol.IdentityRequest), typeof(NodeProtocol.NotUnderstood), typeof(NodeProtocol.Batch),
        typeof(NodeProtocol.StageChange), typeof(NodeProtocol.ChangeAnswered), typeof(NodeProtocol.EpochReached),
        typeof(NodeProtocol.HintQuota), typeof(NodeProtocol.HintsFound),
        typeof(NodeProtocol.RangeMarked), typeof(NodeProtocol.BootstrapResponse), typeof(ReplicaProtocol.ReplicaListed),
        typeof(ReplicaProtocol.ReplicaStored), typeof(ReplicaProtocol.ReplicaRead), typeof(ReplicaProtocol.ReplicaRefused),
        typeof(ReplicaProtocol.ReplicaFenced), typeof(ReplicaProtocol.SeenReply), typeof(ReplicaProtocol.OriginsAdopted),
        typeof(ReplicaProtocol.CloseConfirmed),
        typeof(ReplicaProtocol.ReapAgreed), typeof(ReplicaProtocol.LeadershipYielded),
        typeof(ClientProtocol.CommandDone), typeof(ReplicaProtocol.CellsReply),
        typeof(LeaderProtocol.NotRouted), typeof(LeaderProtocol.LeaderFound), typeof(LeaderProtocol.PreVoteCast),
        typeof(LeaderProtocol.TermPromised), typeof(ClientConnectionProtocol.Ping), typeof(ClientConnectionProtocol.Pong),
        typeof(ClientConnectionProtocol.Timed), typeof(ClientConnectionProtocol.Expired),
        typeof(ClientConnectionProtocol.Login), typeof(ClientConnectionProtocol.LoggedIn),
        typeof(ClientConnectionProtocol.LoginRefused), typeof(ClientConnectionProtocol.ServedBy),
        typeof(LogProtocol.KeyInspected), typeof(LogProtocol.OldestReservation),
        typeof(AnnouncementProtocol.Watch), typeof(AnnouncementProtocol.Watched),
        typeof(FormationProtocol.Query), typeof(FormationProtocol.Answer), typeof(FormationProtocol.Admit),
        typeof(FormationProtocol.SeedAnswer), typeof(FormationProtocol.SeedQuery),
        typeof(BatchProtocol.EntryReplies), typeof(PauseProtocol.PauseChecked), typeof(ChangeListProtocol.ChangesListed),
    ];

    [Fact]
    public void Every_message_goes_to_an_actor_or_needs_none()
    {
        var routes = new LinkDispatcher
        {
            Replicas = TestActor, Coordinator = TestActor, Gossip = TestActor, Ring = TestActor,
            Handoff = TestActor, Hints = TestActor, ClusterJoin = TestActor, Supervisor = TestActor, Health = TestActor,
            PubSub = TestActor, Announcements = TestActor, Decisions = TestActor, Images = TestActor,
            Pauses = TestActor, Latches = TestActor, ChangeLists = TestActor, Logs = new LogTable { Parent = TestActor },
        };
        var messages = typeof(IWireMessage).Assembly.GetTypes()
            .Where(type => typeof(IWireMessage).IsAssignableFrom(type) && type is { IsAbstract: false });
        var unrouted = messages.Where(type => routes.For((IWireMessage)RuntimeHelpers.GetUninitializedObject(type)) is null);
        Assert.Equal(WithoutRoute.Select(type => type.FullName).Order(), unrouted.Select(type => type.FullName).Order());
    }
}
