using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.AntiEntropy;
using KvStore.Simulator.Machines;
using KvStore.Storage;

namespace KvStore.Simulator.Tests;

/// <summary>Many keys share a tag. Listing and counting them must not read the whole partition.</summary>
public sealed class LargePartitionSpec : LargePartitionTests
{
    [Fact]
    public void Pages_have_the_requested_size_and_list_each_live_key_once_also_after_a_crash_and_a_flush() => Run(async () =>
    {
        await Write(0, IndexedFrom - 1);
        Assert.Equal(0, Records(DataKeys.NamesOf(Partition, BucketName.Default)));
        await Write(IndexedFrom - 1, 1500);
        await Write(0, 1200, deletes: true);
        await Write(1200, 1250, _ => Now + 1000);
        await CrashAll();
        await World.Delay(TimeSpan.FromSeconds(1));
        await Write(0, 10);
        await Listed([.. Enumerable.Range(0, 10), .. Enumerable.Range(1250, 250)]);

        await Cluster.Flush(0, BucketName.Default);
        await Write(2000, 2020);
        await Listed([.. Enumerable.Range(2000, 20)]);
        Assert.Equal(20, Records(DataKeys.NamesOf(Partition, BucketName.Default)));
    });

    [Fact]
    public void A_pattern_with_a_tag_lists_its_keys_from_the_index() => Run(async () =>
    {
        await Write(0, 2 * IndexedFrom);
        await World.Delay(TimeSpan.FromSeconds(1));
        Assert.Equal(2 * IndexedFrom, Records(DataKeys.NamesOf(Partition, BucketName.Default)));

        await Listed([19, .. Enumerable.Range(190, 10)], "{tag}19*");
        await Listed([.. Enumerable.Range(0, 2 * IndexedFrom)], "{t?g}*");
        await Listed([], "{other}*");
    });

    [Fact]
    public void An_interrupted_build_is_finished_although_the_partition_is_small() => Run(async () =>
    {
        await Write(0, 10);
        Cluster.Node(0)!.Disk.Store.Put(DataKeys.Name(Partition, KeyOf(0), TokenOf(0)), []).ThrowIfRefused();
        await CrashAll();
        await World.Delay(TimeSpan.FromSeconds(1));
        Assert.Equal(10, Records(DataKeys.NamesOf(Partition, BucketName.Default)));
        await Cluster.Flush(0, BucketName.Default);
        await World.Delay(TimeSpan.FromSeconds(1));
        Assert.Equal(0, Records(DataKeys.NamesOf(Partition, BucketName.Default)));

        Token TokenOf(int key) => Cluster.Ring(0)!.Buckets.Find(BucketName.Default)!.TokenOf(KeyOf(key).Key);
    });

    [Fact]
    [Trait("Run", "Release")]
    public void Counts_follow_more_expiries_than_they_track_and_survive_a_crash_without_reading_all_keys() => Run(async () =>
    {
        var first = Now + 200_000;
        await Write(0, 50);
        await Write(50, 1550, key => first + (100 * (key - 50)));
        // A count that read the whole partition would include this record.
        for (var node = 0; node < 3; node++)
            Cluster.Node(node)!.Disk.Store.Put(DataKeys.State(Partition, KeyOf(-1)), Stored(KeyOf(0))).ThrowIfRefused();
        await CountedAt(first + 60_050, 50 + 899);
        await Write(1000, 1100, deletes: true);
        await Write(1100, 1110);
        await CrashAll();
        await CountedAt(first + 120_050, 50 + 10 + 299);
        await CountedAt(first + 200_000, 50 + 10);
    });

    [Fact]
    public void Totals_that_the_due_index_contradicts_are_replaced_by_a_full_count() => Run(async () =>
    {
        var expiresAt = Now + 60_000;
        await Write(0, 20, _ => expiresAt);
        await Write(20, 25);
        var (begin, end) = DataKeys.DueOf(Partition, BucketName.Default);
        for (var node = 0; node < 3; node++)
            Cluster.Node(node)!.Disk.Store.Write(new WriteBatch().DeleteRange(begin, end)).ThrowIfRefused();
        await CrashAll();
        await CountedAt(expiresAt + 1000, 5);
    });

    [Fact]
    [Trait("Run", "Release")]
    public void The_keys_of_a_damaged_compressed_block_are_restored_from_the_other_replicas() => Run(async () =>
    {
        const int keys = 1000;
        await Write(0, keys);
        var store = Cluster.Node(0)!.Disk.Store;
        store.Flush();
        Assert.InRange(store.Statistics().Levels.Sum(level => level.Bytes), 1, keys * Stored(KeyOf(0)).Length / 2);
        Cluster.Crash(0, CrashKind.Reset);

        // The indexes fill the second half of the table.
        Cluster.DamageLargestTable(0, position: 0.3);
        await Cluster.Start(0);
        Assert.InRange(Enumerable.Range(0, keys).Count(key => !IsReadable(KeyOf(key))), 1, keys / 4);
        await World.Delay(TimeSpan.FromMinutes(2));
        Assert.All(Enumerable.Range(0, keys), key => Assert.True(IsReadable(KeyOf(key))));
    });

    [Fact]
    public void An_exchange_in_many_steps_finds_the_keys_that_either_side_lacks() => Run(async () =>
    {
        await Write(1, 200);
        int[] lone = [0, 1000, 555, 777, 999];
        foreach (var key in lone) await StoreOn(node: key % 2, key);
        Cluster.Node(0)!.AntiEntropy.Tell(AntiEntropyActor.Repair.Instance, ActorRefs.NoSender);
        await World.Delay(TimeSpan.FromMinutes(1));
        foreach (var key in lone)
        {
            Assert.NotNull(Stored(KeyOf(key)));
            Assert.Equal(Stored(KeyOf(key)), Cluster.Node(1)!.Disk.Store.Get(DataKeys.State(Partition, KeyOf(key))));
        }
    });

    [Fact]
    public void Filters_omit_the_name_index() => Run(async () =>
    {
        await Write(0, 2 * IndexedFrom);
        Cluster.Node(0)!.Disk.Store.Flush();
        var newest = Cluster.Files(0).List("/data").Where(name => name.EndsWith(".sst", StringComparison.Ordinal)).Max();
        using var table = Cluster.Files(0).OpenRead($"/data/{newest}");
        var versionAndMagic = new byte[12];
        table.Read(table.Length - versionAndMagic.Length, versionAndMagic);
        Assert.Equal(2, versionAndMagic[0]);
        await Listed([.. Enumerable.Range(0, 2 * IndexedFrom)]);
    });
}
