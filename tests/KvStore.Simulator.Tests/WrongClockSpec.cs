using System.Globalization;
using System.Text;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Node.Clients;
using KvStore.Node.Clocks;
using KvStore.Simulator.Machines;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>One node's clock is wrong by hours, and no confirmed write is lost.</summary>
public sealed class WrongClockSpec
{
    private const string ReapedOften = "kv-store.anti-entropy { interval = 8s, reap-interval = 3s }";

    /// <summary>With two nodes no clock is corrected.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(2)]
    public void Keys_written_while_one_clock_is_fast_are_on_every_node_afterwards(int nodes) => ExpiryCluster.Run(async test =>
    {
        BucketKey[] keys = [.. Enumerable.Range(0, 30).Select(number => ExpiryCluster.KeyOf("siblings", $"session{number}"))];
        var expiresAt = NodeClock.Get(test.Cluster.System(0)).Now + 3_600_000;
        SetClock(test, nodes - 1, hours: 2);
        foreach (var (number, key) in keys.Index())
        {
            var put = new ClientProtocol.Put(new RequestId(999, (ulong)number + 1), key, "v"u8.ToArray(), TimeSpan.FromSeconds(3))
            {
                ExpiresAt = expiresAt,
            };
            Assert.Equal(
                RequestResult.Done,
                (await test.Cluster.Coordinator(0)!.Ask<ClientProtocol.PutDone>(put, Timeout.InfiniteTimeSpan)).Result);
        }
        await test.Wait(20);
        SetClock(test, nodes - 1, hours: 0);

        foreach (var (node, key) in test.Nodes.SelectMany(node => keys.Select(key => (node, key))))
        {
            var ring = test.Cluster.Ring(node)!;
            var read = new ReplicaProtocol.ReadReplica(ring.Epoch, ring.PartitionOf(key), key, TimeSpan.FromSeconds(3));
            var copy = await test.Cluster.Replicas(node).Ask<ReplicaProtocol.ReplicaRead>(read, Timeout.InfiniteTimeSpan);
            Assert.Equal(
                "v",
                Encoding.UTF8.GetString(
                    Assert.Single(SiblingView.Shown(copy.Answer.Set, ConflictPolicy.Siblings, expiresAt - 1)).Value.Span));
        }
    }, nodes, ReapedOften);

    [Theory]
    [InlineData(2)]
    [InlineData(-2)]
    public void A_leader_with_a_wrong_clock_uses_the_median_for_expiries(int hours) => ExpiryCluster.Run(async test =>
    {
        foreach (var bucket in new[] { "siblings", "lww", "strong" })
        {
            var leader = test.PrimariesOf(ExpiryCluster.KeyOf(bucket, "{t}"))[0];
            await test.Send(leader, bucket, "SET {t}lock a EX 1");
            SetClock(test, leader, hours);
            await test.Send(leader, bucket, "HSET {t}h f 1");
            await test.Send(leader, bucket, "EXPIRE {t}h 3600");
            await test.Wait(2);
            Assert.Equal("1", await test.Send(leader, bucket, "SETNX {t}lock b"));
            Assert.Equal(
                test.Nodes.Select(node => node == leader ? ClockState.Corrected : ClockState.Ok),
                test.Nodes.Select(node => StateOf(test, node)));

            SetClock(test, leader, hours: 0);
            Assert.InRange(int.Parse(await test.Send(leader, bucket, "TTL {t}h"), CultureInfo.InvariantCulture), 3590, 3600);
            await test.Wait(1.5);
            Assert.Equal(ClockState.Ok, StateOf(test, leader));
        }
    });

    [Fact]
    public void A_fast_clock_does_not_win_an_lww_conflict_against_a_later_write() => ExpiryCluster.Run(async test =>
    {
        var key = ExpiryCluster.KeyOf("lww", "k");
        var fast = test.PrimariesOf(key)[0];
        var other = test.PrimariesOf(key)[1];
        while (NodeClock.Get(test.Cluster.System(fast)).Cluster.Clocks < 3) await test.Wait(1);
        SetClock(test, fast, hours: 2);
        await AssertLaterWriteWins(test, key, fast, other);
    });

    [Fact]
    public void The_console_of_a_node_with_a_slow_clock_hides_an_expired_value() => ExpiryCluster.Run(async test =>
    {
        await test.Send(0, "siblings", "SET k v EX 1");
        while (NodeClock.Get(test.Cluster.System(2)).Cluster.Clocks < 3) await test.Wait(1);
        SetClock(test, 2, hours: -2);
        await test.Wait(2);
        Assert.Empty(await new TextRequests(test.Cluster.System(2)).Get("k", "siblings"));
    });

    [Fact]
    public void A_clock_that_was_fast_during_one_write_does_not_win_later_lww_conflicts() => ExpiryCluster.Run(async test =>
    {
        var key = ExpiryCluster.KeyOf("lww", "k");
        var primaries = test.PrimariesOf(key);
        var fast = primaries[0];

        // With a single peer, its clock is not corrected.
        test.Cluster.Crash(primaries[2], CrashKind.Reset);
        await test.Wait(15);
        SetClock(test, fast, hours: 2);
        await test.Send(fast, "lww", "GETSET k old");
        SetClock(test, fast, hours: 0);
        await test.Cluster.Start(primaries[2]);
        await test.Cluster.Connected();
        await test.Wait(5);
        await AssertLaterWriteWins(test, key, fast, primaries[1]);
    });

    [Theory]
    [InlineData("siblings")]
    [InlineData("lww")]
    [InlineData("strong")]
    public void Commands_on_a_fast_leader_that_cannot_be_corrected_keep_what_has_not_expired(string bucket) =>
        ExpiryCluster.Run(async test =>
        {
            var leader = await Fill(test, bucket);
            SetClock(test, leader, hours: 2);
            // Long enough for reap passes and sweeps.
            await test.Wait(12);
            Assert.Equal([ClockState.Disputed, ClockState.Disputed], test.Nodes.Select(node => StateOf(test, node)));
            await AssertKept(test, leader, bucket);
        }, nodes: 2, ReapedOften);

    [Theory]
    [InlineData("siblings")]
    [InlineData("strong")]
    public void A_leader_that_starts_with_a_fast_clock_keeps_what_has_not_expired(string bucket) =>
        ExpiryCluster.Run(async test =>
        {
            var leader = await Fill(test, bucket);
            test.Cluster.Crash(leader, CrashKind.Reset);
            SetClock(test, leader, hours: 2);
            await test.Cluster.Start(leader);
            await AssertKept(test, leader, bucket);
        });

    [Theory]
    [InlineData("siblings")]
    [InlineData("lww")]
    public void A_new_leader_overwrites_a_value_that_it_has_missed_although_its_clock_is_behind(string bucket) =>
        ExpiryCluster.Run(async test =>
        {
            var ring = test.Cluster.Ring(0)!;
            var key = ExpiryCluster.KeyOf(bucket, "k");
            var budget = TimeSpan.FromSeconds(3);
            var ahead = HybridTimestamp.AtMilliseconds(NodeClock.Get(test.Cluster.System(0)).Now + 900);
            var old = Sibling.OfValue(new Dot(Incarnation.Of(new NodeId(7, 7), 1, 1), 1), "old"u8.ToArray());
            var state = SiblingSet.Empty.Update(VersionVector.Empty, old.With(new RequestId(999, 1), ahead, 0));
            var store = new ReplicaProtocol.StoreReplica(ring.Epoch, ring.PartitionOf(key), key, state, null, budget);
            foreach (var node in test.PrimariesOf(key).Skip(1))
                await test.Cluster.Replicas(node).Ask<ReplicaProtocol.ReplicaStored>(store, Timeout.InfiniteTimeSpan);

            var put = new ClientProtocol.Put(new RequestId(999, 2), key, "new"u8.ToArray(), budget);
            await test.Cluster.Coordinator(0)!.Ask<ClientProtocol.PutDone>(put, Timeout.InfiniteTimeSpan);
            Assert.Equal("new", await test.Send(0, bucket, "GETDEL k"));
        });

    [Fact]
    public void A_leader_whose_clock_is_behind_overwrites_a_value_that_only_a_restarted_voter_has() =>
        ExpiryCluster.Run(async test =>
        {
            var primaries = test.PrimariesOf(ExpiryCluster.KeyOf("lww", "k"));
            var late = primaries[0];
            var former = primaries[1];
            var voter = primaries[2];
            await test.Cluster.Stop(late);
            Assert.Equal("OK", await test.Send(former, "lww", "SET k old"));
            test.Cluster.Crash(former, CrashKind.Reset);
            test.Cluster.Crash(voter, CrashKind.Reset);
            test.Cluster.Machine(late).ClockOffset = TimeSpan.FromSeconds(-30);
            await test.Cluster.Start(voter);
            await test.Cluster.Start(late);
            await test.Wait(3);

            var put = new ClientProtocol.Put(
                new RequestId(999, 1), ExpiryCluster.KeyOf("lww", "k"), "new"u8.ToArray(), TimeSpan.FromSeconds(3));
            await test.Cluster.Coordinator(late)!.Ask<ClientProtocol.PutDone>(put, Timeout.InfiniteTimeSpan);
            Assert.Equal("new", await test.Send(late, "lww", "GETDEL k"));
        });

    /// <summary>Writes the key at an isolated node, and then at the majority.</summary>
    private static async Task AssertLaterWriteWins(ExpiryCluster test, BucketKey key, int fast, int other)
    {
        test.Cluster.Isolate(fast);
        await test.Wait(15);
        var put = new ClientProtocol.Put(new RequestId(999, 1), key, "earlier"u8.ToArray(), TimeSpan.FromSeconds(3))
        {
            Quorum = Quorum.Create(3, 1, 1, sloppy: false),
        };
        Assert.Equal(
            RequestResult.Done,
            (await test.Cluster.Coordinator(fast)!.Ask<ClientProtocol.PutDone>(put, Timeout.InfiniteTimeSpan)).Result);
        await test.Wait(1);
        await test.Send(other, "lww", "GETSET k later");

        test.Cluster.HealAll();
        await test.Cluster.Connected();
        await test.Compare(test.Cluster.Ring(0)!.PartitionOf(key));
        Assert.Equal("later", await test.Send(fast, "lww", "GETDEL k"));
    }

    /// <summary>Writes a hash, a counter and a lock that expire in an hour, and returns their leader.</summary>
    private static async Task<int> Fill(ExpiryCluster test, string bucket)
    {
        foreach (var command in
            new[] { "HSET {t}h f 1", "EXPIRE {t}h 3600", "INCRBY {t}n 100", "EXPIRE {t}n 3600", "SET {t}lock a NX EX 3600" })
            await test.Send(0, bucket, command);
        return test.PrimariesOf(ExpiryCluster.KeyOf(bucket, "{t}"))[0];
    }

    private static async Task AssertKept(ExpiryCluster test, int leader, string bucket)
    {
        await test.Send(leader, bucket, "HSET {t}h g 2");
        Assert.Equal("101", await test.Send(leader, bucket, "INCR {t}n"));
        Assert.Equal("0", await test.Send(leader, bucket, "SETNX {t}lock b"));
        SetClock(test, leader, hours: 0);
        Assert.Equal("f 1 g 2", await test.Send(leader, bucket, "HGETALL {t}h"));
    }

    private static void SetClock(ExpiryCluster test, int node, int hours) =>
        test.Cluster.Machine(node).ClockOffset = TimeSpan.FromHours(hours);

    private static ClockState StateOf(ExpiryCluster test, int node) => NodeClock.Get(test.Cluster.System(node)).Cluster.State;
}
