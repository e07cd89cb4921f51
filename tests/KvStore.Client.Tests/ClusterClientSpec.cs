using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.TestKit.Xunit2;
using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Client.Tests;

/// <summary>Akka's cluster client while a node other than its contact point is dead.</summary>
[Trait("Run", "Release")]
public sealed class ClusterClientSpec(SmallCluster cluster) : TestKit(KvClient.Configuration), IClassFixture<SmallCluster>
{
    private const string Coordinator = "/user/kv/coordinator";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly ClientProtocol.GetRing GetRing = new(RingEpoch.None);

    [Fact]
    public async Task Every_request_is_answered_with_and_without_local_affinity()
    {
        // Until the contact point's mediator knows all three coordinators, it cannot pick the dead one.
        var mediator = DistributedPubSub.Get(cluster.System(0)).Mediator;
        AwaitAssert(() =>
        {
            var answers = CreateTestProbe(cluster.System(0));
            mediator.Tell(new SendToAll(Coordinator, GetRing), answers);
            answers.ReceiveN(3, TimeSpan.FromSeconds(1));
        }, Timeout);
        await cluster.Kill(2);
        var client = Sys.ActorOf(ClusterClient.Props(ClusterClientSettings.Create(Sys)
            .WithInitialContacts([ActorPath.Parse($"akka.tcp://kv@{cluster.ContactPoint(0)}/system/receptionist")])));

        await Task.WhenAll(Enumerable.Range(0, 60).Select(request => client.Ask<ClientProtocol.RingReply>(
            new ClusterClient.Send(Coordinator, GetRing, localAffinity: request % 2 == 0), Timeout)));
    }
}
