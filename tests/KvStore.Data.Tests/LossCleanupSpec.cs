using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Tests;

public sealed class LossCleanupSpec
{
    private static readonly PartitionId Partition = new(3);

    [Fact]
    public void Only_the_index_entries_of_lost_keys_are_deleted()
    {
        using var store = LsmStore.Open("/data", new EngineOptions { FileSystem = new MemoryFileSystem(), ReserveBytes = 0 });
        var kept = new BucketKey(BucketName.Default, Key.Of("kept"));
        var lost = new BucketKey(BucketName.Default, Key.Of("lost"));
        store.Put(DataKeys.State(Partition, kept), "state"u8).ThrowIfRefused();
        foreach (var entry in EntriesOf(kept).Concat(EntriesOf(lost))) store.Put(entry, []).ThrowIfRefused();

        var batch = new WriteBatch();
        LossCleanup.DeleteOrphanedEntries(batch, store, Partition, LostRange.All);
        store.Write(batch).ThrowIfRefused();

        Assert.All(EntriesOf(kept), entry => Assert.True(store.Contains(entry)));
        Assert.All(EntriesOf(lost), entry => Assert.False(store.Contains(entry)));
    }

    private static byte[][] EntriesOf(BucketKey name) =>
        [DataKeys.Due(Partition, new DueKey(name, Second: 7)), DataKeys.Name(Partition, name, Token.Of(name))];
}
