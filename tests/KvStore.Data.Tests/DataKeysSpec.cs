using KvStore.Core.Hints;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Tests;

public sealed class DataKeysSpec
{
    private static readonly NodeId Primary = new(7, 8);

    [Theory]
    [InlineData("default", "k")]
    [InlineData("a", "\0\0")]
    [InlineData("z.y-x_9", "fruit")]
    public void A_name_is_decoded_from_its_engine_key(string bucket, string key)
    {
        var partition = new PartitionId(4095);
        var name = new BucketKey(BucketName.Create(bucket), Key.Of(key));
        Assert.True(DataKeys.TryReadState(DataKeys.State(partition, name), out var readPartition, out var readName));
        Assert.Equal((partition, name), (readPartition, readName));
        var hint = new HintId(Primary, partition, name);
        Assert.True(DataKeys.TryReadHint(DataKeys.Hint(hint), out var readHint));
        Assert.Equal(hint, readHint);
        Assert.True(DataKeys.Hint(hint).Length <= DataKeys.MaxLength);
        var due = new DueKey(name, 1L << 40);
        Assert.True(DataKeys.TryReadDue(DataKeys.Due(partition, due), out var readDue));
        Assert.Equal(due, readDue);
    }

    [Fact]
    public void The_due_entries_of_a_bucket_are_one_range_in_the_order_of_their_times()
    {
        var partition = new PartitionId(3);
        var bucket = BucketName.Create("a");
        byte[] Due(BucketName of, string key, long second) =>
            DataKeys.Due(partition, new DueKey(new BucketKey(of, Key.Of(key)), second));
        var (begin, end) = DataKeys.DueOf(partition, bucket);
        byte[][] keys =
        [
            begin, Due(bucket, "z", 0), Due(bucket, "y", 255), Due(bucket, "x", 256), end, Due(BucketName.Create("a-b"), "a", 0),
        ];
        Assert.Equal(keys, keys.Order(Comparer<byte[]>.Create((x, y) => x.AsSpan().SequenceCompareTo(y))));
        Assert.All(keys, key => Assert.False(DataKeys.TryReadState(key, out _, out _)));
        Assert.False(DataKeys.TryReadDue(begin, out _));
    }

    [Fact]
    public void States_lie_in_the_order_of_their_names()
    {
        var partition = new PartitionId(3);
        BucketKey[] names =
        [
            .. from bucket in new[] { "a", "a-b", "ab", "default", "z" }
               from key in new[] { "\0", "a", "a\0", "ab", "b" }
               select new BucketKey(BucketName.Create(bucket), Key.Of(key)),
        ];
        var byKey = names.OrderBy(
            name => DataKeys.State(partition, name), Comparer<byte[]>.Create((x, y) => x.AsSpan().SequenceCompareTo(y)));
        Assert.Equal(names.Order(), byKey);
    }

    [Fact]
    public void A_partition_is_one_range_with_everything_of_it_and_nothing_else()
    {
        var name = new BucketKey(BucketName.Default, Key.Of("k"));
        byte[][] OfPartition(int number) =>
        [
            DataKeys.Meta(new(number)), DataKeys.Tree(new(number)), DataKeys.State(new(number), name),
            DataKeys.StagingMark(new(number), name),
        ];
        var inside = DataKeys.Meta(new PartitionId(5))[..^1];
        Assert.All(OfPartition(5), key => Assert.True(key.AsSpan().StartsWith(inside)));
        byte[][] outside =
        [
            .. OfPartition(4), .. OfPartition(6), DataKeys.Identity.ToArray(), DataKeys.StartNumber.ToArray(),
            DataKeys.CleanStop.ToArray(), DataKeys.Generation.ToArray(), DataKeys.PeerStart(Primary), DataKeys.Journal(),
            DataKeys.Hint(new HintId(Primary, new(5), name)),
        ];
        Assert.All(outside, key => Assert.False(key.AsSpan().StartsWith(inside)));
        Assert.Equal(outside.Length, outside.Select(Convert.ToHexString).Distinct().Count());
    }

    [Fact]
    public void A_key_of_another_area_is_neither_a_state_nor_a_hint()
    {
        Assert.False(DataKeys.TryReadState(DataKeys.Meta(new(1)), out _, out _));
        Assert.False(DataKeys.TryReadState(DataKeys.Page(new(1), new(BucketName.Default, Key.Of("k")), 1), out _, out _));
        Assert.False(DataKeys.TryReadHint(DataKeys.PeerStart(Primary), out _));
        var hint = DataKeys.Hint(new HintId(Primary, new(1), new(BucketName.Default, Key.Of("k"))));
        Assert.False(DataKeys.TryReadHint(hint.AsSpan(0, DataKeys.Hints().Length + NodeId.Size), out _));
        Assert.True(DataKeys.TryReadPeer(DataKeys.PeerStart(Primary), out var peer));
        Assert.Equal(Primary, peer);
    }

    [Fact]
    public void The_pages_left_by_a_fetch_belong_to_no_other_key()
    {
        var partition = new PartitionId(3);
        BucketKey[] names =
            [.. "user:1 user:10 user:1\0 user:".Split(' ').Select(key => new BucketKey(BucketName.Default, Key.Of(key)))];
        using var store = LsmStore.Open("/data", new EngineOptions { FileSystem = new MemoryFileSystem(), ReserveBytes = 0 });
        foreach (var name in names) store.Put(DataKeys.Page(partition, name, 300), "page"u8);
        store.Put(DataKeys.StagingMark(partition, names[0]), []);
        foreach (var (begin, end) in StagedPages.LeftIn(store, partition)) store.DeleteRange(begin, end);
        Assert.Equal(names[1..], names.Where(name => new StoredPages(store, Primary, partition).Read(name, 300) is not null));
        Assert.Empty(StagedPages.LeftIn(store, partition));
    }
}
