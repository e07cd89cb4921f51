using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Data;
using KvStore.Node.AntiEntropy;
using KvStore.Simulator.Machines;
using KvStore.Storage;

namespace KvStore.Simulator.Tests;

/// <summary>Expired keys leave the disk. Reap passes run only when a test asks for one.</summary>
public sealed class ExpiredKeysSpec
{
    private const string Bucket = "siblings";
    private const string OnRequest = "kv-store.anti-entropy { interval = 365d, reap-interval = 365d }";

    [Theory]
    [InlineData(1, 12_000)]
    [InlineData(3, 2_000)]
    public void One_pass_removes_all_expired_keys_of_a_partition(int nodes, int keys) => Run(async (test, partition) =>
    {
        await test.Send(0, Bucket, "SET {t}later v EX 3600");
        await test.Send(0, "lww", "SET {t}other v PX 2000");
        await Write(test, keys, "SET {t}k# v PX 2000");
        await test.Compare(partition);
        await test.Reap(partition);
        AssertHolds(test, states: 1, entries: 1);
    }, nodes);

    [Fact]
    public void Expired_counters_and_hashes_are_removed_with_their_entries() => Run(async (test, partition) =>
    {
        await Write(test, 20, "INCR {t}c#", "HSET {t}h# f v", "EXPIRE {t}c# 2", "EXPIRE {t}h# 2");
        for (var pass = 0; pass < 2; pass++)
        {
            await test.Compare(partition);
            await test.Reap(partition);
        }
        AssertHolds(test, states: 0, entries: 0);
    });

    [Fact]
    public void A_key_has_one_entry_while_it_has_an_expiry_and_none_after_a_flush() => Run(async (test, _) =>
    {
        foreach (var (command, entries) in
            new[] { ("SET {t}k v EX 100", 1), ("EXPIRE {t}k 200", 1), ("PERSIST {t}k", 0), ("DEL {t}k", 1) })
        {
            await test.Send(0, Bucket, command);
            await test.Wait(0.1);
            AssertHolds(test, states: 1, entries);
        }
        await test.Cluster.Flush(0, BucketName.Create(Bucket));
        await test.Wait(1);
        AssertHolds(test, states: 0, entries: 0);
    });

    /// <summary>Release 0.2.0 neither writes entries nor removes them.</summary>
    [Fact]
    public void After_a_rollback_keys_without_an_entry_are_removed_and_keys_with_a_stale_entry_stay() =>
        Run(async (test, partition) =>
        {
            await Write(test, 50, "SET {t}k# v EX 2");
            await test.Send(0, Bucket, "SET {t}persistent v", "SET {t}later v EX 3600");
            await test.Compare(partition);
            foreach (var store in test.Nodes.Select(node => test.Cluster.Node(node)!.Disk.Store))
            {
                var (begin, end) = DataKeys.DueOf(partition, BucketName.Create(Bucket));
                store.DeleteRange(begin, end);
                foreach (var key in new[] { "{t}persistent", "{t}later", "{t}gone", "{t}k1" })
                    store.Put(DataKeys.Due(partition, new DueKey(ExpiryCluster.KeyOf(Bucket, key), Second: 1)), []);
            }
            await test.Reap(partition);
            AssertHolds(test, states: 2, entries: 1);
            Assert.Equal("v", await test.Send(0, Bucket, "GET {t}later"));
        });

    [Fact]
    public void Keys_that_cannot_be_removed_yet_do_not_block_those_behind_them() => Run(async (test, partition) =>
    {
        await Write(test, 10, "SET {t}z# v EX 1");
        await test.Compare(partition);
        // Deleted keys come first in the index, and no watermark covers these.
        await Write(test, 1100, "SET {t}a# v", "DEL {t}a#");
        await test.Reap(partition);
        AssertHolds(test, states: 1100, entries: 1100);
        var status = await test.Cluster
            .Node(0)!.AntiEntropy.Ask<AntiEntropyStatus>(AntiEntropyActor.GetStatus.Instance, Timeout.InfiniteTimeSpan);
        Assert.InRange(status.Tombstones, 1100, 1110);
    });

    [Fact]
    public void Nothing_is_removed_while_a_primary_is_down_and_everything_when_it_is_back() => Run(async (test, partition) =>
    {
        await Write(test, 20, "SET {t}k# v EX 2");
        await test.Compare(partition);
        test.Cluster.Crash(2, CrashKind.Reset);
        await test.Reap(partition);
        AssertHolds(test, states: 20, entries: 20);

        await test.Cluster.Start(2);
        await test.Cluster.Connected();
        await test.Compare(partition);
        await test.Reap(partition);
        AssertHolds(test, states: 0, entries: 0);
    });

    private static void Run(Func<ExpiryCluster, PartitionId, Task> test, int nodes = 3) =>
        ExpiryCluster.Run(
            cluster => test(cluster, cluster.Cluster.Ring(0)!.PartitionOf(ExpiryCluster.KeyOf(Bucket, "{t}"))), nodes, OnRequest);

    /// <summary>Runs the commands once for each number below the count, which replaces their <c>#</c>.</summary>
    private static async Task Write(ExpiryCluster test, int count, params string[] commands)
    {
        foreach (var numbers in Enumerable.Range(0, count).Chunk(250))
            await test.Send(
                0, Bucket,
                [.. numbers.SelectMany(
                    number => commands.Select(one => one.Replace("#", $"{number}", StringComparison.Ordinal)))]);
    }

    /// <summary>Counts the records on the disk of every node that is up.</summary>
    private static void AssertHolds(ExpiryCluster test, int states, int entries)
    {
        foreach (var node in test.Nodes.Where(node => test.Cluster.Node(node) is not null))
        {
            var found = (States: 0, Entries: 0);
            using var records = test.Cluster.Node(node)!.Disk.Store.NewIterator(new IterateOptions());
            for (records.SeekToFirst(); records.Valid; records.Next())
            {
                if (DataKeys.TryReadState(records.Key, out _, out _)) found.States++;
                if (DataKeys.TryReadDue(records.Key, out _)) found.Entries++;
            }
            Assert.Equal((states, entries), found);
        }
    }
}
