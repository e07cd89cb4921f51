using System.Globalization;
using System.Text;

namespace KvStore.EndToEnd;

/// <summary>One node process is down while thousands of keys are written, and must receive them all when it returns.</summary>
[Trait("Part", "faults")]
public sealed class HealingSpec
{
    private const int Clients = 8;
    private const int Before = 100;

    [Fact]
    public Task Writes_missed_by_one_dead_node_of_three_are_delivered_and_all_trees_are_equal() =>
        Heals(nodes: 3, TestPorts.OffsetOf(nameof(HealingSpec)), TestLength.Of(3_000, 100_000));

    /// <summary>With five nodes, fallbacks store hints for the dead node.</summary>
    [Fact]
    public Task Writes_missed_by_one_dead_node_of_five_are_delivered_and_all_trees_are_equal() =>
        Heals(nodes: 5, TestPorts.OffsetOf(nameof(HealingSpec)), TestLength.Of(5_000, 100_000));

    private static async Task Heals(int nodes, int portOffset, int keys)
    {
        await using var cluster = await RealCluster.Up(nodes, portOffset);
        var numbers = Enumerable.Range(1, nodes).ToList();
        await Set(cluster, "before", Before);
        await cluster.Kill(3);
        await Set(cluster, "after", keys);
        long hints = 0;
        foreach (var node in numbers.Where(node => node != 3)) hints += await cluster.Api(node).Number("hints", "hints");
        Assert.InRange(hints, keys * 3 / nodes * 9 / 10, keys + 2 * Before);

        await cluster.Up();
        var httpApis = numbers.Select(cluster.Api).ToList();
        await Waiting.UntilHintsAreDelivered(httpApis);
        await Waiting.UntilTreesAreEqual(httpApis);

        await cluster.Down();
        var dumps = new List<ILookup<int, string>>();
        foreach (var node in numbers) dumps.Add(await DataDumps.Of(cluster.DataOf(node)));
        Assert.Equal(keys + Before, DataDumps.AssertAlike(dumps, replicas: 3));
    }

    private static async Task Set(RealCluster cluster, string prefix, int count)
    {
        await Task.WhenAll(Enumerable.Range(0, Clients).Select(async client =>
        {
            var commands = new StringBuilder();
            for (var i = client; i < count; i += Clients)
                commands.Append(CultureInfo.InvariantCulture, $"SET {prefix}-{i} value-{i}\n");
            var answers = (await Programs.Run("redis-cli", ["-p", $"{cluster.RespPort(1)}"], commands.ToString()))
                .Output.Split('\n');
            Assert.All(answers, answer => Assert.Equal("OK", answer));
        }));
    }
}
