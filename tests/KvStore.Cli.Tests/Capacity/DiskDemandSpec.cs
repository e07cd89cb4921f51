using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Http.Contracts.Nodes;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Capacity;

public sealed class DiskDemandSpec
{
    private const int Mebibyte = 1 << 20;

    [Fact]
    public void Each_node_needs_its_share_of_all_copies_and_the_fullest_one_decides()
    {
        var demand = DiskDemand.Of(Status(9 * Mebibyte, 2 * Mebibyte, null, 9 * Mebibyte), [Load(isRandom: true)], AllOf);

        Assert.Equal(new DiskDemand("node1", 2 * Mebibyte, 3 * Mebibyte, 3 * Mebibyte), demand);
        Assert.False(demand!.FitsCompressed);
    }

    [Fact]
    public void Data_that_compresses_well_may_fit()
    {
        var demand = DiskDemand.Of(Status(Mebibyte), [Load(isRandom: false)], AllOf)!;

        Assert.False(demand.Fits);
        Assert.True(demand.FitsCompressed);
    }

    [Fact]
    public void Only_the_growth_of_a_bucket_needs_space() =>
        Assert.True(DiskDemand.Of(Status(Mebibyte), [Load(isRandom: true)], _ => Mebibyte)!.Fits);

    [Fact]
    public void Nodes_that_report_no_free_space_are_not_judged() =>
        Assert.Null(DiskDemand.Of(Status(null, null), [Load(isRandom: true)], AllOf));

    private static long AllOf(BucketLoad load) => load.Volume.Bytes;

    private static BucketLoad Load(bool isRandom)
    {
        var data = new byte[4 * Mebibyte];
        if (isRandom) new Random(1).NextBytes(data);
        var volume = new DataVolume();
        foreach (var value in data.Chunk(10_000)) volume.Add(value);
        return new BucketLoad(BucketName.Default, BucketDefinition.Default(3), volume);
    }

    private static NodeStatus Status(params long?[] freeBytes) => PartialResponse.Of<NodeStatus>(new
    {
        quorum = new { n = 3 },
        members = freeBytes.Select((free, number) => new { address = $"node{number}", free_bytes = free }),
    });
}
