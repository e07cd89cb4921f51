using KvStore.Simulator.Sites;
using Xunit.Abstractions;

namespace KvStore.Simulator.Tests.Sites;

[Trait("Run", "Release")]
public sealed class DistantPubSubSpec(ITestOutputHelper output)
{
    /// <summary>A link splits the largest of these messages, so later batches overtake them.</summary>
    [Theory]
    [InlineData(100, 1)]
    [InlineData(50_000, 1)]
    [InlineData(400_000, 10)]
    public void A_steady_stream_reaches_the_farthest_site_in_order_and_without_queueing(int bytes, int everyMilliseconds) =>
        SiteScript.Run("abc", async (world, sites) =>
        {
            var publisher = await sites.Redis.Connect(0);
            var subscriber = await sites.Redis.Connect(2);
            await subscriber.Ask("SUBSCRIBE news");
            await world.Delay(TimeSpan.FromSeconds(3));
            var count = 2000 / everyMilliseconds;
            var interval = TimeSpan.FromMilliseconds(everyMilliseconds);
            var began = world.Now;
            var delays = new List<TimeSpan>();
            await Task.WhenAll(Publish(), Receive());
            // The window has opened by the last quarter.
            var worst = delays[^(count / 4)..].Max();
            output.WriteLine($"{bytes / 1000.0 / everyMilliseconds} MB/s: at most {worst.TotalMilliseconds:F0} ms");
            Assert.InRange(worst, SiteCluster.Far / 2, SiteCluster.Far * 0.75);

            async Task Publish()
            {
                var payload = new string('v', bytes);
                for (var i = 0; i < count; i++)
                {
                    if (began + (i * interval) - world.Now is { Ticks: > 0 } pause) await world.Delay(pause);
                    publisher.Send($"PUBLISH news {i}:{payload}", "PUBLISH news small");
                    await publisher.Receive(2);
                }
            }

            async Task Receive()
            {
                for (var i = 0; i < count; i++)
                {
                    Assert.StartsWith($"{i}:", (await subscriber.Receive(2))[0].Texts[^1], StringComparison.Ordinal);
                    delays.Add(world.Now - began - (i * interval));
                }
            }
        });
}
