using System.Text;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Simulator.Machines;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>
/// A leader's clock is ahead, and its last write reaches only one primary, which then fails. When that write appears later, it
/// does not replace what a later leader has acknowledged.
/// </summary>
public sealed class LateWriteSpec
{
    [Theory]
    [InlineData("siblings", 30)]
    [InlineData("lww", 7200)]
    public void The_winner_of_SET_NX_stays_although_no_voter_remembers_the_late_write(string bucket, int secondsAhead) =>
        ExpiryCluster.Run(async test =>
        {
            var primaries = test.PrimariesOf(ExpiryCluster.KeyOf(bucket, "lock"));
            var absent = primaries[0];
            var fast = primaries[1];
            var follower = primaries[2];

            // With a single peer, the clock is not corrected.
            test.Cluster.Crash(absent, CrashKind.Reset);
            await test.Wait(15);
            test.Cluster.Machine(fast).ClockOffset = TimeSpan.FromSeconds(secondsAhead);
            await WriteOnlyAtFollower(test, bucket, fast, follower);

            test.Cluster.Crash(fast, CrashKind.Reset);
            test.Cluster.Machine(fast).ClockOffset = TimeSpan.Zero;
            await test.Cluster.Start(fast);
            await AssertNextLeaderWins(test, bucket, absent, follower);
        });

    [Fact]
    public void The_winner_of_SET_NX_stays_although_the_earlier_leader_has_never_read_a_third_clock() =>
        ExpiryCluster.Run(async test =>
        {
            var primaries = test.PrimariesOf(ExpiryCluster.KeyOf("lww", "lock"));
            var absent = primaries[0];
            var fast = primaries[1];
            var follower = primaries[2];
            test.Cluster.Crash(absent, CrashKind.Reset);
            test.Cluster.Crash(fast, CrashKind.Reset);
            test.Cluster.Machine(fast).ClockOffset = TimeSpan.FromSeconds(50);
            await test.Cluster.Start(fast);
            await test.Wait(15);
            await WriteOnlyAtFollower(test, "lww", fast, follower);
            await AssertNextLeaderWins(test, "lww", absent, follower);
        });

    /// <summary>The follower stores the write and fails. The leader gets no acknowledgment, and so discards the write.</summary>
    private static async Task WriteOnlyAtFollower(ExpiryCluster test, string bucket, int leader, int follower)
    {
        var key = ExpiryCluster.KeyOf(bucket, "lock");
        Assert.Equal("0", await test.Send(leader, bucket, "DEL lock"));
        test.World.Network.CutOneWay(test.Cluster.Machine(follower), [test.Cluster.Machine(leader)]);
        var put = new ClientProtocol.Put(new RequestId(999, 1), key, "late"u8.ToArray(), TimeSpan.FromSeconds(1));
        var writing = test.Cluster.Coordinator(leader)!.Ask<ClientProtocol.PutDone>(put, Timeout.InfiniteTimeSpan);
        await test.Wait(0.2);
        Assert.Contains("late", await ValuesAt(test, follower, key));
        test.Cluster.Crash(follower, CrashKind.Reset);
        Assert.Equal(RequestResult.Unknown, (await writing).Result);
        test.Cluster.HealAll();
    }

    private static async Task AssertNextLeaderWins(ExpiryCluster test, string bucket, int next, int follower)
    {
        var key = ExpiryCluster.KeyOf(bucket, "lock");
        await test.Cluster.Start(next);
        await test.Wait(8);
        Assert.Equal("1", await test.Send(next, bucket, "SETNX lock winner"));

        await test.Cluster.Start(follower);
        await test.Cluster.Connected();
        await test.Compare(test.Cluster.Ring(0)!.PartitionOf(key));
        Assert.Equal(["late", "winner"], (await ValuesAt(test, next, key)).Order());
        Assert.Equal("winner", await test.Send(next, bucket, "GETDEL lock"));
    }

    private static async Task<string[]> ValuesAt(ExpiryCluster test, int node, BucketKey key)
    {
        var ring = test.Cluster.Ring(node)!;
        var read = new ReplicaProtocol.ReadReplica(ring.Epoch, ring.PartitionOf(key), key, TimeSpan.FromSeconds(3));
        var copy = await test.Cluster.Replicas(node).Ask<ReplicaProtocol.ReplicaRead>(read, Timeout.InfiniteTimeSpan);
        return Array.ConvertAll(copy.Answer.Set.Siblings.ToArray(), sibling => Encoding.UTF8.GetString(sibling.Value.Span));
    }
}
