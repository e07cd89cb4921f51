using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Wire;

namespace KvStore.Node.Tests.Coordination;

public sealed class CoordinatorFailureSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone + "\nkv-store.node.shards = 2"))
{
    [Fact]
    public async Task A_request_whose_coordinator_cannot_be_found_fails_neither_its_sender_nor_the_later_requests()
    {
        var node = await TestNodes.Start(Sys);
        var pass = new MessageBatcher();
        pass.Tell(node.Coordinators.Address, new FailingRequest(), TestActor);
        for (var i = 1UL; i <= 8; i++)
        {
            var key = new BucketKey(BucketName.Default, Key.Of($"k{i}"));
            pass.Tell(node.Coordinators.Address, new ClientProtocol.Get(new RequestId(1, i), key, HangGuard.Timeout), TestActor);
        }
        pass.Flush();
        Assert.All(ReceiveN(8), reply => Assert.IsType<ClientProtocol.GetDone>(reply));
    }

    private sealed class FailingRequest : ClientProtocol.ILeaderRequest, INoSerializationVerificationNeeded
    {
        public bool IsLatched { get; set; }

        public RequestId Request => default;

        public BucketKey Key => throw new InvalidOperationException("injected");

        public TimeSpan Budget => HangGuard.Timeout;

        public TimeSpan? StartBy { get; set; }

        public RingEpoch ForwardedAtEpoch => RingEpoch.None;
    }
}
