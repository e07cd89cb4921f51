using KvStore.Core.Identity;
using KvStore.Node.Links;
using KvStore.Wire;

namespace KvStore.Node.Tests.Links;

public sealed class MessageBodiesSpec
{
    [Fact]
    public void A_body_keeps_its_bytes_while_it_is_queued_or_held_by_a_route()
    {
        for (var seed = 1; seed <= 20; seed++)
        {
            var random = new Random(seed);
            var bodies = new MessageBodies();
            List<(ReadOnlyMemory<byte> Body, byte[] Expected)> queued = [], held = [];
            for (var step = 0UL; step < 2_000; step++)
            {
                var large = step % 8 == 0 ? MessageBodies.MaxBuffered : 5_000;
                var message = new ClientProtocol.CommandDone(
                    new RequestId(1, step), default, default, new byte[random.Next(20) == 0 ? large : random.Next(900)]);
                queued.Add((bodies.Encode(message), WireCodec.EncodeNumbered(message)));
                if (random.Next(50) > 0) continue;
                Assert.All(queued, one => Assert.Equal(one.Expected, one.Body.ToArray()));
                if (random.Next(4) == 0)
                {
                    bodies.OnShared();
                    held.AddRange(queued);
                }
                queued.Clear();
                bodies.OnDrained();
            }
            Assert.All(held, one => Assert.Equal(one.Expected, one.Body.ToArray()));
        }
    }

    [Fact]
    public void The_buffer_is_reused_once_its_messages_were_copied()
    {
        var bodies = new MessageBodies();
        var message = new ClientProtocol.Busy(new RequestId(1, 1));
        var first = bodies.Encode(message);
        bodies.OnDrained();

        Assert.True(first.Span.Overlaps(bodies.Encode(message).Span));
    }
}
