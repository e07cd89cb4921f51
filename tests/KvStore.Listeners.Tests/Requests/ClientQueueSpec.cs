using KvStore.Core.Identity;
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
        var (time, value) = (TimeSpan.FromHours(1), new byte[ClientQueue.MaxSmallBytes / (int)Fitting]);
        var gate = new AdmissionGate(Sys.Scheduler, time, ceiling: 0);
        var (queue, key) = (new ClientQueue(TestActor, gate, ThreadPoolQueue.Instance), Key.Of("k"));
        using (new FullGate(gate))
        {
            for (ulong i = 0; i <= Fitting; i++)
                queue.Tell(new ClientProtocol.Put(new RequestId(1, i), new(BucketName.Default, key), value, time), TestActor);
            Assert.Equal(Fitting, ExpectMsg<ClientProtocol.Busy>().Request.Sequence);
        }

        for (ulong i = 0; i < 100; i++) Assert.Equal(i, ExpectMsg<ClientProtocol.Put>().Request.Sequence);
    }
}
