using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>
/// A flush or a drop that has succeeded deletes no write that is acknowledged after it, and no other change of a bucket hides
/// that nodes lack it.
/// </summary>
public sealed class FlushInNetworkPartitionSpec
{
    private static readonly BucketName Jobs = BucketName.Create("jobs");

    [Fact]
    public void Nothing_is_flushed_or_dropped_while_the_absent_nodes_can_acknowledge_writes() => Run(
        nodes: 5,
        async (world, cluster) =>
        {
            await cluster.Create(new BucketChange.Create(Jobs, BucketPolicy.Siblings, Quorum.Default));
            var sides = await Sides.Connect(cluster);
            await sides.Split(15 * Second);

            Assert.Matches("^-ERR Unreachable nodes .*Nothing was changed", $"{await sides.Majority.Ask("FLUSHDB")}");
            Assert.Matches("^-ERR Unreachable nodes .*Nothing was changed", $"{await sides.Majority.Ask("FLUSHALL")}");
            Assert.Matches("^-ERR Unreachable nodes .*Nothing was changed", $"{await sides.Minority.Ask("FLUSHDB")}");
            Assert.Equal(RingCommands.Outcome.Refused, await Drop(sides, Jobs));
            Assert.Equal(RingCommands.Outcome.Refused, await Drop(sides, BucketName.Create(RedisCluster.Strong)));
            await sides.Minority.Expect("SET {t}cart book", "+OK");

            await sides.Heal();
            await sides.Majority.Expect("GET {t}cart", "$book");
            await sides.Majority.Expect("FLUSHDB", "+OK");
        });

    [Fact]
    public void A_flush_that_such_nodes_miss_before_their_absence_is_noticed_has_an_unknown_outcome() => Run(
        nodes: 5,
        async (world, cluster) =>
        {
            var sides = await Sides.Connect(cluster);
            await sides.Split(wait: TimeSpan.Zero);

            Assert.StartsWith("-UNKNOWN", $"{await sides.Majority.Ask("FLUSHDB")}", StringComparison.Ordinal);
        });

    [Fact]
    public void One_absent_node_does_not_prevent_a_flush() => Run(nodes: 5, async (world, cluster) =>
    {
        var sides = await Sides.Connect(cluster);
        cluster.Nodes.Crash(sides.FormerLeader, CrashKind.Reset);
        await world.Delay(15 * Second);

        await sides.Majority.Expect("FLUSHDB", "+OK");
    });

    [Fact]
    public void A_change_of_settings_names_the_absent_nodes_but_a_new_bucket_does_not() => Run(nodes: 5, async (_, cluster) =>
    {
        var sides = await Sides.Connect(cluster);
        await sides.Split(15 * Second);

        var created = await Change(sides, new BucketChange.Create(Jobs, BucketPolicy.Siblings, Quorum.Default));
        var altered = await Change(sides, new BucketChange.Alter(BucketName.Default, Quorum.Default, DefaultTtl: 60 * Second));

        Assert.Equal((RingCommands.Outcome.Done, ""), (created.Outcome, created.Message));
        Assert.Equal(RingCommands.Outcome.Done, altered.Outcome);
        Assert.Contains($"{cluster.Nodes.Id(sides.FormerLeader)}", altered.Message, StringComparison.Ordinal);
    });

    private static async Task<RingCommands.Outcome> Drop(Sides sides, BucketName bucket) =>
        (await Change(sides, new BucketChange.Drop(bucket))).Outcome;

    private static Task<RingCommands.Answered> Change(Sides sides, BucketChange change)
    {
        var via = Enumerable.Range(0, sides.Cluster.Nodes.Count).Except([sides.FormerLeader, sides.Fallback]).First();
        return sides.Cluster.Nodes.Node(via)!.RingOwner.Ask<RingCommands.Answered>(
            new RingCommands.ChangeBucket(change), Timeout.InfiniteTimeSpan);
    }
}
