using Akka.Actor;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Repair;
using KvStore.Storage;

namespace KvStore.Simulator.Tests;

/// <summary>
/// Only the scrub reads all states of a large partition. The tests put a stray record into the engine behind the replica's back,
/// which enters its hash tree only through a scan.
/// </summary>
public sealed class NoRescanSpec : LargePartitionTests
{
    private const int Keys = 3 * IndexedFrom, StrayKey = -1;
    private static readonly BucketName Database = BucketName.Create("db1");

    private LsmStore Store => Cluster.Node(0)!.Disk.Store;

    private long KeysInTree => Cluster.Node(0)!.Disk.Keys[Partition.Value];

    [Fact]
    public void A_crash_scans_nothing_but_the_scrub_corrects_a_wrong_tree() => Run(async () =>
    {
        await Write(0, Keys);
        await Write(0, Keys / 2);
        AddStray();
        await CrashAll();
        await Write(Keys, Keys + 1);
        await CrashAll();
        await World.Delay(TimeSpan.FromSeconds(1));
        Assert.Equal(Keys + 1, KeysInTree);

        await Scrub();
        Assert.Equal(Keys + 2, KeysInTree);
    });

    [Fact]
    public void A_crash_recovers_the_last_counter_from_the_saved_tree() => Run(async () =>
    {
        await Write(0, Keys);
        await CrashAll();
        await World.Delay(TimeSpan.FromSeconds(1));

        Assert.True(SiblingSetCodec.TryRead(Stored(KeyOf(Keys - 1)), out var last));
        var writer = Enumerable.Range(0, 3).Single(node => Cluster.Id(node) == last.Siblings[0].Dot.Incarnation.Node);
        Assert.True(ReplicaMetaCodec.TryRead(Cluster.Node(writer)!.Disk.Store.Get(DataKeys.Meta(Partition)), out var meta));
        Assert.True(meta.Origins.Covers(last.Context));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    [InlineData(2 * IndexedFrom)]
    public void A_flush_of_a_smaller_bucket_scans_no_other_keys(int flushedKeys) => Run(async () =>
    {
        await Write(0, Keys);
        await Write(0, flushedKeys, bucket: Database);
        Assert.Equal(Keys + flushedKeys, KeysInTree);
        AddStray();

        await Cluster.Flush(0, Database);
        await Write(0, 1, bucket: Database);
        Assert.Equal(Keys + 1, KeysInTree);
        await CrashAll();
        await World.Delay(TimeSpan.FromSeconds(1));
        Assert.Equal(Keys + 1, KeysInTree);

        Store.Delete(DataKeys.State(Partition, KeyOf(StrayKey))).ThrowIfRefused();
        Assert.Empty(DerivedRecordsCheck.Check(Cluster));
    });

    [Fact]
    public void A_flush_of_most_keys_does_not_read_them() => Run(async () =>
    {
        await Write(0, Keys);
        await Write(0, 10, bucket: Database);
        AddStray();

        await Cluster.Flush(0, BucketName.Default);
        await Write(0, 1);

        Assert.Equal(10 + 1, KeysInTree);
        Assert.Equal(10 + 1, Records(LeafIndex.Of(Partition)));
    });

    [Fact]
    public void A_start_trusts_the_due_index_and_the_scrub_completes_it() => Run(async () =>
    {
        await Write(0, 10, _ => Now + (long)TimeSpan.FromDays(1).TotalMilliseconds);
        await Reap();
        var (begin, end) = DataKeys.DueOf(Partition, BucketName.Default);
        Store.Write(new WriteBatch().DeleteRange(begin, end)).ThrowIfRefused();
        await CrashAll();
        await Reap();
        Assert.Equal(0, Records((begin, end)));

        await Scrub();
        await Reap();
        Assert.Equal(10, Records((begin, end)));
    });

    [Fact]
    public void A_listing_reads_no_state_of_a_key_without_an_expiry() => Run(async () =>
    {
        await Write(0, Keys);
        for (var node = 0; node < 3; node++)
            Cluster.Node(node)!.Disk.Store.Put(DataKeys.State(Partition, KeyOf(0)), "unreadable"u8).ThrowIfRefused();

        await Listed([.. Enumerable.Range(0, Keys)]);
    });

    private void AddStray() => Store.Put(DataKeys.State(Partition, KeyOf(StrayKey)), Stored(KeyOf(0))).ThrowIfRefused();

    private async Task Reap()
    {
        Cluster.Node(0)!.AntiEntropy.Tell(new AntiEntropyActor.ReapNow(Partition), ActorRefs.NoSender);
        await World.Delay(TimeSpan.FromSeconds(2));
    }

    private async Task Scrub()
    {
        var repairs = Cluster.Node(0)!.Repairs;
        repairs.Start();
        while (repairs.Progress.Current != RepairProgress.Step.Idle) await World.Delay(TimeSpan.FromSeconds(1));
    }
}
