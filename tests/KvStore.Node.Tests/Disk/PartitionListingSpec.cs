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

    public PartitionListingSpec()
    {
        var dot = new Dot(Incarnation.Of(new NodeId(1, 1), 1, 1), 1);
        var state = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(dot, "v"u8.ToArray()));
        var record = new byte[SiblingSetCodec.MaxSize(state)];
        var length = SiblingSetCodec.Write(record, state);
        var batch = new WriteBatch();
        for (var key = 0; key < Keys; key++) batch.Put(DataKeys.State(Partition, NameOf(key)), record.AsSpan(0, length));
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

    public void Dispose() => _store.Dispose();

    private static BucketKey NameOf(int number) => new(BucketName.Default, Key.Of($"{number}".PadLeft(KeyBytes)));

    private (StorageProtocol.Listed Page, long BytesRead) Read(ListingFilter filter) =>
        PartitionListing.Read(_store, new StorageProtocol.ListStates(ActorRefs.Nobody, WriterId: 1, Tag: 1, Partition, filter));
}
