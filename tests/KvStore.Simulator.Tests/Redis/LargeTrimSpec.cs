using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

public sealed class LargeTrimSpec
{
    /// <summary>Five nodes, so that each side of the network partition has a primary and a sloppy quorum.</summary>
    [Fact]
    [Trait("Run", "Release")]
    public void A_trim_of_a_paged_stream_keeps_the_XACK_and_XDEL_of_the_other_side() => Run(nodes: 5, async (world, cluster) =>
    {
        var nodes = cluster.Nodes;
        var key = CrossPartitionSession.KeyOf("k");
        var preferenceList = nodes.Ring(0)!.PreferenceList(key, 3);
        var byRole = Enumerable.Range(0, 5).ToLookup(node => preferenceList.IsPrimary(nodes.Node(node)!.Settings.Id));
        var worker = await cluster.Connect(byRole[true].First());
        var trimmer = await cluster.Connect(byRole[true].Last());
        await worker.Expect("EVAL for\ti=1,5000\tdo\tredis.call('XADD','k',i,'f','v')end 1 k", "_");
        await worker.Expect("XGROUP CREATE k g 4999", "+OK");
        await worker.Ask("XREADGROUP GROUP g c STREAMS k >");
        await world.Delay(Second);

        nodes.Split([byRole[true].First(), byRole[false].First()]);
        await world.Delay(15 * Second);
        await worker.Expect("XACK k g 5000", ":1");
        await worker.Expect("XDEL k 4999", ":1");
        await trimmer.Expect("XTRIM k MAXLEN 200", ":4800");
        nodes.HealAll();
        await nodes.Connected();

        Assert.Empty(await Convergence.Check(world, nodes, [key]));
        await trimmer.Expect("XLEN k", ":199");
        await trimmer.Expect("XPENDING k g - + 9", "*[]");
    }, settings: Sides.Unprotected);
}
