using KvStore.Core.Identity;
using KvStore.Node.Clients;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Requests;

public sealed class ClientQueueSpec : ActorSpec
{
    [Fact]
    public void Requests_wait_in_order_up_to_a_total_size()
    {
        const ulong Fitting = 512;
        var time = TimeSpan.FromHours(1);
        var value = new byte[ClientQueue.MaxSmallBytes / (int)Fitting];
        var gate = new AdmissionGate(Sys.Scheduler, time, ceiling: 0);
        var sender = ClientSender.Of(Sys, TestActor, gate, RequestMemory.Unlimited());
        var queue = new ClientQueue(sender, gate, ThreadPoolQueue.Instance);
        var client = new ActorChannel(TestActor, sender: null);
        var key = new BucketKey(BucketName.Default, Key.Of("k"));
        using (new FullGate(gate))
        {
            for (ulong i = 0; i <= Fitting; i++)
                queue.Submit(new ClientProtocol.Put(new RequestId(1, i), key, value, time), new ClientReply(client));
            Assert.Equal(Fitting, ExpectMsg<ClientProtocol.Busy>().Request.Sequence);
        }

        for (ulong i = 0; i < 100; i++) Assert.Equal(i, ExpectMsg<ClientProtocol.Put>().Request.Sequence);
    }
}
