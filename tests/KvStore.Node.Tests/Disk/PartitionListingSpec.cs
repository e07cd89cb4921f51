using Akka.Actor;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Node.Tests.Disk;

public sealed class PartitionListingSpec : IDisposable
{
    private const int Keys = 1000, KeyBytes = 2000, MaxRecordBytes = 2100;
    private static readonly PartitionId Partition = new(3);

    private readonly LsmStore _store = LsmStore.Open(
        "/data",
        new EngineOptions { FileSystem = new MemoryFileSystem(), Scheduler = () => new ManualScheduler(), ReserveBytes = 0 });

    private readonly HashTree _tree = new(depth: 2);

    public PartitionListingSpec()
    {
        var dot = new Dot(Incarnation.Of(new NodeId(1, 1), 1, 1), 1);
        var state = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(dot, "v"u8.ToArray()));
        var record = new byte[SiblingSetCodec.MaxSize(state)];
        var length = SiblingSetCodec.Write(record, state);
        var batch = new WriteBatch();
        for (var key = 0; key < Keys; key++)
        {
            batch.Put(DataKeys.State(Partition, NameOf(key)), record.AsSpan(0, length));
            batch.Put(LeafIndex.Entry(Partition, NameOf(key)), []);
            _tree.Update(Token.Of(NameOf(key)), before: 0, state.Hash);
        }
        _store.Write(batch).ThrowIfRefused();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(10_000)]
    public void Steps_of_bounded_size_list_the_same_keys_as_one_scan(long maxBytes)
    {
        var filter = ListingFilter.Of(new ExchangeEffect.ListKeys(Level: 1, Leaves: [7], KeyRange.All, Keys));
        var (whole, wholeBytes) = Read(filter);
        Assert.InRange(wholeBytes, Keys * KeyBytes, Keys * MaxRecordBytes);
        Assert.NotEmpty(whole.Entries);

        var listed = new List<KeyHash>();
        BucketKey? after = null;
        do
        {
            var (page, bytes) = Read(filter with { Range = new KeyRange(after, null), MaxReadBytes = maxBytes });
            Assert.InRange(bytes, 0, maxBytes + MaxRecordBytes);
            Assert.False(page.Through <= after);
            listed.AddRange(page.Entries);
            after = page.Through;
        }
        while (after is not null);
        Assert.Equal(whole.Entries, listed);
    }

    [Fact]
    public void Long_keys_end_a_listing_at_the_size_of_a_message()
    {
        var (page, _) = Read(ListingFilter.Of(new ExchangeEffect.ListKeys(Level: 0, Leaves: [0], KeyRange.All, Keys)));
        Assert.Equal((1 << 20) / KeyBytes + 1, page.Entries.Count);
        Assert.Equal(page.Entries[^1].Key, page.Through);
    }

    [Theory]
    [InlineData(Keys)]
    [InlineData(3)]
    public void A_lookup_returns_the_page_of_a_scan_without_reading_other_keys(int most)
    {
        var range = new KeyRange(After: NameOf(100), Through: NameOf(900));
        var filter = ListingFilter.Of(new ExchangeEffect.ListKeys(Level: 2, Leaves: [0, 7, 8, 200, 255], range, most));
        var (scanned, _) = Read(filter);

        var (page, bytes) = LookUp(filter);

        Assert.NotEmpty(page.Entries);
        Assert.Equal(scanned.Entries, page.Entries);
        Assert.Equal(scanned.Through, page.Through);
        Assert.InRange(bytes, 1, Keys / 10 * (MaxRecordBytes - KeyBytes));
    }

    [Fact]
    public void A_lookup_finds_a_key_that_the_index_lacks()
    {
        var leaf = HashTree.IndexOf(Token.Of(NameOf(5)), level: 2);
        _store.Delete(LeafIndex.Entry(Partition, NameOf(5))).ThrowIfRefused();

        var (page, _) = LookUp(ListingFilter.Of(new ExchangeEffect.ListKeys(Level: 2, [leaf], KeyRange.All, Keys)));

        Assert.Contains(NameOf(5), page.Entries.Select(entry => entry.Key));
    }

    public void Dispose() => _store.Dispose();

    private static BucketKey NameOf(int number) =>
        new(number < Keys / 2 ? BucketName.Default : BucketName.Create("other"), Key.Of($"{number}".PadLeft(KeyBytes)));

    private static StorageProtocol.ListStates RequestOf(ListingFilter filter) =>
        new(ActorRefs.Nobody, WriterId: 1, Tag: 1, Partition, filter);

    private (StorageProtocol.Listed Page, long BytesRead) LookUp(ListingFilter filter) =>
        new LeafLookup(RequestOf(filter), _tree.SumOf(filter.Level, filter.Leaves!)!.Value).Read(_store);

    private (StorageProtocol.Listed Page, long BytesRead) Read(ListingFilter filter) =>
        PartitionListing.Read(_store, RequestOf(filter));
}
