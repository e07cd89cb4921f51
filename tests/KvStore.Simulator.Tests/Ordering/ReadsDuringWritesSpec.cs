using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Ordering;

/// <summary>Once a client has read a value that is still being written, no client of any node reads the one before it.</summary>
public sealed class ReadsDuringWritesSpec
{
    /// <summary>Each node leads some of this many keys.</summary>
    private const int Keys = 12;

    /// <summary>Longer than several reads, and too short for a node to count as slow.</summary>
    private static readonly TimeSpan SlowSync = Second / 50;

    /// <summary>Only one replica sends a large value. The others send its header.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2000)]
    public void A_read_does_not_go_back_while_only_one_primary_has_stored_a_write(int length) => Run(async (world, cluster) =>
    {
        var value = new string('n', length);
        var writer = await cluster.Connect(0);
        RedisConnection[] readers = [await cluster.Connect(0), await cluster.Connect(1), await cluster.Connect(2)];
        for (var key = 0; key < Keys; key++) await writer.Expect($"SET key{key} old", "+OK");
        cluster.Nodes.Machine(1).SyncDelay = SlowSync;
        cluster.Nodes.Machine(2).SyncDelay = SlowSync;

        for (var key = 0; key < Keys; key++)
        {
            await world.Delay(5 * SlowSync);
            var written = writer.Ask($"SET key{key} {value}");
            var seen = "old";
            while (seen == "old") seen = (await readers[0].Ask($"GET key{key}")).Text;

            var later = await Task.WhenAll(readers.Select(reader => reader.Ask($"GET key{key}")));

            Assert.All(later, reply => Assert.Equal(value, reply.Text));
            await written;
        }
    });
}
